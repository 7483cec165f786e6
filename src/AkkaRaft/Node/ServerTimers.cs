using Akka.Actor;

namespace AkkaRaft.Node;

internal sealed class ServerTimers(IScheduler scheduler, IActorRef self, PauseWatch pauses)
{
    private readonly Dictionary<RaftTimer, (TimerTick Tick, ICancelable Scheduled, TimeSpan Due)> _set = [];
    private long _generation;

    public void Set(RaftTimer timer, TimeSpan after)
    {
        Cancel(timer);
        var tick = new TimerTick(timer, ++_generation);
        var due = scheduler.HighResMonotonicClock + after;
        _set[timer] = (tick, scheduler.ScheduleTellOnceCancelable(after, self, tick, self), due);
    }

    /// <summary>Returns false if the timer was reset while this tick was in the mailbox.</summary>
    public bool TakesCurrent(TimerTick tick, Term term)
    {
        if (!_set.TryGetValue(tick.Timer, out var setting) || setting.Tick != tick)
        {
            return false;
        }

        if (tick.Timer == RaftTimer.Heartbeat)
        {
            var now = scheduler.HighResMonotonicClock;
            pauses.Note(now - setting.Due, term, now);
        }

        return true;
    }

    public void OnRoleChanged() => pauses.Begin();

    public void CancelAll()
    {
        foreach (var timer in _set.Keys)
        {
            Cancel(timer);
        }
    }

    private void Cancel(RaftTimer timer)
    {
        if (_set.TryGetValue(timer, out var setting))
        {
            setting.Scheduled.Cancel();
        }
    }
}

/// <summary>Warns when garbage collection or CPU starvation delays heartbeats, which otherwise looks like a network fault.</summary>
internal sealed class PauseWatch(RaftServerLogger log, TimeSpan limit)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private TimeSpan? _warnedAt;
    private TimeSpan _collected;
    private int _pauses;
    private TimeSpan _longest;
    private TimeSpan _collectedInLongest;

    public void Begin() => _collected = GC.GetTotalPauseDuration();

    public void Note(TimeSpan lateness, Term term, TimeSpan now)
    {
        var collected = GC.GetTotalPauseDuration();
        if (lateness > limit)
        {
            _pauses++;
            if (lateness > _longest)
            {
                (_longest, _collectedInLongest) = (lateness, collected - _collected);
            }
        }

        _collected = collected;
        if (_pauses > 0 && !(now - _warnedAt < Interval))
        {
            log.HeartbeatsLate(term, _pauses, _longest, _collectedInLongest);
            (_warnedAt, _pauses, _longest) = (now, 0, TimeSpan.Zero);
        }
    }
}
