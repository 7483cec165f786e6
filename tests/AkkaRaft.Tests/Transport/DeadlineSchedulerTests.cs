using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>The guarantees of Akka's own scheduler, on a thread that sleeps until a timer is due.</summary>
[Trait("Lane", "ci")]
public sealed class DeadlineSchedulerTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(30);

    private readonly DeadlineScheduler _scheduler = new(Config.Empty, NoLogger.Instance);
    private readonly BlockingCollection<string> _ran = [];

    private IActionScheduler Timers => _scheduler;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public void Timers_fire_in_deadline_order_and_never_early()
    {
        var begun = _scheduler.HighResMonotonicClock;
        Timers.ScheduleOnce(3 * Soon, () => _ran.Add("last"));
        Timers.ScheduleOnce(Soon, () => _ran.Add("first"));
        Timers.ScheduleOnce(Soon * 2, () => _ran.Add("second"));

        Assert.Equal(["first", "second", "last"], [Next(), Next(), Next()]);
        Assert.True(_scheduler.HighResMonotonicClock - begun >= 3 * Soon);
    }

    [Fact]
    public void A_new_timer_wakes_the_thread_that_sleeps_until_a_later_one()
    {
        Timers.ScheduleOnce(TimeSpan.FromHours(1), () => _ran.Add("in an hour"));
        Timers.ScheduleOnce(Soon, () => _ran.Add("soon"));

        Assert.Equal("soon", Next());
    }

    [Fact]
    public void A_cancelled_timer_does_not_run_and_a_repeating_one_runs_until_it_is_cancelled()
    {
        using var never = new Cancelable(Timers);
        using var repeated = new Cancelable(Timers);
        Timers.ScheduleOnce(Soon, () => _ran.Add("cancelled"), never);
        never.Cancel();
        Timers.ScheduleRepeatedly(TimeSpan.Zero, Soon, () => _ran.Add("again"), repeated);
        Assert.Equal(["again", "again", "again"], [Next(), Next(), Next()]);

        repeated.Cancel();
        Timers.ScheduleOnce(5 * Soon, () => _ran.Add("end"));

        Assert.DoesNotContain("cancelled", RestUpTo("end"));

        // The repeating timer would be due again before this one.
        Timers.ScheduleOnce(2 * Soon, () => _ran.Add("later"));
        Assert.Equal("later", Next());
    }

    /// <summary>Regression: each interval began at the end of a run, so a timer of 10 ms fired 5% less often than Akka's.</summary>
    [Fact]
    public void A_repeating_timer_keeps_its_rate_when_a_run_is_late()
    {
        var interval = TimeSpan.FromSeconds(2);
        var begun = _scheduler.HighResMonotonicClock;
        Timers.ScheduleOnce(TimeSpan.Zero, () => SpinWait.SpinUntil(() => _scheduler.HighResMonotonicClock - begun >= interval / 2));
        Timers.ScheduleRepeatedly(TimeSpan.Zero, interval, () => _ran.Add("repeated"));
        Timers.ScheduleOnce(interval * 1.25, () => _ran.Add("later"));

        Assert.Equal(["repeated", "repeated", "later"], [Next(), Next(), Next()]);
    }

    [Fact]
    public void A_timer_that_fails_affects_no_other_and_does_not_run_again()
    {
        Timers.ScheduleRepeatedly(TimeSpan.Zero, Soon, () =>
        {
            _ran.Add("failing");
            throw new InvalidOperationException("on purpose");
        });
        Timers.ScheduleOnce(4 * Soon, () => _ran.Add("end"));

        Assert.Equal(["failing", "end"], [Next(), Next()]);
    }

    [Fact]
    public void Pending_timers_run_when_the_system_terminates_and_new_ones_are_refused()
    {
        Timers.ScheduleOnce(TimeSpan.FromHours(1), () => _ran.Add("left"));

        _scheduler.Dispose();

        Assert.Equal("left", Next());
        Assert.Throws<SchedulerException>(() => Timers.ScheduleOnce(Soon, () => { }));
    }

    [Fact]
    public async Task A_system_with_the_event_loop_has_it_and_ends_with_it()
    {
        using var system = ActorSystem.Create("timers", Config.Empty.WithEventLoop());
        var inbox = Inbox.Create(system);

        system.Scheduler.ScheduleTellOnce(Soon, inbox.Receiver, "due", ActorRefs.NoSender);

        Assert.IsType<DeadlineScheduler>(system.Scheduler);
        Assert.Equal("due", await inbox.ReceiveAsync(Timeout));
        await system.Terminate().WaitAsync(Timeout);
    }

    [Fact]
    public void Cancelled_timers_are_released_before_they_are_due()
    {
        Timers.ScheduleOnce(TimeSpan.FromHours(1), () => _ran.Add("live"));
        var messages = Enumerable.Range(0, 10_000).Select(_ => ScheduleAndCancel()).ToList();

        GC.Collect();

        Assert.InRange(messages.Count(message => message.IsAlive), 0, 100);
        _scheduler.Dispose();
        Assert.Equal("live", Next());
    }

    private WeakReference ScheduleAndCancel()
    {
        var message = new object();
        _scheduler.ScheduleTellOnceCancelable(TimeSpan.FromHours(2), ActorRefs.Nobody, message, ActorRefs.NoSender).Cancel();
        return new WeakReference(message);
    }

    private string Next() => _ran.TryTake(out var ran, Timeout) ? ran : throw new TimeoutException("No timer came.");

    private List<string> RestUpTo(string last)
    {
        List<string> all = [Next()];
        while (all[^1] != last)
        {
            all.Add(Next());
        }

        return all;
    }
}
