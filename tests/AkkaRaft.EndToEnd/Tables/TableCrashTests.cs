using System.Globalization;
using AkkaRaft.Diagnostics;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.PowerLoss;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>The rows, their index and the log must agree after any crash (etcd #13766, etcd #14569, TiDB #4731).</summary>
[Trait("Lane", "nightly-tables")]
public sealed class TableCrashTests
{
    private const string FrequentSnapshots = "snapshot-entries = 20, min-free-disk = 0";

#if CRASH_POINTS
    [Fact]
    public async Task A_follower_that_is_killed_at_each_step_of_an_install_and_a_snapshot_keeps_the_right_rows()
    {
        // A start restores a snapshot, which copies three small files. Then the follower installs one, and then it takes its own.
        string[] points =
        [
            $"{CrashPoint.AfterSnapshotRename}:2", $"{CrashPoint.AfterSnapshotRename}:5", $"{CrashPoint.BeforeRowsRename}:1",
            $"{CrashPoint.AfterRowsRename}:1", $"{CrashPoint.BeforeRestore}:2", $"{CrashPoint.AfterRowsSave}:1",
            $"{CrashPoint.AfterRowsRename}:2", $"{CrashPoint.AfterSnapshotDelete}:1", $"{CrashPoint.AfterJournalTrim}:1",
        ];
        await using var cluster = new WarehouseCluster(size: 3, FrequentSnapshots);
        await cluster.StartAllAsync();

        // The record of the second snapshot may not be durable yet, but that of the first is.
        await cluster.StepUntilAsync("two snapshots", async () => await cluster.StatusAsync(2) is { CompactedIndex.Value: > 0 });
        cluster.Kill(2);
        await cluster.StepAsync(70);
        foreach (var point in points)
        {
            cluster.Environment["AKKARAFT_CRASH_AT"] = point;
            var follower = cluster.Start(2);
            await cluster.StepUntilAsync($"a crash at {point}", () => Task.FromResult(follower.HasExited));
            Assert.Equal(137, await follower.ExitCodeAsync());

            var copy = cluster.PathOf(point.Replace(':', '-'));
            Folders.Copy(cluster.DirectoryOf(2), copy);
            await cluster.AssertRecoversAsync(copy);
            await cluster.StepAsync(70);
        }

        cluster.Environment.Clear();
        cluster.Kill(0, 1);
        Array.ForEach([0, 1, 2], node => cluster.Start(node));
        await cluster.AssertRowsAsync(0, 1, 2);
    }
#endif

    [FactWith(SystemPackage.Strace)]
    public async Task A_follower_that_loses_power_at_each_step_of_an_install_and_a_snapshot_keeps_what_it_has_acknowledged()
    {
        await using var cluster = new WarehouseCluster(size: 3, FrequentSnapshots);
        var trace = cluster.PathOf("trace");
        string[] strace =
        [
            "strace", "-f", "-y", "-ttt", "-T", "-xx", "-s", "1100000", "--seccomp-bpf", "-e", $"trace={FileTrace.Calls}",
            "-e", "signal=none", "-A", "-o", trace,
        ];
        cluster.Start(2, strace);
        await cluster.StartAllAsync();
        await cluster.StepAsync(3);
        await cluster.AssertRowsAsync(2);
        await KillTracedAsync(cluster[2]);
        await cluster.StepAsync(70);
        var begun = DateTime.UtcNow;
        cluster.Start(2, strace);
        await cluster.AssertRowsAsync(2);
        Assert.Contains("received snapshot", cluster[2].Output);

        // From here on, each step needs the follower's disk.
        cluster.Kill(1);
        List<(DateTime At, long Steps)> acknowledged = [(begun, 3)];
        for (var step = 0; step < 65; step++)
        {
            await cluster.StepAsync(1);
            acknowledged.Add((DateTime.UtcNow, cluster.Steps));
        }

        await KillTracedAsync(cluster[2]);
        var operations = FileTrace.Read(trace, cluster.DirectoryOf(2));
        var states = new CrashStates(operations, SyncFault.None);
        var steps = operations.Where(operation => operation.Began > begun && IsStepOfSnapshot(operation)).ToList();
        Assert.True(steps.Count(step => step.Kind == FileOperationKind.Rename) >= 6, "The follower has taken too few snapshots.");
        foreach (var (seed, step) in steps.Index())
        {
            var directory = cluster.PathOf($"state-{seed}");
            states.Write(step.Ended, new Random(seed), directory);
            var recovered = await cluster.AssertRecoversAsync(directory);
            Assert.True(recovered >= acknowledged.Last(each => each.At <= step.Ended).Steps, $"Steps are lost after {step}.");
        }
    }

    private static bool IsStepOfSnapshot(FileOperation operation) => operation.Kind switch
    {
        FileOperationKind.Rename => Path.GetExtension(operation.Target) is ".rows" or ".snapshot",
        FileOperationKind.Delete => Path.GetExtension(operation.Path) is ".rows" or ".snapshot",
        FileOperationKind.Sync => operation.Path == "snapshots",
        _ => false,
    };

    /// <summary>Kills the only child of strace, which then writes the rest of its trace and ends.</summary>
    private static async Task KillTracedAsync(RunningProgram strace)
    {
        Signals.Kill(int.Parse(await File.ReadAllTextAsync($"/proc/{strace.Id}/task/{strace.Id}/children"), CultureInfo.InvariantCulture));
        await strace.ExitCodeAsync();
    }
}
