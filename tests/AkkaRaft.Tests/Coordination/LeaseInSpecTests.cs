using Akka.Actor;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Leases and locks as a user's spec creates them: they follow virtual time and the seed.</summary>
public sealed class LeaseInSpecTests : LeaseTestKit
{
    [Fact]
    public async Task A_lock_is_renewed_in_virtual_time()
    {
        var store = new KeyValueClient(CreateClient());
        var held = await Await(store.LockAsync("job", TimeToLive));

        await Advance(2 * TimeToLive);

        Assert.Equal(held.Key, (await Await(store.HolderAsync("job")))?.Key);
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_lease_for_Akka_is_renewed_in_virtual_time()
    {
        var section = RaftLeaseConfiguration.DefaultConfig.GetConfig(RaftLease.ConfigPath);
        var lease = new RaftLease(LeaseSettings.Create(section, "job", "a"), (ExtendedActorSystem)Sys);
        Assert.True(await Acquire(lease));

        await Advance(2 * TimeToLive);

        Assert.False(await Acquire(LeaseOf("b")));
        Assert.True(lease.CheckLease());
    }

    /// <summary>On .NET 10, <c>ToListAsync</c> continues in its caller's context. A caller that blocks would wait forever.</summary>
    [Fact]
    public async Task Reading_a_lock_does_not_need_the_context_of_its_caller()
    {
        var store = new KeyValueClient(CreateClient());
        var context = SynchronizationContext.Current;

        SynchronizationContext.SetSynchronizationContext(new BlockedContext());
        var holder = store.HolderAsync("job");
        SynchronizationContext.SetSynchronizationContext(context);

        Assert.Null(await Await(holder));
    }

    [Fact]
    public async Task Contenders_for_a_lock_and_a_lease_give_the_same_trace_in_each_run()
    {
        var first = await Contest.TraceAsync();

        Assert.Equal(first, await Contest.TraceAsync());
    }

    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback callback, object? state)
        {
            // The thread of this context never gets to the callback.
        }
    }

    private sealed class Contest : LeaseTestKit
    {
        public static async Task<string> TraceAsync()
        {
            using var contest = new Contest();
            await contest.RunAsync();
            return contest.Network.Trace.ToString();
        }

        private async Task RunAsync()
        {
            await AwaitLeader();
            await Await(Task.WhenAll(LockAndReleaseAsync(), LockAndReleaseAsync(), LockAndReleaseAsync()));

            var lease = LeaseOf("a");
            await Await(Task.WhenAll(lease.Acquire(), lease.Release(), LeaseOf("b").Acquire()));
            await Advance(Interval);
        }

        private async Task LockAndReleaseAsync()
        {
            var held = await new KeyValueClient(CreateClient()).LockAsync("job", TimeToLive);
            await held.DisposeAsync();
        }
    }
}
