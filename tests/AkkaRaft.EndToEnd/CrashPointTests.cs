using AkkaRaft.Diagnostics;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;

#if CRASH_POINTS

namespace AkkaRaft.EndToEnd;

/// <summary>Nodes are killed between two of their effects. They restart, and nothing acknowledged is lost or applied twice.</summary>
[Trait("Lane", "nightly-kills")]
public sealed class CrashPointTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("sqlite", 10)]
    [InlineData("file-journal", 10)]
    public async Task A_node_killed_at_each_of_its_first_points_starts_again_and_has_lost_nothing(string journal, int points)
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Journal = JournalKinds.Parse(journal) });
        await using var writers = new Writers(cluster, clients: 2);
        for (var point = 1; point <= points; point++)
        {
            await StartAndCrashAsync(cluster, node: 0, $"any:{point}");
        }

        cluster.StartNode(0);
        await FinishAsync(cluster, writers);
    }

    [Fact]
    public async Task Nodes_of_a_cluster_killed_at_any_point_start_again_and_lose_nothing()
    {
        const int rounds = 6;
        await using var cluster = TestCluster.Start();
        await using var writers = new Writers(cluster, clients: 4);
        await writers.MoreAcknowledgementsAsync(10);
        for (var round = 0; round < rounds; round++)
        {
            var node = round % cluster.Nodes.Count;
            await cluster.KillAsync(node);
            await StartAndCrashAsync(cluster, node, $"any:{1 + (round * 20)}");
            cluster.StartNode(node);
            await writers.MoreAcknowledgementsAsync(10);
        }

        await FinishAsync(cluster, writers);
    }

    [Fact]
    public async Task Nodes_killed_between_applying_and_recording_it_apply_once_and_have_the_same_state()
    {
        await using var cluster = TestCluster.Start();
        await using var writers = new Writers(cluster, clients: 4);
        await writers.MoreAcknowledgementsAsync(10);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            await cluster.KillAsync(node);
            await StartAndCrashAsync(cluster, node, $"{CrashPoint.AfterApply}:{1 + (node * 6)}");
            cluster.StartNode(node);
            await writers.MoreAcknowledgementsAsync(10);
        }

        await FinishAsync(cluster, writers);
    }

    [Fact]
    public async Task A_single_node_killed_between_append_and_answer_loses_nothing_acknowledged()
    {
        string[] points =
            [CrashPoint.BeforePersist, CrashPoint.AfterPersist, CrashPoint.BeforeApply, CrashPoint.AfterApply, CrashPoint.AfterAnswer];
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
        await using var writers = new Writers(cluster, clients: 4);
        for (var i = 0; i < points.Length; i++)
        {
            await StartAndCrashAsync(cluster, node: 0, $"{points[i]}:{3 + (i * 7)}");
        }

        cluster.StartNode(0);
        await FinishAsync(cluster, writers);
    }

    private static async Task StartAndCrashAsync(TestCluster cluster, int node, string point)
    {
        cluster.StartNode(node, point);
        Assert.True(await cluster.HasEndedAsync(node, Timeout), $"The node did not come to {point}. It says: {cluster.LastLines(node)}");
    }

    private static async Task FinishAsync(TestCluster cluster, Writers writers)
    {
        await writers.MoreAcknowledgementsAsync(20);
        await writers.StopAsync();
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }
}
#endif
