using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Followers detect a dead leader by its closed connections, without waiting for an election timeout.</summary>
[Trait("Lane", "nightly-kills")]
public sealed class FailoverTests
{
    /// <summary>Twice as long as the test may take, so that no follower times out.</summary>
    private const string LongTimeouts = "\nakka-raft { election-timeout-min = 240s, election-timeout-max = 300s }\n";
    private const string ShortTimeouts = "akka-raft { election-timeout-min = 500ms, election-timeout-max = 1s }";

    [Fact]
    public async Task A_killed_leader_is_replaced_regardless_of_the_election_timeout()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Overrides = ShortTimeouts });
        File.AppendAllText(cluster.Nodes[0].ConfigFile, "\nakka-raft.priority = 1\n");
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            cluster.StartNode(node);
        }

        await cluster.SetAsync("colour", "blue");

        // Forming a cluster takes an election timeout, so the followers get their long one afterwards.
        for (var node = 1; node < cluster.Nodes.Count; node++)
        {
            await AwaitFirstNodeLeadsAsync(cluster);
            await cluster.KillAsync(node);
            File.AppendAllText(cluster.Nodes[node].ConfigFile, LongTimeouts);
            cluster.StartNode(node);
            await ClusterChecks.AssertNodesAgreeAsync(cluster);
        }

        // A leader that hears from neither follower steps down. They must elect it again, although their timeouts have not expired.
        await AwaitFirstNodeLeadsAsync(cluster);
        cluster.Pause(1);
        cluster.Pause(2);
        await Eventually.IsTrueAsync("the leader to step down", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact) is { Leader: null });
        cluster.Resume(1);
        cluster.Resume(2);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await AwaitFirstNodeLeadsAsync(cluster);

        await cluster.KillAsync(0);

        // With the first leader's process gone, only another can acknowledge this.
        await cluster.SetAsync("colour", "green");
    }

    private static Task AwaitFirstNodeLeadsAsync(TestCluster cluster) =>
        Eventually.IsTrueAsync("the first node to lead", async () => await ClusterChecks.LeaderAsync(cluster) == 0);
}
