using Akka.Hosting;
using AkkaRaft.FileSystem;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>What is special about a region's safeguards. AkkaRaft.EndToEnd has the list that holds for all kinds of nodes.</summary>
public sealed class RegionSafeguardTests
{
    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_node_is_ready_only_while_its_groups_have_leaders()
    {
        await using var cluster = new RegionCluster();
        await cluster.LaunchAsync(1);
        await cluster.AwaitHealthAsync(1, HealthStatus.Unhealthy, "the region 'wallets' is not formed yet");

        await cluster.StartAsync(2, 3);
        await cluster.AwaitHealthAsync(1, HealthStatus.Healthy);

        await cluster.KillAsync(2, 3);
        await cluster.AwaitHealthAsync(1, HealthStatus.Unhealthy, "group 0 has no leader; group 1 has no leader; and 6 more");
        await Eventually.IsTrueAsync("liveness", async () => (await cluster.Hosts[1].HealthAsync("live")).Status == HealthStatus.Healthy);
    }

    [Fact]
    [Trait("Lane", "nightly-safeguards")]
    public async Task One_blocked_group_is_a_warning_and_leaves_its_nodes_ready()
    {
        using var gate = new ManualResetEventSlim();
        await using var cluster = new RegionCluster { Entity = () => new Wallet { Gate = gate } };
        await cluster.StartAsync(1, 2, 3);

        var blocked = cluster[1].ProposeAsync("ann", new Block());
        try
        {
            await cluster.AwaitHealthAsync(2, HealthStatus.Degraded, $"health: group {cluster[1].GroupOf("ann")}: the state machine of");
        }
        finally
        {
            gate.Set();
        }

        await blocked;
        await cluster.AwaitHealthAsync(2, HealthStatus.Healthy);
    }

    [Fact]
    [Trait("Lane", "nightly-safeguards")]
    public async Task A_rolling_update_with_empty_disks_loses_nothing_if_it_waits_for_readiness()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);

        foreach (var node in new[] { 3, 2, 1 })
        {
            await cluster.StopAsync(node);
            Directory.Delete(cluster.DirectoryOf(node), recursive: true);
            await cluster.LaunchAsync(node);
            await cluster.AwaitHealthAsync(node, HealthStatus.Healthy);
        }

        Assert.All(await cluster.BalancesAsync(1), balance => Assert.Equal(1m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-safeguards")]
    public async Task Scheduled_backups_are_limited_in_number_and_restore_the_region()
    {
        await using var cluster = new RegionCluster(groups: 2);
        var folder = cluster.PathOf("backups");
        await cluster.LaunchAsync(1);
        await cluster.LaunchAsync(2);
        cluster.Hocon = Schedule(folder);
        await cluster.StartAsync(3);
        await cluster.DepositEverywhereAsync(1, 5m);
        await Eventually.IsTrueAsync("a backup", () => Backups().Length > 0);

        // The limit also covers the backups that the node took under a former id.
        await cluster.KillAsync(3);
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        await cluster.StartAsync(3);

        var earlier = Backups();
        await Eventually.IsTrueAsync("two more backups, and no others", () => Backups() is [_, _] now && !now.Intersect(earlier).Any());
        await cluster.KillAsync(1, 2, 3);

        var latest = Backups().Max(StringComparer.Ordinal);
        cluster.Hocon = "";
        cluster.Configure = (region, node) => region.RestoreFrom = node == 4 ? latest : null;
        await cluster.LaunchAsync(4);
        var restored = new RaftRegionOptions().UseSqlite(cluster.DirectoryOf(4));
        Assert.Empty((await RaftRegionData.InspectAsync(restored)).Errors);
        await cluster.StartAsync(5, 6);
        Assert.All(await cluster.BalancesAsync(5), balance => Assert.Equal(5m, balance));

        string[] Backups() => Directory.Exists(folder) ? Directory.GetFiles(folder, "*.backup") : [];
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_certificate_that_expires_soon_is_one_warning_for_the_node()
    {
        using var authority = new TestAuthority("authority");
        using var tls = new TestTls(authority);
        authority.Issue(tls.Folder, "node1", daysLeft: 1);

        await using var cluster = new RegionCluster();
        foreach (var node in new[] { 1, 2, 3 })
        {
            cluster.ConfigureAkka = akka => akka.WithRaftTls(tls.FileOf("ca.pem"), tls.FileOf($"node{node}.pem"), tls.FileOf($"node{node}.key"));
            await cluster.LaunchAsync(node);
        }

        await cluster.AwaitHealthAsync(1, HealthStatus.Degraded, "the node's certificate expires on");

        await cluster.AwaitHealthAsync(2, HealthStatus.Healthy);
        Assert.Single(cluster.Log, line => line.Contains(nameof(ProblemKind.CertificateExpires)));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_public_address_without_TLS_needs_consent_and_is_then_a_problem_of_the_node()
    {
        // The node only names this address. It listens on loopback, and joins no cluster.
        const string advertised = "akka.remote.dot-netty.tcp.public-hostname = \"192.0.2.1\"";
        await using var cluster = new RegionCluster { Joins = false };
        cluster.ConfigureAkka = akka => akka.AddHocon(advertised, HoconAddMode.Prepend);
        Assert.Contains("akka-raft.allow-plaintext = on", await cluster.RefusalAsync(1));

        cluster.Hocon = "akka-raft.allow-plaintext = on";
        await cluster.LaunchAsync(1);

        await cluster.AwaitLogAsync("lets in anyone who can reach it. Turn TLS on");
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_node_with_TLS_has_unlocked_its_directory_when_its_system_has_terminated()
    {
        using var authority = new TestAuthority("authority");
        using var tls = new TestTls(authority);
        await using var cluster = new RegionCluster();
        cluster.ConfigureAkka = akka => akka.WithRaftTls(tls.FileOf("ca.pem"), tls.FileOf("node1.pem"), tls.FileOf("node1.key"));
        await cluster.LaunchAsync(1);

        await cluster.SystemOf(1).Terminate();

        Assert.Null(Record.Exception(() => DirectoryLock.Take(cluster.DirectoryOf(1)).Dispose()));
    }

    [Fact]
    [Trait("Lane", "nightly-archive")]
    public async Task An_archive_is_refused_and_the_advised_setting_lets_the_region_start()
    {
        using var backups = new TemporaryFolder();
        await using var cluster = new RegionCluster();
        const string advised = "akka-raft.state-machines.wallets.archive-log = off";
        cluster.Hocon = $"{Schedule(backups.Path)}\nakka-raft.archive-log = on";

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchAsync(1));
        Assert.Contains(advised, refusal.Message);

        cluster.Hocon += $"\n{advised}";
        await cluster.LaunchAsync(2);
        await cluster.AwaitHealthAsync(2, HealthStatus.Unhealthy, "the region 'wallets' is not formed yet");
    }

    private static string Schedule(string folder) =>
        $$"""akka-raft { backup-directory = "{{folder.Replace('\\', '/')}}", backup-interval = 1s, backups-to-keep = 2 }""";
}
