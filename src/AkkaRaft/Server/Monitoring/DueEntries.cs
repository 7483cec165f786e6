using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Sessions;
using AkkaRaft.Messages;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Requests;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Monitoring;

/// <summary>On the leader, proposes an entry when a timer or the expiry of a session is due, and at no other time.</summary>
internal sealed class DueEntries(ServerContext server, StateReports reports, ClientRequestHandler requests)
{
    private readonly OwnEntries _timers = new(server, requests.Pending, reports);
    private readonly OwnEntries _sessionTime = new(server, requests.Pending, reports);
    private SessionClock? _sessions;
    private TimeSpan? _alarmAt;

    /// <summary>The driver's tick finds anything that is further away. That also follows a clock that is set forward.</summary>
    private TimeSpan Horizon => 2 * (server.Protocol.Options.Sleeps ? StateReports.RestingInterval : StateReports.Interval);

    public void OnRoleChanged() => _sessions = server.Role == RaftRole.Leader ? new SessionClock(server.Now) : null;

    public IReadOnlyList<RaftInput> OnAlarm()
    {
        _alarmAt = null;
        return Check();
    }

    /// <summary>Call this whenever entries were applied, and on each tick.</summary>
    public IReadOnlyList<RaftInput> Check()
    {
        if (_sessions is not { } sessions || !reports.IsCurrent || reports.Failure is not null || requests.IsClosed)
        {
            return [];
        }

        var timers = FireTimers();
        var expiry = ExpireSessions(sessions);
        return timers is null && expiry is null ? [] : [.. new[] { timers, expiry }.OfType<RaftInput>()];
    }

    private Propose? FireTimers()
    {
        var context = reports.Applied.Context;
        if (context.FirstDue is not { } due || _timers.ArePending || requests.EventHandlers.Overloaded is not null)
        {
            return null;
        }

        var time = server.EntryTime;
        if (due > time)
        {
            WakeIn(due - time);
            return null;
        }

        // The state counts only the timers that were due at its own time. This entry brings that time up to date for the next round.
        return _timers.Propose(FireTimer.Instance, Math.Max(1, context.DueTimers), time);
    }

    private Propose? ExpireSessions(SessionClock sessions)
    {
        if (requests.LastProposalAt > server.RoleSince)
        {
            sessions.NoteUse(requests.LastProposalAt);
        }

        if (_sessionTime.ArePending || sessions.DueAt(reports.Applied.SessionDeadlines) is not { } due)
        {
            return null;
        }

        var now = server.Now;
        if (due > now)
        {
            WakeIn(due - now);
            return null;
        }

        return _sessionTime.Propose(sessions.Advance(now));
    }

    private void WakeIn(TimeSpan delay)
    {
        if (delay > Horizon)
        {
            return;
        }

        // Setting the alarm after each batch would cost more than waking up once too often.
        var at = server.Now + delay;
        if (_alarmAt is not { } earlier || at < earlier - TimeSpan.FromMilliseconds(1))
        {
            _alarmAt = at;
            server.StartTimer(nameof(Alarm), new Alarm(), delay);
        }
    }
}

internal sealed record Alarm : IMonitorMessage;
