using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server;

/// <summary>Schedules the protocol's timers as messages to the server.</summary>
internal sealed class ProtocolTimers(ServerContext server, ProtocolOptions options)
{
    private readonly Dictionary<RaftTimer, RunningTimer> _running = [];
    private readonly PauseMonitor _pauses = new(server, options);
    private TimeSpan _lastInputAt;

    public void Set(RaftTimer timer, TimeSpan after)
    {
        if (_running.TryGetValue(timer, out var former))
        {
            former.Scheduled.Cancel();
        }

        var now = server.Now;
        var due = timer == RaftTimer.Heartbeat && options.Sleeps ? SharedHeartbeatAfter(now, interval: after) : now + after;
        var tick = TickOf(timer, due);
        var scheduled = server.Scheduler.ScheduleTellOnceCancelable(due - now, server.Self, tick, server.Self);
        _running[timer] = new RunningTimer(tick, scheduled);
    }

    /// <summary>
    /// Returns a multiple of the interval, so that the heartbeats of all groups on a node share their envelopes. It skips one that is less
    /// than a quarter of the interval away, because the leader has just sent something.
    /// </summary>
    public static TimeSpan SharedHeartbeatAfter(TimeSpan now, TimeSpan interval) =>
        TimeSpan.FromTicks((((now + (interval / 4)).Ticks / interval.Ticks) + 1) * interval.Ticks);

    /// <summary>Returns whether a tick is current. It is not if the timer was set again while the tick was in the mailbox.</summary>
    public bool Accept(TimerTick tick)
    {
        var isCurrent = _running.TryGetValue(tick.Timer, out var running) && ReferenceEquals(running.Tick, tick);
        if (isCurrent && tick is HeartbeatDue)
        {
            _pauses.OnHeartbeat(delay: server.Now - tick.Due);
        }

        return isCurrent;
    }

    /// <summary>
    /// Returns how long the process was paused before an input. Heartbeats and timers keep a server busy unless its group sleeps, so a long
    /// gap between two inputs is a pause.
    /// </summary>
    public TimeSpan PauseBefore(RaftInput input)
    {
        var gap = input.Now - _lastInputAt;
        if (gap > TimeSpan.Zero)
        {
            _lastInputAt = input.Now;
        }

        // The part that still counts must be too short to make the journal look slow.
        var counted = options.MaxWriteStall / 3;
        return gap > counted && !server.Protocol.IsAsleep ? gap - counted : TimeSpan.Zero;
    }

    public void OnRoleChanged() => _pauses.Restart();

    public void CancelAll()
    {
        foreach (var timer in _running.Values)
        {
            timer.Scheduled.Cancel();
        }
    }

    private static TimerTick TickOf(RaftTimer timer, TimeSpan due) => timer switch
    {
        RaftTimer.Election => new ElectionTimeout(due),
        RaftTimer.Heartbeat => new HeartbeatDue(due),
        RaftTimer.CommitNotice => new CommitNoticeDue(due),
        RaftTimer.Reads => new ReadsTimeout(due),
        RaftTimer.Deadline => new DeadlineDue(due),
        _ => throw new InvariantViolationException($"There is no timer {timer}."),
    };

    private readonly record struct RunningTimer(TimerTick Tick, ICancelable Scheduled);
}
