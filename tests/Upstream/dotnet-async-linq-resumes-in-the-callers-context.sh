#!/usr/bin/env bash
# .NET: the built-in ToListAsync resumes in its caller's synchronization context, although the caller and the source both use
# ConfigureAwait(false). A caller that blocks that context's thread then deadlocks.
#
# Workaround: the loop instead of ToListAsync in QueueAsync, in src/AkkaRaft.KeyValue/KeyValueLocks.cs.
source "$(dirname "$0")/common.sh"

build <<'CSHARP'
await CountAsync("await foreach", async items =>
{
    await foreach (var _ in items.ConfigureAwait(false))
    {
    }
});
await CountAsync("ToListAsync", async items => await items.ToListAsync().ConfigureAwait(false));

static async Task CountAsync(string name, Func<IAsyncEnumerable<int>, Task> read)
{
    var arrived = new TaskCompletionSource();
    var context = new CountingContext();
    SynchronizationContext.SetSynchronizationContext(context);
    var reading = read(OneItemAfter(arrived.Task));
    SynchronizationContext.SetSynchronizationContext(null);
    arrived.SetResult();
    await reading;
    Console.WriteLine($"posts of {name}: {context.Posts}");
}

static async IAsyncEnumerable<int> OneItemAfter(Task arrived)
{
    await arrived.ConfigureAwait(false);
    yield return 1;
}

internal sealed class CountingContext : SynchronizationContext
{
    public int Posts;

    public override void Post(SendOrPostCallback callback, object? state)
    {
        Interlocked.Increment(ref Posts);
        base.Post(callback, state);
    }
}
CSHARP
run >seen
expect <<'EXPECTED'
control  posts of await foreach: 0
surprise posts of ToListAsync: 1
EXPECTED
