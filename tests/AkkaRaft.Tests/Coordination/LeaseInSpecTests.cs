using Akka.Actor;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.Core.Messages;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Testing;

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

    [Fact]
    public async Task A_waiter_learns_of_its_lost_lease_at_the_deadline()
    {
        var store = new KeyValueClient(CreateClient());
        await Await(store.LockAsync("job", TimeToLive));
        var from = Elapsed;
        var waiter = store.LockAsync("job", TimeToLive);
        await Advance(TimeSpan.FromSeconds(1));

        Network.Drop<RaftMessage>();

        await Assert.ThrowsAsync<LeaseLostException>(() => Await(waiter));
        Assert.Equal(LocalTimeToLive, Elapsed - from);
    }

    [Fact]
    public async Task Disposing_of_a_lock_ends_without_a_leader_and_without_virtual_time()
    {
        var held = await Await(new KeyValueClient(CreateClient()).LockAsync("job", TimeSpan.FromSeconds(1)));
        await Crash(await AwaitLeader());

        await held.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        Assert.True(held.Lost.IsCancellationRequested);
    }

    [FactUnlessWineLacks(Wine.Pbkdf2)]
    public async Task A_login_takes_no_virtual_time()
    {
        var password = await Passwords.HashAsync("secret", default);
        var store = new KeyValueClient(CreateClient());
        await Await(store.ProposeAsync(new AddUser { Name = "root", Password = password }, default));
        await Await(store.ProposeAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, default));
        await Await(store.ProposeAsync(new EnableAuth { Secret = Passwords.NewToken() }, default));
        var from = Elapsed;

        await Await(store.WithUser("root", "secret").SetAsync("key", "value"));

        Assert.Equal(from, Elapsed);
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
