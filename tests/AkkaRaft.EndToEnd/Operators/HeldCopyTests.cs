using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.EndToEnd.Compatibility;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.Safeguards.ThreeNodes;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>A restored copy holds its event handlers and timers, wherever it runs.</summary>
[Trait("Lane", "nightly-archive")]
public sealed class HeldCopyTests
{
    private const string Held = "event handlers and timers are held";

    public static TheoryData<string> Releases => [.. Release.All.Select(release => release.Name)];

    [Theory]
    [InlineData(ShopKind.Default, "test", false)]
    [InlineData(ShopKind.Default, null, true)]
    [InlineData(ShopKind.Region, null, true)]
    [RunsAdvice("EventHandlerTable: release")]
    public async Task A_copy_and_its_own_backup_act_only_after_the_advised_command(ShopKind kind, string? clusterId, bool asks)
    {
        using var folder = new TemporaryFolder();
        var production = await BackUpProductionAsync(kind, folder);
        var ofCopy = Path.Combine(folder.Path, "copy");
        await using (var first = new Shops(kind) { HasHandler = true, RestoreFrom = production, ClusterId = clusterId, Holds = asks })
        {
            await first.StartAsync(All);
            await first.ProposeAsync(new Snooze(new Place(10)));
            await BackUpAsync(first, kind, ofCopy);
        }

        await using var copy = new Shops(kind) { HasHandler = true, RestoreFrom = ofCopy, ClusterId = clusterId };
        await copy.StartAsync(All);
        await copy.AwaitReadyAsync(1, Held);
        await copy.AwaitLogAsync(Held);
        var status = (await copy.AskAsync(kind == ShopKind.Region ? ["groups"] : ["status", "--name", "orders"])).Output;
        Assert.Equal(1, await copy.CountAsync(0, Consistency.Linearizable));
        Assert.DoesNotContain("fails at event", status);

        await Advice.FollowAsync(status, "release");
        await Advice.FollowAsync(status, "release");

        await copy.ProblemAsync("fails at event 1");
        await Eventually.IsTrueAsync("the timer", async () => await copy.CountAsync(0) == 11);
        await Eventually.IsTrueAsync("the end of the hold", async () => !(await copy.ProbeAsync(1, "ready")).Words.Contains(Held));
    }

    [Theory]
    [InlineData(ShopKind.Default)]
    [InlineData(ShopKind.Region)]
    public async Task A_restore_under_the_same_id_acts_at_once(ShopKind kind)
    {
        using var folder = new TemporaryFolder();
        await using var restored = new Shops(kind) { HasHandler = true, RestoreFrom = await BackUpProductionAsync(kind, folder) };

        await restored.StartAsync(All);

        await restored.ProblemAsync("fails at event 1");
        Assert.DoesNotContain(Held, (await restored.ProbeAsync(0, "ready")).Words);
    }

    [Theory]
    [InlineData("restore", "test")]
    [InlineData("restore", "guests", "--hold")]
    [InlineData("recover", "test")]
    [InlineData("recover", "guests", "--hold")]
    [RunsAdvice("RecoveryCommands: release")]
    public async Task The_program_holds_a_copy_until_the_advised_command(string command, string clusterId, params string[] flags)
    {
        await using var nodes = new ProgramNodes();
        await BackUpAndLoseAllAsync(nodes);
        string[] source = command == "restore" ? [nodes.PathOf("backup")] : [nodes.PathOf("lost0"), "--i-accept-data-loss"];
        string[] options = ["--config", nodes.FileOf(0), "--set", $"akka-raft.cluster-id={clusterId}"];

        var output = (await CommandLineRun.RunAsync([command, .. source, .. options, .. flags])).AssertSucceeded();
        nodes.Name = clusterId;
        await nodes.StartAsync(All);

        Assert.Contains(Held, await nodes.OutputAsync("status"));
        await Advice.FollowAsync(output, "release");
        await Eventually.IsTrueAsync("the end of the hold", async () => !(await nodes.OutputAsync("status")).Contains(Held));
    }

    [Fact]
    public async Task A_plain_node_can_ask_for_a_hold()
    {
        await using var nodes = new PlainNodes();
        await BackUpAndLoseAllAsync(nodes);
        using (var system = ActorSystem.Create("app", Raft.CreateSetup(Raft.LoadConfig(nodes.WriteFile(0)))))
        {
            var settings = RaftSettings.Of(system);
            Assert.True(await Raft.RestoreAsync(system, () => new GuestList(), settings, nodes.PathOf("backup"), hold: true));
            await system.Terminate();
        }

        await nodes.StartAsync(All);

        await nodes.AwaitReadyAsync(2, Held);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_backup_of_a_release_is_held_in_a_format_that_its_build_refuses(string release)
    {
        await using var cluster = new HostCluster(HostCluster.Typed, HostCluster.Sqlite, size: 1);

        await cluster.StartAllAsync(raft =>
        {
            raft.ClusterId = "test";
            raft.RestoreFrom = new Release(release).Backup(HostCluster.Typed);
        });

        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
        var status = await cluster.StatusAsync(0);
        Assert.Equal(ProblemKind.Held, Assert.Single(status.Problems).Kind);
        Assert.True(status.Format >= ClusterFormat.Holds);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_region_under_another_name_is_held_and_healthy_until_one_call_releases_all_groups(string release)
    {
        await using var nodes = new RegionNodes { Name = "test", RestoreFrom = new Release(release).RegionBackup };
        await nodes.StartAsync(All);
        await nodes.AwaitReadyAsync(1, Held);
        await Eventually.IsTrueAsync("healthy groups", async () => !(await nodes[1].StatusAsync()).GroupsWithProblems.Any());

        await nodes[1].ReleaseHoldAsync();

        await Eventually.IsTrueAsync("no hold", async () => (await nodes[1].StatusAsync()).Nodes.All(node => node.Problem is null));
    }

    /// <summary>Takes the backup of a cluster whose handler has not handled its event.</summary>
    private static async Task<string> BackUpProductionAsync(ShopKind kind, TemporaryFolder folder)
    {
        await using var production = new Shops(kind) { HasHandler = true };
        await production.StartAsync(All);
        await production.ProposeAsync(new Place(1));
        var file = Path.Combine(folder.Path, "production");
        await BackUpAsync(production, kind, file);
        return file;
    }

    private static async Task BackUpAsync(Shops shops, ShopKind kind, string file) =>
        (await shops.AskAsync("backup", file, kind == ShopKind.Region ? "--region" : "--name", "orders")).AssertSucceeded();

    private static async Task BackUpAndLoseAllAsync(ThreeNodes nodes)
    {
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "ann");
        await nodes.OutputAsync("backup", nodes.PathOf("backup"));
        await nodes.KillAsync(All);
        Array.ForEach(All, node => Directory.Move(nodes.DirectoryOf(node), nodes.PathOf($"lost{node}")));
    }
}
