using System.Diagnostics;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd;

/// <summary>Peers that return are used again at once, without a restart.</summary>
[Trait("Lane", "nightly-network")]
public sealed class PeerReturnTests(ITestOutputHelper output)
{
    /// <summary>The target is two seconds, and the measured time is printed. Busy machines need longer.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_peer_process_that_died_and_comes_back_is_used_again_at_once()
    {
        await using var cluster = TestCluster.Start();
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var peer = (leader + 1) % cluster.Nodes.Count;
        await cluster.KillAsync(peer);
        for (var write = 0; write < 50; write++)
        {
            await cluster.SetAsync("key", $"{write}");
        }

        var started = Stopwatch.GetTimestamp();
        cluster.StartNode(peer);
        await Eventually.IsTrueAsync("the peer to be up", async () => await StatusAsync(cluster, peer) is { DownReason: null });
        var up = Stopwatch.GetTimestamp();
        await AwaitCaughtUpAsync(cluster, peer, with: leader);
        Report("a peer process is up until it has caught up", Stopwatch.GetElapsedTime(up));
        Report("a peer process is started until it has caught up", Stopwatch.GetElapsedTime(started));
    }

    [Fact]
    public async Task A_partition_heals_without_a_restart()
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { WithNetwork = true });
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var names = cluster.Nodes.Select(node => node.Name).ToList();
        cluster.Network.Part([names[leader]], [.. names.Where((_, node) => node != leader)]);
        await Eventually.IsTrueAsync(
            "another leader", async () => await ClusterChecks.TryLeaderAsync(cluster) is { } other && other != leader);
        await cluster.SetAsync("key", "written behind the partition");

        cluster.Network.Heal();
        var healed = Stopwatch.GetTimestamp();
        await AwaitCaughtUpAsync(cluster, leader, with: await ClusterChecks.LeaderAsync(cluster));
        Report("a partition heals until the former leader has caught up", Stopwatch.GetElapsedTime(healed));
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    /// <summary>Akka.Remote 1.5.75 can leave such a connection when a handshake times out, as TLS does on a busy machine.</summary>
    [Fact]
    public async Task A_cluster_forms_although_a_connection_works_in_only_one_direction()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { WithNetwork = true });
        cluster.StartNode(0);
        cluster.StartNode(1);
        await WaitsForAsync(members: 1);
        cluster.Network.Break("node2", "node1", LinkFault.Half);
        await WaitsForAsync(members: 2);

        // New connections work again, but the existing one keeps dropping bytes.
        cluster.Network.Break("node2", "node1", default);
        cluster.StartNode(2);

        await ClusterChecks.LeaderAsync(cluster);

        Task WaitsForAsync(int members) => Eventually.IsTrueAsync(
            $"node1 to wait for {members} members", async () => (await StatusAsync(cluster, 0))?.Formation?.Unresponsive.Count == members);
    }

    private static Task AwaitCaughtUpAsync(TestCluster cluster, int node, int with) => Eventually.IsTrueAsync(
        "the node to have applied what the other has",
        async () => await StatusAsync(cluster, with) is { } other
            && await StatusAsync(cluster, node) is { Leader: not null } status
            && status.LastApplied >= other.LastApplied);

    private static Task<RaftStatus?> StatusAsync(TestCluster cluster, int node) =>
        ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[node].Contact);

    private void Report(string what, TimeSpan time)
    {
        output.WriteLine($"From when {what}: {time.TotalMilliseconds:0} ms.");
        Assert.True(time < Bound, $"It took {time}.");
    }
}
