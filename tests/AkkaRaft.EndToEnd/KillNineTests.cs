using System.Diagnostics;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd;

/// <summary>Real processes on real disks, ended by SIGKILL: nothing acknowledged may be lost.</summary>
[Trait("Lane", "nightly-kills")]
public sealed class KillNineTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_value_set_through_one_node_is_read_through_each_other_even_after_all_were_killed()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("colour", "blue");
        await AssertReadThroughEachAsync(cluster);

        await cluster.KillAllAsync();
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            cluster.StartNode(node);
        }

        await AssertReadThroughEachAsync(cluster);
    }

    [Theory]
    [InlineData("sqlite", 6)]
    [InlineData("file-journal", 4)]
    public async Task Leaders_killed_one_after_another_under_load_lose_no_acknowledged_write(string journal, int rounds)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        await ClusterChecks.LeaderAsync(cluster);
        await using var writers = new Writers(cluster, clients: 4);
        await writers.NextAcknowledgementAsync(Stopwatch.GetTimestamp());

        var outages = new List<TimeSpan>();
        for (var round = 0; round < rounds; round++)
        {
            var leader = await ClusterChecks.LeaderAsync(cluster);
            var killed = Stopwatch.GetTimestamp();
            await cluster.KillAsync(leader);
            outages.Add(await writers.NextAcknowledgementAsync(killed));
            cluster.StartNode(leader);
            await Eventually.IsTrueAsync(
                "the killed node back in the cluster",
                async () => (await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[leader].Contact))?.Leader is not null);
        }

        await writers.StopAsync();
        outages.Sort();
        output.WriteLine($"From the kill to the next acknowledged write: median {outages[rounds / 2].TotalMilliseconds:0} ms,"
            + $" worst {outages[^1].TotalMilliseconds:0} ms; {writers.Acknowledged.Count} writes acknowledged.");
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.True(outages[^1] < TimeSpan.FromSeconds(30), $"The longest outage took {outages[^1]}.");
    }

    [Theory]
    [InlineData("sqlite", 3)]
    [InlineData("file-journal", 2)]
    public async Task All_nodes_killed_at_once_under_load_lose_no_acknowledged_write(string journal, int rounds)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        await using var writers = new Writers(cluster, clients: 4);
        for (var round = 0; round < rounds; round++)
        {
            await writers.MoreAcknowledgementsAsync(200);
            await cluster.KillAllAsync();
            for (var node = 0; node < cluster.Nodes.Count; node++)
            {
                cluster.StartNode(node);
            }
        }

        await writers.MoreAcknowledgementsAsync(200);
        await writers.StopAsync();
        output.WriteLine($"{writers.Acknowledged.Count} writes acknowledged, {writers.Sent.Count} sent.");
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    [Fact]
    public async Task A_single_node_that_trims_its_journal_between_kills_loses_no_acknowledged_write()
    {
        // With a single node, no other member can replace what the journal loses.
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Overrides = "akka-raft.snapshot-entries = 150" });
        await using var writers = new Writers(cluster, clients: 4);
        for (var kill = 0; kill < 3; kill++)
        {
            cluster.StartNode(0);
            await writers.MoreAcknowledgementsAsync(400);
            await cluster.KillAsync(0);
        }

        cluster.StartNode(0);
        await writers.StopAsync();
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
    }

    private static async Task AssertReadThroughEachAsync(TestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            await using var session = ClusterConnection.Start([node.Contact], TimeSpan.FromSeconds(60));
            var read = await session.KeyValue.GetAsync("colour");
            Assert.Equal("blue", read?.Value);
        }
    }
}
