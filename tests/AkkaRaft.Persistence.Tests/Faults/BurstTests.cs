using System.Diagnostics;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Persistence.Tests.Harness;
using Xunit.Abstractions;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>Far more reads at once than three real servers can answer within a timeout.</summary>
[Trait("Lane", "nightly-persistence")]
[Collection(nameof(FaultTests))]
public sealed class BurstTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Three_thousand_queries_that_start_at_once_all_finish_and_writers_go_on()
    {
        const int events = 600;
        await using var store = new StoreProcesses();
        await store.StartAllAsync();
        var system = store.System;
        await Writer.WithAsync(system, "read", [.. Enumerable.Repeat(new Labeled("event", ["tag"]), events)]);
        var byTag = system.Queries().CurrentEventsByTag("tag", Offset.NoOffset());
        var byId = system.Queries().CurrentEventsByPersistenceId("read", 0, long.MaxValue);
        var live = system.Queries().EventsByTag("tag", Offset.NoOffset()).Take(events);

        var counts = await AmongWritersAsync(store, Enumerable.Range(0, 1_000)
            .SelectMany(_ => new[] { byTag, byId, live })
            .Select(query => query.RunAggregate(0, (count, _) => count + 1, system)));

        Assert.All(counts, count => Assert.Equal(events, count));
    }

    [Fact]
    public async Task Ten_thousand_actors_that_start_at_once_all_recover_and_writers_go_on()
    {
        const int events = 100;
        await using var store = new StoreProcesses();
        await store.StartAllAsync();
        var ids = Enumerable.Range(0, 10_000).Select(number => $"stored {number}").ToList();
        await Parallel.ForEachAsync(ids, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (id, _) =>
        {
            var writer = await Writer.StartAsync(store.System, id);
            await writer.PersistAsync(Events.Numbered(events));
            store.System.Stop(writer.Actor);
        });

        var counts = await AmongWritersAsync(store, ids.Select(async id => (await Writer.RecoverAsync(store.System, id)).Count));

        Assert.All(counts, count => Assert.Equal(events, count));
    }

    /// <summary>Starts the reads, and checks that the writers advance before they have ended.</summary>
    private async Task<int[]> AmongWritersAsync(StoreProcesses store, IEnumerable<Task<int>> reads)
    {
        var load = new Workload(store.System, actors: 8);
        await load.AdvancesAsync();
        var watch = Stopwatch.StartNew();
        var before = load.Confirmed;

        var counts = await Task.WhenAll(reads).WaitAsync(TimeSpan.FromMinutes(3));

        var written = load.Confirmed - before;
        await load.EndAsync();
        output.WriteLine($"The reads took {watch.Elapsed}. Meanwhile, {written} writes took up to {load.Longest}.");
        Assert.Empty(load.Failures);
        Assert.InRange(written, 80, int.MaxValue);
        return counts;
    }
}
