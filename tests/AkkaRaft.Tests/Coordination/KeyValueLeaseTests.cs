using AkkaRaft.KeyValue;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Leases and locks of the key-value store, and their <see cref="KeyValueLease.Lost"/>.</summary>
public sealed class KeyValueLeaseTests : LeaseTestKit
{
    [Fact]
    public async Task After_a_suspension_of_the_machine_a_lease_that_may_have_expired_is_lost_within_a_second()
    {
        var clock = new VirtualClock(Sys.Scheduler);
        var store = new KeyValueClient(CreateClient()) { Clock = clock };
        var lease = await Finish(store.LeaseAsync(TimeSpan.FromMinutes(1)));
        await Advance(TimeSpan.FromMinutes(3));
        Assert.False(lease.Lost.IsCancellationRequested);

        clock.Suspend(TimeSpan.FromMinutes(1));
        await Advance(TimeSpan.FromSeconds(1));

        Assert.True(lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Without_a_quorum_a_lease_is_lost_a_tenth_of_its_time_early()
    {
        var store = new KeyValueClient(CreateClient());
        var lease = await Finish(store.LeaseAsync(TimeToLive));
        await Advance(TimeToLive);
        var from = Elapsed;
        await Crash(Servers[0]);
        await Crash(Servers[1]);

        await Await(() => lease.Lost.IsCancellationRequested, "the lease to be lost");

        Assert.InRange(Elapsed - from, LocalTimeToLive / 2, LocalTimeToLive);
    }

    [Fact]
    public async Task A_lease_of_a_year_is_held_until_it_is_released()
    {
        var store = new KeyValueClient(CreateClient());

        var lease = await Finish(store.LeaseAsync(TimeSpan.FromDays(365)));
        await Advance(TimeSpan.FromSeconds(10));

        Assert.False(lease.Lost.IsCancellationRequested);
        Assert.Equal(TimeSpan.FromDays(365), (await Finish(store.GetLeaseAsync(lease.Id))).TimeToLive);
        await Finish(Release(lease));
        await Assert.ThrowsAsync<LeaseLostException>(() => Finish(store.GetLeaseAsync(lease.Id)));
    }

    [Fact]
    public async Task A_lock_is_released_although_a_callback_for_its_loss_throws()
    {
        var store = new KeyValueClient(CreateClient());
        var held = await Finish(store.LockAsync("job", TimeSpan.FromMinutes(10)));
        held.Lost.Register(() => throw new InvalidOperationException("a fault of the user's"));

        await Finish(Release(held));

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.Null(await Finish(store.HolderAsync("job")));
    }

    [Fact]
    public async Task A_lock_is_released_although_a_callback_for_its_loss_blocks()
    {
        var store = new KeyValueClient(CreateClient());
        var held = await Finish(store.LockAsync("job", TimeSpan.FromMinutes(10)));
        using var end = new ManualResetEventSlim();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var hasEnded = false;
        held.Lost.Register(() =>
        {
            begun.SetResult();
            end.Wait(TimeSpan.FromMinutes(1));
            Volatile.Write(ref hasEnded, true);
        });

        await Finish(Release(held));
        await begun.Task.WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Null(await Finish(store.HolderAsync("job")));
        Assert.False(Volatile.Read(ref hasEnded));
        end.Set();
    }

    private static async Task<bool> Release(IAsyncDisposable lease)
    {
        await lease.DisposeAsync();
        return true;
    }
}
