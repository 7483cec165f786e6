using System.Collections.Concurrent;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Operators;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Clusters with a member that is not running.</summary>
[Trait("Lane", "nightly-membership")]
public sealed class AbsentMemberTests
{
    [Fact]
    public async Task New_nodes_name_the_member_they_wait_for_and_form_proceeds_without_it_until_it_starts()
    {
        var log = new ConcurrentQueue<string>();
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Output = (_, line) => log.Enqueue(line) });
        cluster.StartNode(0);
        cluster.StartNode(1);
        await LineAsync($"data in {cluster.DataFolder(0)}");
        await LineAsync("node1 term 0: has an empty journal");
        await LineAsync("node1 term 0: is waiting for node3 to start");

        var formed = await RunAsync(cluster, "form", "--without", "node3", "--json");
        Assert.Equal("""{"cluster":"end-to-end","formed":true,"without":["node3"]}""", formed.Trim());
        await cluster.SetAsync("k", "kept");
        cluster.StartNode(2);

        await Eventually.IsTrueAsync("node3 to vote", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[2].Contact)
                is { DownReason: null, Membership: MembershipStatus.Voter });
        await ClusterChecks.AssertNodesAgreeAsync(cluster);

        Task LineAsync(string words) => Eventually.IsTrueAsync(
            $"the line '{words}'", () => Task.FromResult(log.Any(line => line.Contains(words, StringComparison.Ordinal))));
    }

    [Fact]
    public async Task Two_of_three_nodes_that_restart_serve_leases_locks_binary_values_and_snapshots_and_remove_the_third()
    {
        await using var cluster = TestCluster.Start(overrides: "akka-raft { election-timeout-min = 900ms, election-timeout-max = 1s }");
        await cluster.SetAsync("k", "kept");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await cluster.KillAllAsync();
        cluster.StartNode(0);
        cluster.StartNode(1);
        var file = Path.Combine(cluster.Folder, "binary");
        await File.WriteAllBytesAsync(file, [0xff, 0, 0xfe]);

        await (await cluster.Session.KeyValue.LockAsync("lock", TimeSpan.FromMinutes(5))).DisposeAsync();
        await RunAsync(cluster, "lease", "grant", "10s");
        await RunAsync(cluster, "set", "binary", "--file", file);
        var snapshot = await CommandLineRun.RunAsync("snapshot", "take", "--contact", cluster.Contacts[2], cluster.Contacts[0]);
        await RunAsync(cluster, "member", "remove", "node3");

        Assert.Contains("node1 has a snapshot", snapshot.Output);
        snapshot.AssertRefused(1, $"{new Uri(cluster.Contacts[2]).Port}", "answer");
    }

    [Fact]
    public async Task Status_with_a_timeout_waits_for_a_node_that_starts_later()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
        var patient = RunAsync(cluster, "status");
        Assert.Equal(1, (await CommandLineRun.RunAsync("status", "--contact", cluster.Contacts[0])).ExitCode);

        cluster.StartNode(0);

        await patient;
    }

    [Fact]
    public async Task Form_waits_for_a_node_that_does_not_answer_at_first()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions());
        cluster.StartNode(1);
        var patient = RunAsync(cluster, "form", "--without", "node3");
        Assert.Equal(1, (await CommandLineRun.RunAsync("status", "--contact", cluster.Contacts[0])).ExitCode);

        cluster.StartNode(0);

        Assert.Contains("was formed without node3", await patient);
    }

    [Fact]
    [RunsAdvice("ClusterView: member list")]
    public async Task A_membership_change_that_cannot_commit_ends_in_doubt_at_the_timeout()
    {
        // The leader must outlast the client's timeout without a quorum.
        const string timeouts = "akka-raft { election-timeout-min = 6s, election-timeout-max = 8s }";
        await using var cluster = TestCluster.Start(nodes: 2, overrides: timeouts);
        await cluster.SetAsync("k", "kept");
        await using var session = cluster.StartSession(TimeSpan.FromSeconds(2));
        var view = new ClusterView(session.Client, cluster.Contacts, TimeSpan.FromSeconds(5));
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var follower = (await view.LeaderStatusAsync(deadline.Token)).Server.Value == cluster.Nodes[0].Name ? 1 : 0;
        await cluster.KillAsync(follower);

        var failure = await Assert.ThrowsAsync<NodeException>(
            () => view.ChangeAsync(new RemoveMember(new ServerId(cluster.Nodes[follower].Name)), deadline.Token));

        Assert.Equal(ExitCodes.InDoubt, failure.ExitCode);
        cluster.StartNode(follower);
        await cluster.SetAsync("k", "again");
        Assert.Contains("leader", await Advice.FollowAsync(failure.Message, "member list"));
    }

    [Fact]
    public async Task Taking_a_snapshot_fails_on_a_node_that_has_applied_nothing()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions());
        cluster.StartNode(0);
        await Eventually.IsTrueAsync(
            "node1 to start", async () => await ClusterChecks.TryStatusAsync(cluster, cluster.Contacts[0]) is { DownReason: null });

        var run = await CommandLineRun.RunAsync("snapshot", "take", "--timeout", "50", "--contact", cluster.Contacts[0]);

        run.AssertRefused(ExitCodes.Failure, "node1 took no snapshot");
    }

    private static async Task<string> RunAsync(TestCluster cluster, params string[] arguments)
    {
        var run = await CommandLineRun.RunAsync([.. arguments, "--timeout", "50", "--contact", cluster.Contacts[0]]);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run.Output;
    }
}
