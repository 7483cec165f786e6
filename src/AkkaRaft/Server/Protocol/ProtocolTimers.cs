using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server.Protocol;

/// <summary>Schedules the protocol's timers as messages to the server.</summary>
internal sealed class ProtocolTimers(ServerContext server, RaftOptions options)
{
    private readonly Dictionary<RaftTimer, RunningTimer> _running = [];
    private readonly PauseMonitor _pauses = new(server, options);

    public void Set(RaftTimer timer, TimeSpan after)
    {
        if (_running.TryGetValue(timer, out var former))
        {
            former.Scheduled.Cancel();
        }

        var tick = TickOf(timer, due: server.Now + after);
        var scheduled = server.Scheduler.ScheduleTellOnceCancelable(after, server.Self, tick, server.Self);
        _running[timer] = new RunningTimer(tick, scheduled);
    }

    /// <summary>Returns false if the timer was set again while this tick was in the mailbox.</summary>
    public bool Accept(TimerTick tick)
    {
        var isCurrent = _running.TryGetValue(tick.Timer, out var running) && ReferenceEquals(running.Tick, tick);
        if (isCurrent && tick is HeartbeatDue)
        {
            _pauses.OnHeartbeat(delay: server.Now - tick.Due);
        }

        return isCurrent;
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
        RaftTimer.Alarm => new AlarmDue(due),
        _ => throw new InvariantViolationException($"There is no timer {timer}."),
    };

    private readonly record struct RunningTimer(TimerTick Tick, ICancelable Scheduled);
}
