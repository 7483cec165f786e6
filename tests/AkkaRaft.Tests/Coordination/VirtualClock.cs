using Akka.Actor;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.Tests.Coordination;

/// <summary>A lease's clock in virtual time. Pausing it simulates a pause of the lease's process.</summary>
internal sealed class VirtualClock(IScheduler scheduler) : SchedulerClock(scheduler)
{
    private readonly Lock _lock = new();
    private List<Action>? _late;
    private TimeSpan _suspended;

    public override long GetTimestamp() => base.GetTimestamp() + _suspended.Ticks;

    /// <summary>Simulates a suspend of the machine, during which its timers do not advance.</summary>
    public void Suspend(TimeSpan time) => _suspended += time;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(_ => Fire(() => callback(state)), null, dueTime, period);

    /// <summary>Holds back timers that become due from now on.</summary>
    public void Pause()
    {
        lock (_lock)
        {
            _late = [];
        }
    }

    /// <summary>Fires the timers that became due during the pause.</summary>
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
