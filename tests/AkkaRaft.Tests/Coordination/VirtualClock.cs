using Akka.Actor;

namespace AkkaRaft.Tests.Coordination;

/// <summary>A lease's clock in virtual time, which can be paused as if the lease's process were.</summary>
internal sealed class VirtualClock(IScheduler scheduler) : TimeProvider
{
    private readonly Lock _lock = new();
    private List<Action>? _late;
    private TimeSpan _suspended;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => (scheduler.MonotonicClock + _suspended).Ticks;

    /// <summary>Suspends the machine: its timers stand still meanwhile.</summary>
    public void Suspend(TimeSpan time) => _suspended += time;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Holds timers that are due from now on.</summary>
    public void Pause()
    {
        lock (_lock)
        {
            _late = [];
        }
    }

    /// <summary>Fires the timers that were due meanwhile.</summary>
    public void Resume()
    {
        List<Action>? late;
        lock (_lock)
        {
            (late, _late) = (_late, null);
        }

        late?.ForEach(fire => fire());
    }

    private void Fire(Action callback)
    {
        lock (_lock)
        {
            if (_late is not null)
            {
                _late.Add(callback);
                return;
            }
        }

        callback();
    }

    private sealed class Timer(VirtualClock clock, Action callback) : ITimer
    {
        private ICancelable? _due;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Assert.Equal(Timeout.InfiniteTimeSpan, period);
            _due?.Cancel();
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                _due = new Cancelable(clock.Scheduler.Advanced);
                clock.Scheduler.Advanced.ScheduleOnce(dueTime, () => clock.Fire(callback), _due);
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

    private IScheduler Scheduler => scheduler;
}
