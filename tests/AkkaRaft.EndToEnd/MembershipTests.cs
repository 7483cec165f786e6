using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Nodes that join, leave, move and lose their data, as an operator sees them.</summary>
[Trait("Lane", "nightly-membership")]
public sealed class MembershipTests
{
    [Fact]
    public async Task A_node_is_added_by_a_command_and_a_wrong_one_is_refused_with_the_reason()
    {
        await using var cluster = TestCluster.Start();
        await ClusterChecks.LeaderAsync(cluster);
        await cluster.SetAsync("colour", "blue");
        var joining = cluster.StartJoiningNode();
        await MemberChanges.AwaitWaitingAsync(cluster, joining);
        var address = ContactPoint.ShortName(cluster.Nodes[joining].Contact);

        (await MemberAsync(cluster, "add", "node4", $"127.0.0.1:{Ports.Free(1)[0]}")).AssertRefused(1, "no server answers at");
        (await MemberAsync(cluster, "add", "node5", address)).AssertRefused(1, "is node4, not node5");
        Assert.DoesNotContain("node4", Names(await MemberAsync(cluster, "list", "--json")));

        AssertDone(await MemberAsync(cluster, "add", "node4", address));
        Assert.Contains(("node4", "voter"), Roles(await MemberAsync(cluster, "list", "--json")));
        await ClusterChecks.AssertNodesAgreeAsync(cluster);

        AssertDone(await MemberAsync(cluster, "remove", "node4"));
        (await MemberAsync(cluster, "add", "node4", address)).AssertRefused(1, "used data directory", "akka-raft.join = on");
        Assert.DoesNotContain("node4", Names(await MemberAsync(cluster, "list", "--json")));
    }

    [Fact]
    public async Task A_learner_that_was_unreachable_while_the_log_was_compacted_gets_a_snapshot_and_is_promoted()
    {
        await using var cluster = TestCluster.Start(overrides: "akka-raft.snapshot-entries = 20");
        await ClusterChecks.LeaderAsync(cluster);
        var joining = cluster.StartJoiningNode();
        await MemberChanges.AwaitWaitingAsync(cluster, joining);
        var id = new ServerId(cluster.Nodes[joining].Name);
        await MemberChanges.ChangeAsync(cluster, MemberChanges.Adding(cluster, joining, asLearner: true));
        cluster.Pause(joining);
        for (var write = 0; write < 100; write++)
        {
            await cluster.SetAsync($"key {write}", $"{write}");
        }

        await Eventually.IsTrueAsync("the log to be cut", async () =>
            (await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact))?.SnapshotIndex.Value >= 60);
        cluster.Resume(joining);
        await MemberChanges.ChangeAsync(cluster, new PromoteMember(id));

        await MemberChanges.AwaitVoterAsync(cluster, id);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        var status = await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[joining].Contact);
        Assert.True(status!.SnapshotIndex.Value > 0, "It got there without a snapshot.");
    }

    [Fact]
    public async Task A_node_moves_to_another_address_with_its_data()
    {
        await using var cluster = TestCluster.Start();
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var moving = (leader + 1) % 3;
        await cluster.StopAsync(moving);
        var address = cluster.MoveNode(moving);
        await Eventually.IsTrueAsync("the node to run at its new address", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[moving].Contact) is { DownReason: null });

        AssertDone(await MemberAsync(cluster, "update", cluster.Nodes[moving].Name, address));

        await cluster.SetAsync("colour", "blue");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    private static Task<CommandLineRun> MemberAsync(TestCluster cluster, string verb, params string[] arguments) =>
        CommandLineRun.RunAsync(
            ["member", verb, .. arguments, "--contact", .. cluster.Nodes.Select(node => ContactPoint.ShortName(node.Contact))]);

    private static void AssertDone(CommandLineRun run) => Assert.True(run.ExitCode == 0, run.Error);

    private static IEnumerable<string> Names(CommandLineRun run) => Roles(run).Select(member => member.Name);

    private static IReadOnlyList<(string Name, string Role)> Roles(CommandLineRun run)
    {
        Assert.True(run.ExitCode == 0, run.Error);
        using var json = JsonDocument.Parse(run.Output);
        return
        [
            .. json.RootElement.GetProperty("members").EnumerateArray()
                .Select(member => (member.GetProperty("name").GetString()!, member.GetProperty("role").GetString()!)),
        ];
    }
}
