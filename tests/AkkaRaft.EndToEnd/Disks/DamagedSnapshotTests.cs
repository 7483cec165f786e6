using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>Snapshots that are damaged on the disk of a running node.</summary>
[Trait("Lane", "nightly-damaged-files")]
public sealed class DamagedSnapshotTests
{
    [Fact]
    public async Task A_leader_whose_snapshots_are_damaged_while_it_runs_has_another_for_an_empty_follower_at_once()
    {
        // Turn off automatic snapshots, so that none replaces the damaged one.
        await using var cluster = TestCluster.Start(nodes: 1, "akka-raft { snapshot-entries = 0, snapshot-size = 0 }");
        for (var snapshot = 0; snapshot < 2; snapshot++)
        {
            await Task.WhenAll(Enumerable.Range(0, 60).Select(key => cluster.SetAsync($"key {key}", $"value {snapshot}")));
            await cluster.Client.TakeSnapshotAsync(cluster.Contacts[0]);
        }

        var before = await Eventually.GetAsync("the leader's log to be cut", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact)
                is { CompactedIndex.Value: > 0, PendingSnapshotOperations: 0 } cut
                ? cut
                : null);
        foreach (var file in Directory.GetFiles(Path.Combine(cluster.DataFolder(0), "snapshots"), "*.snapshot"))
        {
            var bytes = File.ReadAllBytes(file);
            bytes[bytes.Length / 2] ^= 1;
            File.WriteAllBytes(file, bytes);
        }

        var joining = cluster.StartJoiningNode();
        await MemberChanges.AwaitWaitingAsync(cluster, joining);
        await MemberChanges.AddAsync(cluster, joining);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);

        var follower = await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[joining].Contact);
        Assert.True(follower!.CompactedIndex >= before.SnapshotIndex, $"The follower has its log from {follower.CompactedIndex} on.");
        var leader = await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact);
        Assert.True(leader!.SnapshotIndex > before.SnapshotIndex, $"The leader's snapshot is still that of {leader.SnapshotIndex}.");
        Assert.False(leader.IsSnapshotUnreadable);
    }
}
