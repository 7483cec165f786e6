using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The hidden command that runs many watchers or waiters of a lock in one process, so that its memory can be limited.</summary>
internal static class ReadersCommand
{
    public const string Name = "readers";

    public static Command Create()
    {
        var kind = new Argument<string>("KIND").AcceptOnlyFromAmong("watch", "lock");
        var count = new Argument<int>("COUNT");
        var contacts = new Argument<string[]>("CONTACTS");
        var command = new Command(Name) { kind, count, contacts };
        command.Hidden = true;
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var connection = ClusterConnection.Start(parsed.GetRequiredValue(contacts), TimeSpan.FromSeconds(30));
            var run = parsed.GetValue(kind) == "watch" ? (Func<KeyValueClient, int, CancellationToken, Task>)WatchAsync : LockAsync;
            await run(connection.KeyValue, parsed.GetValue(count), cancellation);
        });
        return command;
    }

    /// <summary>Each watcher keeps its events, up to the one whose value is empty.</summary>
    private static async Task WatchAsync(KeyValueClient store, int count, CancellationToken cancellation)
    {
        var from = (await store.SetAsync("start", "", cancellationToken: cancellation)).Revision + 1;
        var watchers = Enumerable.Range(0, count).Select(
            _ => store.WatchAsync("large", from, cancellation).TakeWhile(change => change.Entry.Value.Length > 0).ToListAsync().AsTask());
        var watching = Task.WhenAll(watchers);

        // The queries of one client reach the server in their order.
        await store.GetAsync("start", cancellationToken: cancellation);
        Console.WriteLine("watching");
        var received = await watching;
        Console.WriteLine($"received {received.SelectMany(events => events).Sum(change => (long)change.Entry.Value.Length)} bytes");
    }

    /// <summary>All waiters queue up for a held lock, and then each holds it once.</summary>
    private static async Task LockAsync(KeyValueClient store, int count, CancellationToken cancellation)
    {
        var timeToLive = TimeSpan.FromMinutes(10);
        var holders = 0;
        var first = await store.LockAsync("lock", timeToLive, cancellationToken: cancellation);
        var waiters = Task.WhenAll(Enumerable.Range(0, count).Select(_ => HoldAsync()));
        await Eventually.IsTrueAsync("all waiters to queue up", async () => await store.ListAsync("lock/").CountAsync() == count + 1);
        await first.DisposeAsync();
        await waiters;
        using var process = Process.GetCurrentProcess();
        Console.WriteLine($"peak {process.PeakWorkingSet64}");

        async Task HoldAsync()
        {
            await using var held = await store.LockAsync("lock", timeToLive, cancellationToken: cancellation);
            Assert.Equal(1, Interlocked.Increment(ref holders));
            await Task.Yield();
            Interlocked.Decrement(ref holders);
        }
    }
}
