using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;

namespace AkkaRaft.EndToEnd;

/// <summary>A killed leader returns, and reaches the same state as the others, on each embedded journal.</summary>
[Trait("Lane", "ci")]
public sealed class LeaderRestartTests
{
    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task Three_nodes_keep_a_write_when_their_leader_is_killed(string journal)
    {
        var options = new TestClusterOptions { Journal = JournalKinds.Parse(journal) };
        await using var cluster = TestCluster.Start(options);
        await cluster.SetAsync("before", "the kill");
        var leader = await ClusterChecks.LeaderAsync(cluster);

        await cluster.KillAsync(leader);
        await cluster.SetAsync("after", "the kill");
        cluster.StartNode(leader);

        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.Equal(2, (await ClusterChecks.ReadAllAsync(cluster)).Count);
    }
}
