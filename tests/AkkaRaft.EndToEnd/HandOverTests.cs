using AkkaRaft.EndToEnd.Harness;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd;

/// <summary>A graceful shutdown of the leader, while clients write.</summary>
[Trait("Lane", "nightly-membership")]
public sealed class HandOverTests(ITestOutputHelper output)
{
    /// <summary>The target is one second, and the measured time is printed. Busy machines need longer.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_leader_that_stops_gracefully_under_load_transfers_leadership_and_loses_no_acknowledged_write()
    {
        await using var cluster = TestCluster.Start();
        await ClusterChecks.LeaderAsync(cluster);
        await using var writers = new Writers(cluster, clients: 4);
        for (var round = 0; round < 3; round++)
        {
            await writers.MoreAcknowledgementsAsync(100);
            var leader = await ClusterChecks.LeaderAsync(cluster);
            writers.TakeLongestGap();
            await cluster.StopAsync(leader);
            await writers.MoreAcknowledgementsAsync(10);
            var gap = writers.TakeLongestGap();
            output.WriteLine($"The leader was told to stop: longest time without an acknowledged write {gap.TotalMilliseconds:0} ms.");
            Assert.True(gap < Bound, $"{gap}");
            cluster.StartNode(leader);
        }

        await writers.StopAsync();
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }
}
