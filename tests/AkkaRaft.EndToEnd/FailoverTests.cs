using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd;

/// <summary>Followers detect a dead leader by its closed connections, without waiting for an election timeout.</summary>
[Trait("Lane", "process")]
public sealed class FailoverTests
{
    /// <summary>Twice as long as the test may take, so that no follower times out.</summary>
    private const string LongTimeouts =
        "akka-raft { election-timeout-min = 240s, election-timeout-max = 300s, listen-before-forming = 1s }";

    /// <summary>The first leader is the one node that does not wait so long.</summary>
    private const string ShortTimeouts = "\nakka-raft { election-timeout-min = 500ms, election-timeout-max = 1s }\n";

    [Fact]
    public async Task A_leader_that_is_killed_is_followed_by_another_whatever_the_election_timeout()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Overrides = LongTimeouts });
        File.AppendAllText(cluster.Nodes[0].ConfigFile, ShortTimeouts);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            cluster.StartNode(node);
        }

        await cluster.SetAsync("colour", "blue");
        Assert.Equal(0, await ClusterChecks.LeaderAsync(cluster));
        await ClusterChecks.AssertNodesAgreeAsync(cluster);

        await cluster.KillAsync(0);

        // With the first leader's process gone, only another can acknowledge this.
        await cluster.SetAsync("colour", "green");
    }
}
