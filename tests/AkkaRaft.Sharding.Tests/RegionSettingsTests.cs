using System.Text.RegularExpressions;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>What the user sets takes effect, or the log says why not. Advice names only settings that have an effect.</summary>
[Trait("Lane", "ci")]
public sealed partial class RegionSettingsTests
{
    private const long MiB = 1 << 20;

    [Fact]
    public async Task The_default_limits_are_divided_among_the_groups_and_the_log_says_so()
    {
        await using var cluster = new RegionCluster(groups: 64) { Hocon = "akka.loglevel = INFO" };

        var group = await SettingsOfGroupAsync(cluster);

        Assert.Equal((8 * MiB, 2 * MiB), (group.MaxEventBacklogBytes, group.EventRetentionBytes));
        Assert.InRange(group.Protocol.SnapshotEntries, 8192 * 3 / 4, 8192);
        Assert.InRange(group.Protocol.SnapshotBytes, 2 * MiB * 3 / 4, 2 * MiB);
        Assert.Equal(8192 / 4, group.Protocol.SnapshotCatchUpEntries);
        Assert.Contains(cluster.Log, line => line.Contains("max-event-backlog = 8MiB, event-retention = 2MiB"));
    }

    [Fact]
    public async Task At_the_level_Debug_the_votes_and_commits_name_their_group()
    {
        await using var cluster = new RegionCluster(groups: 2) { Hocon = "akka.loglevel = DEBUG" };

        await cluster.StartAsync(1, 2, 3);

        foreach (var words in new[] { "grants .* its vote", "commits entr" })
        {
            await Eventually.IsTrueAsync(words, () => cluster.Log.Any(line => Regex.IsMatch(line, $@"^wallets-1/\S+ term \d+: {words}")));
        }
    }

    [Theory]
    [InlineData("akka-raft")]
    [InlineData("akka-raft.state-machines.wallets")]
    public async Task A_limit_that_is_set_holds_for_each_group_even_if_it_equals_the_default(string section)
    {
        await using var cluster = new RegionCluster(groups: 64)
        {
            Hocon = section + " { max-event-backlog = 64MiB, event-retention = 32MiB, snapshot-entries = 0, snapshot-size = 40MiB }",
        };

        var group = await SettingsOfGroupAsync(cluster);

        Assert.Equal((64 * MiB, 32 * MiB), (group.MaxEventBacklogBytes, group.EventRetentionBytes));
        Assert.Equal(0, group.Protocol.SnapshotEntries);
        Assert.InRange(group.Protocol.SnapshotBytes, 30 * MiB, 40 * MiB);
    }

    [Fact]
    public async Task Each_setting_that_a_region_ignores_is_logged()
    {
        string[] settings =
        [
            "cluster-id = other", "server-id = a", "members { a = \"127.0.0.1:1\" }", "join = on", "use-configured-addresses = on",
            "discovery = cluster", "discovery-role = other",
            "lease-reads = on", "max-clock-drift = 0.2", "priority = 1", "journal-plugin-id = other", "snapshot-directory = other",
            "disk-directory = other", "dispatcher = akka.actor.default-dispatcher", "client.cluster-id = other",
            "state-machine-dispatcher = akka.actor.default-dispatcher", "client.dispatcher = akka.actor.internal-dispatcher",
        ];
        await using var cluster = new RegionCluster(groups: 1) { Hocon = $"akka-raft {{ {string.Join('\n', settings)} }}" };

        await SettingsOfGroupAsync(cluster);

        Assert.All(settings, setting => Assert.Contains(cluster.Log, line => line.Contains($"ignores akka-raft.{setting.Split(' ')[0]}.")));
    }

    [Fact]
    public async Task A_rejection_during_a_failover_or_a_move_names_no_setting_and_no_other_server()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.LaunchAsync(1);
        IServerView client = new GroupCalls(group: 0, region: null!, SetupOf(cluster));
        RejectionReason[] reasons =
            [RejectionReason.NotLeader, RejectionReason.NotAMember, RejectionReason.Unhealthy, RejectionReason.NotCaughtUp];

        var texts = reasons.Select(reason => client.Explain(new Rejection(Term.Zero, null, reason), new ServerId("a")).Explanation);

        Assert.All(texts, text => Assert.DoesNotMatch("akka-raft|[Aa]sk ", text));
    }

    [Fact]
    public async Task A_node_serves_each_metric_of_a_region_that_the_alerts_name()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.LaunchAsync(1);
        using var metrics = await RegionMeter.OfAsync(cluster, 1);
        var alerts = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "alerts.yml"));

        var named = RegionMetric().Matches(alerts).Select(match => match.Value).ToHashSet();

        Assert.NotEmpty(named);
        Assert.Subset(metrics.Instruments().Select(name => name.Replace('.', '_')).ToHashSet(), named);
    }

    /// <summary>Also waits until the log has all lines of the start.</summary>
    private static async Task<RaftSettings> SettingsOfGroupAsync(RegionCluster cluster)
    {
        await cluster.LaunchAsync(1);
        cluster.SystemOf(1).Log.Log(Akka.Event.LogLevel.WarningLevel, null, "the test has started it");
        await cluster.AwaitLogAsync("the test has started it");
        var setup = SetupOf(cluster);
        return GroupSettings.Of(setup, group: 0, new ReplicaId(setup.Self, 1));
    }

    private static NodeSetup SetupOf(RegionCluster cluster) => (NodeSetup)HostedRegions.Of(cluster.SystemOf(1))["wallets"].Running.Setup;

    [GeneratedRegex(@"\braft_region_[a-z_]+")]
    private static partial Regex RegionMetric();
}
