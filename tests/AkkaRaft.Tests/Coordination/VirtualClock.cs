using Akka.Actor;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.Tests.Coordination;

/// <summary>A lease's clock in virtual time, which can be paused as if the lease's process were.</summary>
internal sealed class VirtualClock(IScheduler scheduler) : SchedulerClock(scheduler)
{
    private readonly Lock _lock = new();
    private List<Action>? _late;
    private TimeSpan _suspended;

    public override long GetTimestamp() => base.GetTimestamp() + _suspended.Ticks;

    /// <summary>Suspends the machine: its timers stand still meanwhile.</summary>
    public void Suspend(TimeSpan time) => _suspended += time;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(_ => Fire(() => callback(state)), null, dueTime, period);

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
}
