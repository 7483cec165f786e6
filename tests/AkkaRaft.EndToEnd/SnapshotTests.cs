using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.EndToEnd;

/// <summary>
/// Snapshots on real disks: a node that is killed during one loses nothing, disk usage stays small, and a lagging follower gets one.
/// </summary>
[Trait("Lane", "nightly-membership")]
public sealed class SnapshotTests
{
    private const int SnapshotEntries = 25;
    private const int Away = 2;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private static readonly string Often = $"akka-raft.snapshot-entries = {SnapshotEntries}";

    [Fact]
    public async Task Disks_hold_only_two_snapshots_and_the_entries_after_the_older_one()
    {
        await using var cluster = TestCluster.Start(overrides: Often);
        await using var writers = new Writers(cluster, clients: 8);
        await writers.MoreAcknowledgementsAsync(20 * SnapshotEntries);
        await writers.StopAsync();
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            await AssertDiskIsSmallAsync(cluster, node);
        }
    }

    [Fact]
    public async Task A_snapshot_is_taken_on_request_although_none_is_due()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("a", "1");
        var contact = cluster.Nodes[1].Contact;
        var before = await cluster.Client.StatusAsync(contact);
        Assert.Equal(LogIndex.Zero, before.SnapshotIndex);

        var run = await CommandLineRun.RunAsync("snapshot", "take", "--contact", contact);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        var after = await cluster.Client.StatusAsync(contact);
        Assert.True(after.SnapshotIndex >= before.LastApplied, $"The snapshot ends at {after.SnapshotIndex}.");
        Assert.Equal($"node2 has a snapshot of all entries up to {after.SnapshotIndex}.", run.Output.Trim());
        Assert.Equal(LogIndex.Zero, (await cluster.Client.StatusAsync(cluster.Nodes[2].Contact)).SnapshotIndex);
    }

    [Fact]
    public async Task A_node_that_was_down_while_the_log_was_compacted_catches_up_from_a_snapshot()
    {
        await using var cluster = TestCluster.Start(overrides: Often);
        await using var writers = new Writers(cluster, clients: 4);
        await MissWritesAsync(cluster, writers);
        cluster.StartNode(Away);
        await FinishAsync(cluster, writers);

        var status = await cluster.Client.StatusAsync(cluster.Nodes[Away].Contact);
        Assert.True(status.CompactedIndex > LogIndex.Zero, "The node was sent the whole log.");
    }

#if CRASH_POINTS
    [Fact]
    public async Task A_node_killed_while_it_takes_snapshots_and_compacts_its_log_has_lost_nothing()
    {
        string[] points =
        [
            CrashPoint.BeforeSnapshotWrite, CrashPoint.InSnapshotWrite, CrashPoint.AfterSnapshotWrite, CrashPoint.BeforeSnapshotRename,
            CrashPoint.AfterSnapshotRename, CrashPoint.AfterSnapshotSync, CrashPoint.BeforeSnapshotDelete, CrashPoint.AfterSnapshotDelete,
            CrashPoint.BeforeJournalTrim, CrashPoint.AfterJournalTrim,
        ];
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Overrides = Often });
        await using var writers = new Writers(cluster, clients: 4);
        for (var i = 0; i < points.Length; i++)
        {
            await StartAndCrashAsync(cluster, node: 0, $"{points[i]}:{1 + (i % 3)}");
        }

        cluster.StartNode(0);
        await FinishAsync(cluster, writers);
        await AssertDiskIsSmallAsync(cluster, node: 0);
    }

    [Fact]
    public async Task A_node_killed_while_it_receives_and_restores_a_snapshot_has_lost_nothing()
    {
        string[] points =
        [
            $"{CrashPoint.BeforeSnapshotWrite}:1",
            $"{CrashPoint.InSnapshotWrite}:1",
            $"{CrashPoint.InSnapshotWrite}:3",
            $"{CrashPoint.AfterSnapshotWrite}:1",
            $"{CrashPoint.BeforeSnapshotRename}:1",
            $"{CrashPoint.AfterSnapshotRename}:1",
            $"{CrashPoint.BeforeRestore}:1",
            $"{CrashPoint.AfterRestore}:1",
        ];
        await using var cluster = TestCluster.Start(overrides: Often);
        await using var writers = new Writers(cluster, clients: 4);
        await MissWritesAsync(cluster, writers);
        foreach (var point in points)
        {
            await StartAndCrashAsync(cluster, Away, point);
            await writers.MoreAcknowledgementsAsync(2 * SnapshotEntries);
        }

        cluster.StartNode(Away);
        await FinishAsync(cluster, writers);
    }

    private static async Task StartAndCrashAsync(TestCluster cluster, int node, string point)
    {
        cluster.StartNode(node, point);
        Assert.True(await cluster.HasEndedAsync(node, Timeout), $"The node did not come to {point}. It says: {cluster.LastLines(node)}");
    }
#endif

    /// <summary>A node is down while so much is written that the others compact the entries that it needs.</summary>
    private static async Task MissWritesAsync(TestCluster cluster, Writers writers)
    {
        // Snapshots then have several chunks.
        var large = new string('x', 300_000);
        writers.AddSent("large", large);
        await cluster.SetAsync("large", large);
        await writers.MoreAcknowledgementsAsync(10);
        await cluster.KillAsync(Away);
        var others = await LeaderAsync(
            cluster, "is not the one that was killed", status => status.Server.Value != cluster.Nodes[Away].Name);
        await writers.MoreAcknowledgementsAsync(10 * SnapshotEntries);
        await LeaderAsync(cluster, "has cut its log", status => status.CompactedIndex > others.LastLogIndex);
    }

    private static Task<RaftStatus> LeaderAsync(TestCluster cluster, string that, Func<RaftStatus, bool> condition) =>
        Eventually.GetAsync($"a leader that {that}", async () =>
            await ClusterChecks.TryLeaderAsync(cluster) is { } leader
                && await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[leader].Contact) is { } status
                && condition(status) ? status : null);

    private static async Task FinishAsync(TestCluster cluster, Writers writers)
    {
        await writers.MoreAcknowledgementsAsync(2 * SnapshotEntries);
        await writers.StopAsync();
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    private static async Task AssertDiskIsSmallAsync(TestCluster cluster, int node)
    {
        var folder = Path.Combine(cluster.DataFolder(node), "snapshots");
        await Eventually.IsTrueAsync($"{cluster.Nodes[node].Name} to delete what it needs no more", async () =>
        {
            var status = await cluster.Client.StatusAsync(cluster.Nodes[node].Contact);
            return status.PendingSnapshotOperations == 0
                && status.LastLogIndex - status.CompactedIndex < 8 * SnapshotEntries
                && Directory.GetFiles(folder, "*.snapshot").Length <= 2
                && RecordsIn(cluster.JournalFile(node)) < 16 * SnapshotEntries;
        });
        Assert.DoesNotContain(Directory.GetFiles(folder), file => file.EndsWith(".part", StringComparison.Ordinal));
    }

    private static long RecordsIn(string journal)
    {
        using var connection = new SqliteConnection($"Data Source={journal};Mode=ReadOnly;Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT COUNT(*) FROM journal";
        return (long)command.ExecuteScalar()!;
    }
}
