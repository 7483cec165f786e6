using System.IO.Pipelines;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>Transfers, backups and restores of more rows than the heap of a host can hold (CockroachDB #8973).</summary>
[Trait("Lane", "nightly-large-tables")]
public sealed class LargeTablesTests
{
    private const int HeapBytes = 128 << 20;
    private const int Megabytes = 200;

    /// <summary>Makes each sync of a process take 0.4 s. A follower syncs after each MiB of a snapshot.</summary>
    private static readonly string[] WithSlowDisk =
    [
        "strace", "-D", "-f", "-qq", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fsync,fdatasync",
        "-e", "inject=fsync,fdatasync:delay_exit=400000",
    ];

    /// <summary>Transfers never caught up in Consul #9609, and held the log for days in CockroachDB #76295.</summary>
    [FactWith(SystemPackage.Strace)]
    public async Task A_stalled_transfer_is_given_up_and_one_that_takes_minutes_under_load_catches_up()
    {
        await using var cluster = new WarehouseCluster(size: 3, "snapshot-entries = 100");
        cluster.Environment["DOTNET_GCHeapHardLimit"] = $"{HeapBytes:x}";
        await cluster.StartAllAsync();
        cluster.Kill(2);
        await cluster.StepAsync(Megabytes, new Warehouse.Step(NewRows: 1000));
        await cluster.StepAsync(200);

        var follower = cluster.Start(2, WithSlowDisk);
        await cluster.StepUntilAsync("a transfer", async () => await TransferAsync(cluster) is { InstalledBytes: > 5_000_000 });
        var stalled = (await TransferAsync(cluster))!.Installing!.LastIncludedIndex;
        ProcessSignals.Pause(follower.Id);
        await cluster.StepUntilAsync(
            "the leader to discard the log and the snapshot of the stalled transfer",
            async () => await cluster.StatusAsync(0) is { } leader && leader.CompactedIndex > stalled
                && Directory.GetDirectories(cluster.SnapshotsOf(0), $"{stalled.Value:d19}-*").Length == 0);

        ProcessSignals.Resume(follower.Id);
        var stepsBefore = cluster.Steps;
        await cluster.StepUntilAsync(
            "the follower to catch up",
            async () => await cluster.StatusAsync(0) is { } leader && leader.LastLogIndex - leader.Progress[1].MatchIndex < 100);

        Assert.True(cluster.Steps - stepsBefore > 1000, $"Only {cluster.Steps - stepsBefore} steps ran during the transfer.");
        Assert.Single(follower.Lines, line => line.Contains("received snapshot"));
        await cluster.AssertRowsAsync(2);
    }

    [Fact]
    public async Task A_backup_is_restored_on_disk_and_in_memory_and_a_host_stops_while_it_writes_one()
    {
        await using var cluster = new WarehouseCluster(size: 2, "snapshot-entries = 100");
        cluster.Environment["DOTNET_GCHeapHardLimit"] = $"{HeapBytes:x}";
        await cluster.StartAllAsync();
        await cluster.StepAsync(Megabytes, new Warehouse.Step(NewRows: 1000));
        var backup = cluster.PathOf("backup");
        await using (var file = File.Create(backup))
        {
            await cluster.Client.BackupAsync(file, cluster.ContactOf(1));
        }

        // TiKV #6240: the engine must not be closed under the backup's reader.
        using var giveUp = new CancellationTokenSource();
        var unread = new Pipe();
        var interrupted = cluster.Client.BackupAsync(unread.Writer.AsStream(), cluster.ContactOf(1), giveUp.Token);
        await unread.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout);
        Assert.Equal(0, await cluster[1].TerminateAsync());
        Assert.Empty(Directory.GetDirectories(cluster.SnapshotsOf(1), "*.work"));
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => interrupted);

        await RestoreAsync(cluster, backup, isInMemory: false);
        await cluster.UntilAsync(0, "to link its rows", _ => Directory.GetDirectories(cluster.SnapshotsOf(0), "*.rows").Length > 0);
        cluster.Environment.Clear();
        await RestoreAsync(cluster, backup, isInMemory: true);
    }

    private static async Task<MemberStatus?> TransferAsync(WarehouseCluster cluster) =>
        (await cluster.StatusAsync(0))?.Progress.FirstOrDefault(member => member.Installing is not null);

    private static async Task RestoreAsync(WarehouseCluster cluster, string backup, bool isInMemory)
    {
        cluster.Kill(0, 1);
        Array.ForEach([0, 1], node => Directory.Delete(cluster.DirectoryOf(node), recursive: true));
        cluster.Adjust = options => options with { RestoreFrom = options.Id == "node1" ? backup : null, IsInMemory = isInMemory };
        await cluster.StartAllAsync();
        await cluster.AssertRowsAsync(1);
    }
}
