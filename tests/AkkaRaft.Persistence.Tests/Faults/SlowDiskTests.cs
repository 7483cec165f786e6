using System.Diagnostics;
using Akka.Persistence;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>Servers in real processes with small heaps, whose syncs strace delays.</summary>
[Trait("Lane", "nightly-persistence")]
[Collection(nameof(FaultTests))]
public sealed class SlowDiskTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Sync = TimeSpan.FromMilliseconds(500);

    /// <summary>The time that a write may take besides its syncs.</summary>
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(100);

    /// <summary>Regression: each write waited for the ten syncs of RocksDB's checkpoint, and up to 64 for the next segment.</summary>
    [Theory]
    [InlineData(1, 700 * 1024, 3)]
    [InlineData(16, 15 * 1024, 1)]
    [InlineData(16, 48 * 1024, 1)]
    public async Task No_write_takes_more_than_four_syncs_while_the_servers_take_snapshots(int actors, int eventBytes, int snapshots)
    {
        Assert.Null(SlowSyncs.WhyUnavailable());
        await using var store = new StoreProcesses { HasSmallHeaps = true };
        await store.StartAllAsync();
        var writers = await Task.WhenAll(Enumerable.Range(0, actors).Select(id => Writer.WithAsync(store.System, $"{id}", "first")));

        // The first large writes compile their path, which takes about a second under strace.
        await Task.WhenAll(writers.Select(writer => writer.PersistAsync(new byte[eventBytes])));
        await using var slow = await SlowSyncs.StartAsync(store.ProcessIds, Sync);
        using var done = new CancellationTokenSource();

        var writing = Task.WhenAll(writers.Select(writer => LongestWriteAsync(writer, eventBytes, done.Token)));
        for (var taken = 0; taken < snapshots; taken++)
        {
            await NextSnapshotsAsync(store, writing);
        }

        await done.CancelAsync();
        var syncs = (await writing).Max() / Sync;
        output.WriteLine($"The longest write took {syncs:f2} syncs.");
        Assert.InRange(syncs, 1, 4 + (Work / Sync));
    }

    [Fact]
    public async Task The_health_check_notices_disks_that_hang()
    {
        Assert.Null(SlowSyncs.WhyUnavailable());
        await using var store = new StoreProcesses { HasSmallHeaps = true };
        await store.StartAllAsync(Stores.Patient);
        var writer = await Writer.WithAsync(store.System, "ann", "first");
        Task writing;

        await using (await SlowSyncs.StartAsync(store.ProcessIds, TimeSpan.FromSeconds(10)))
        {
            writing = writer.PersistAsync("second");
            await Eventually.IsTrueAsync("the stall", async () => (await HealthAsync(store)).Description!.Contains("Writes are waiting"));
        }

        await writing;
        await Eventually.IsTrueAsync("health", async () => (await HealthAsync(store)).Status == PersistenceHealthStatus.Healthy);
    }

    private static Task<PersistenceHealthCheckResult> HealthAsync(StoreProcesses store) =>
        Akka.Persistence.Persistence.Instance.Apply(store.System).CheckJournalHealthAsync(RaftPersistence.JournalId);

    private static async Task<TimeSpan> LongestWriteAsync(Writer writer, int eventBytes, CancellationToken done)
    {
        var @event = new byte[eventBytes];
        List<TimeSpan> times = [];
        while (!done.IsCancellationRequested)
        {
            Random.Shared.NextBytes(@event);
            var start = Stopwatch.GetTimestamp();
            await writer.PersistAsync(@event);
            times.Add(Stopwatch.GetElapsedTime(start));
        }

        return times.Max();
    }

    /// <summary>Waits until each server has recorded a further snapshot.</summary>
    private static Task NextSnapshotsAsync(StoreProcesses store, Task writing) => Task.WhenAll(StoreProcesses.Nodes.Select(async node =>
    {
        var former = (await Eventually.GetAsync("a status", () => store.StatusAsync(node))).SnapshotIndex;
        await Eventually.IsTrueAsync(
            "a snapshot",
            async () => writing.IsCompleted || (await store.StatusAsync(node))?.SnapshotIndex > former,
            within: 2 * Eventually.Timeout);
    }));
}
