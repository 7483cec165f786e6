using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// The entries that a leader appends for the replicated state: it registers its event handlers, fires timers, expires sessions and events,
/// and advances the state machine's clock. It appends each of them when it is due, and at no other time.
/// </summary>
/// <remarks>
/// A second <see cref="FireTimer"/> or registration changes nothing. A second <see cref="TimeEntry"/> would, so each one covers its own
/// span of this leader's term.
/// </remarks>
internal sealed class DueEntries(ServerState state, IOwnEntries log)
{
    private readonly SessionClock _sessions = new(state.Now);
    private readonly EventExpiry _events = new(state, log);
    private int _registeredHandlers;

    // Until these entries are applied, the state does not show their effect, and would ask for the same entries again.
    private LogIndex _lastTimerEntry;
    private LogIndex _lastSessionEntry;

    /// <summary>The end of the log before the last round of timers.</summary>
    private LogIndex _beforeTimerRound;

    /// <summary>The most timers that the last round could have.</summary>
    private int _timerLimit = StateSummary.MaxDueTimers;

    private LogIndex _lastClockEntry;

    /// <summary>How far the state machine's clock has been advanced; null while it has no deadline.</summary>
    private TimeSpan? _clockCountedUpTo;

    private StateMachineView Machine => state.Machine;

    /// <summary>
    /// Notes that sessions are in use, and registers the event handlers. Call this before the proposals of clients enter the log.
    /// </summary>
    public void BeforeProposals()
    {
        _sessions.NoteUse(state.Now);
        RegisterHandlers();
    }

    /// <summary>Appends the entries that are due. Call this after each input.</summary>
    public void AppendDue()
    {
        if (state.Stop.Phase >= StopPhase.HandingOver || state.Health.HasHalted)
        {
            _clockCountedUpTo = null;
            return;
        }

        AdvanceClock();
        if (Machine.IsCurrent)
        {
            RegisterHandlers();
            FireTimers();
            ExpireSessions();
            _events.AppendDue();
        }
    }

    /// <summary>Appends an entry for each event handler that this leader has not registered yet.</summary>
    /// <remarks>
    /// Handlers must be registered before this leader's first command or timer, or they would miss its events. The leader may not know yet
    /// whether they are registered, but one more entry is cheaper than a command that waits.
    /// </remarks>
    private void RegisterHandlers()
    {
        var names = Machine.Profile.EventHandlers;
        while (_registeredHandlers < names.Count && log.TryAppend(new HandlerChange(names[_registeredHandlers], HandlerAction.Register)))
        {
            _registeredHandlers++;
        }
    }

    private void FireTimers()
    {
        var mustWait = Machine.Summary.IsHeld || Machine.OverloadedHandler is not null;
        if (Machine.Summary.FirstDue is not { } due || Machine.UpTo < _lastTimerEntry || mustWait)
        {
            return;
        }

        // A failure wastes the remaining entries of its round. So the next round has one timer, and each later one twice as many.
        var hasFailed = Machine.Summary.LastFailedTimer > _beforeTimerRound;
        var limit = hasFailed ? 1 : Math.Min(2 * _timerLimit, StateSummary.MaxDueTimers);

        // The state counts only the timers that were due at its own time. These entries bring that time up to date for the next round.
        var count = Math.Clamp(Machine.Summary.DueTimers, 1, limit);
        var end = state.Log.LastIndex;
        if (state.DeadlineTimer.HasElapsedElseSet(due - Machine.EntryTime) && log.TryAppend(FireTimer.Instance, count))
        {
            _beforeTimerRound = end;
            _lastTimerEntry = state.Log.LastIndex;
            _timerLimit = limit;
        }
    }

    private void ExpireSessions()
    {
        if (Machine.UpTo < _lastSessionEntry || _sessions.DueAt(Machine.Summary.SessionDeadlines) is not { } due)
        {
            return;
        }

        if (state.DeadlineTimer.IsDueElseSet(due) && log.TryAppend(_sessions.EntryAt(state.Now)))
        {
            _sessions.CountUpTo(state.Now);
            _lastSessionEntry = state.Log.LastIndex;
        }
    }

    /// <summary>Appends an entry that advances the state machine's clock, if one is due.</summary>
    /// <remarks>
    /// The leader does not wait for a slow state machine. One large step after many waiting commands would end the leases that they renew.
    /// </remarks>
    private void AdvanceClock()
    {
        if (!Machine.Summary.NeedsTime)
        {
            _clockCountedUpTo = null;
            return;
        }

        var from = _clockCountedUpTo ??= state.Now;
        if (state.Commits.CommitIndex < _lastClockEntry || !state.DeadlineTimer.IsDueElseSet(from + Machine.Profile.TimeEntryInterval))
        {
            return;
        }

        if (log.TryAppend(new TimeEntry(TimedPart.StateMachine, state.Now - from)))
        {
            _clockCountedUpTo = state.Now;
            _lastClockEntry = state.Log.LastIndex;
        }
    }
}
