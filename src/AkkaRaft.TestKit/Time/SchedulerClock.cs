using Akka.Actor;

namespace AkkaRaft.TestKit.Time;

/// <summary>A scheduler's time and timers, for code that takes a <see cref="TimeProvider"/>.</summary>
internal class SchedulerClock(IScheduler scheduler) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => scheduler.MonotonicClock.Ticks;

    public override DateTimeOffset GetUtcNow() => scheduler.Now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(scheduler.Advanced, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Fires once for each <see cref="Change"/>. Leases, delays and deadlines need no period.</summary>
    private sealed class Timer(IActionScheduler scheduler, Action callback) : ITimer
    {
        private ICancelable? _due;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(period, Timeout.InfiniteTimeSpan);
            _due?.Cancel();
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                _due = scheduler.ScheduleOnceCancelable(dueTime, callback);
            }

            return true;
        }

        public void Dispose() => _due?.Cancel();

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
