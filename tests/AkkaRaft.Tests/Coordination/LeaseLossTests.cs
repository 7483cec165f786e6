using Akka.Coordination;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Leases that cannot be renewed.</summary>
public sealed class LeaseLossTests : LeaseTestKit
{
    [Fact]
    public async Task Without_a_quorum_the_lease_is_lost_at_the_local_deadline_and_not_before()
    {
        var lease = LeaseOf("a");
        Assert.True(await Acquire(lease));
        await Advance(TimeToLive);
        var from = Elapsed;
        await Crash(Servers[0]);
        await Crash(Servers[1]);

        await Await(() => !lease.CheckLease(), "the lease to be lost");

        // The last successful renewal was sent at most one interval before the crash.
        Assert.InRange(Elapsed - from, LocalTimeToLive - Interval - TimeSpan.FromSeconds(1), LocalTimeToLive);
        Assert.Equal(["a lost"], Happened.All);
    }

    [Fact]
    public async Task A_lease_survives_a_loss_of_quorum_that_ends_before_the_deadline()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));
        await Crash(Servers[0]);
        await Crash(Servers[1]);
        await Advance(LocalTimeToLive - Interval - TimeSpan.FromSeconds(2));
        await Restart(Servers[0]);
        await Restart(Servers[1]);

        await Advance(TimeToLive * 3);

        Assert.True(a.CheckLease());
        Assert.False(await Acquire(b));
        Assert.Empty(Happened.All);
    }

    [Fact]
    public async Task A_holder_that_is_cut_off_loses_the_lease_before_another_acquires_it()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));
        await Advance(TimeToLive);

        Sys.Stop(a.Client.RaftClient.Actor);
        await AcquireAtLast(b);

        Assert.Equal(["a lost", "b acquired"], Happened.All);
        Assert.Equal((false, true), (a.CheckLease(), b.CheckLease()));
    }

    [Fact]
    public async Task A_process_that_was_paused_beyond_the_deadline_knows_at_once_that_it_may_not_hold_the_lease()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));
        await Advance(TimeToLive);

        Pause(a);
        await AcquireAtLast(b);
        var commands = Applied(await AwaitLeader()).Count;

        // Its timers have not fired yet.
        Assert.False(a.CheckLease());
        Assert.True(a.FencingToken < b.FencingToken);
        Assert.Equal(["b acquired", "a lost"], Happened.All);
        Resume(a);
        Assert.Equal(["b acquired", "a lost"], Happened.All);
        Assert.Equal(commands, Applied(await AwaitLeader()).Count);
    }

    [Fact]
    public async Task A_process_that_was_paused_calls_the_callback_before_it_sends_anything()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));
        await Advance(TimeToLive);

        Pause(a);
        await AcquireAtLast(b);
        Resume(a);

        Assert.Equal(["b acquired", "a lost"], Happened.All);
        Assert.False(await Acquire(a));
    }

    [Fact]
    public async Task A_briefly_paused_process_remains_the_holder()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));
        await Advance(TimeToLive);

        Pause(a);
        await Advance(LocalTimeToLive - Interval - TimeSpan.FromSeconds(1));
        Resume(a);
        await Advance(TimeToLive);

        Assert.True(a.CheckLease());
        Assert.False(await Acquire(b));
        Assert.Empty(Happened.All);
    }

    [Fact]
    public async Task An_acquire_without_a_quorum_fails_in_time_says_why_and_leaves_nothing()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        await AwaitLeader();
        await Crash(Servers[0]);
        await Crash(Servers[1]);
        var from = Elapsed;

        var failure = await Assert.ThrowsAsync<LeaseTimeoutException>(() => Finish(a.Acquire()));

        Assert.InRange(Elapsed - from, TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(6));
        Assert.Contains("akka-lease/job", failure.Message);
        var cause = Assert.IsAssignableFrom<RaftRequestException>(failure.InnerException);
        Assert.Contains(cause.Message, failure.Message);
        Assert.False(a.CheckLease());
        await Restart(Servers[0]);
        await Restart(Servers[1]);
        await AcquireAtLast(b);
    }

    [Fact]
    public async Task A_release_without_a_quorum_fails_in_time_and_is_done_once_there_is_one()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));
        await Crash(Servers[0]);
        await Crash(Servers[1]);

        await Assert.ThrowsAsync<LeaseTimeoutException>(() => Finish(a.Release()));

        Assert.False(a.CheckLease());
        await Restart(Servers[0]);
        await Restart(Servers[1]);
        Assert.True(await Finish(a.Release()));
        Assert.True(await Acquire(b));
        Assert.Empty(Happened.All);
    }

    [Fact]
    public async Task An_operation_that_times_out_before_its_turn_does_not_block_later_ones()
    {
        var a = LeaseOf("a");
        await Crash(Servers[0]);
        await Crash(Servers[1]);
        Pause(a);
        var first = a.Acquire();
        var second = a.Acquire();
        await Advance(TimeToLive);

        // Both deadlines pass within one step, so the second operation cannot get its turn in between.
        Sys.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () => Resume(a));
        await Assert.ThrowsAsync<LeaseTimeoutException>(() => Finish(first));
        await Assert.ThrowsAsync<LeaseTimeoutException>(() => Finish(second));

        await Restart(Servers[0]);
        await Restart(Servers[1]);
        Assert.True(await Acquire(a));
    }

    [Fact]
    public async Task Releasing_a_lost_lease_leaves_its_holder_the_remaining_time_to_stop()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));
        await Crash(Servers[0]);
        await Crash(Servers[1]);
        await Await(() => !a.CheckLease(), "the lease to be lost");
        await Restart(Servers[0]);
        await Restart(Servers[1]);

        Assert.True(await Finish(a.Release()));

        Assert.False(await Acquire(b));
    }

    [Fact]
    public async Task A_leader_crash_during_an_acquire_only_delays_it()
    {
        var a = LeaseOf("a");
        var leader = await AwaitLeader();
        HoldStateMachine(leader);
        var acquire = a.Acquire();
        await Advance(TimeSpan.FromMilliseconds(200));
        Assert.False(acquire.IsCompleted);

        await Crash(leader);

        Assert.True(await Finish(acquire));
        Assert.True(a.CheckLease());
    }
}
