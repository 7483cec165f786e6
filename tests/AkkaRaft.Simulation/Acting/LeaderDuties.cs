using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Sessions;

namespace AkkaRaft.Simulation;

/// <summary>
/// What a leader does by itself during one term: it fires timers, expires sessions and runs the event handler. It mirrors
/// <c>DueEntries</c> and <c>EventHandlerRunner</c>.
/// </summary>
internal sealed class LeaderDuties(World world, SimulatedServer server, RaftServer core, SimulationRandom random)
{
    private const int MaxTimersAtOnce = 512;
    private const int PageBytes = 1000;

    private readonly SessionClock _sessions = new(server.LocalTime);
    private readonly Term _term = core.CurrentTerm;
    private readonly long _inheritedUpTo = core.LastLogIndex.Value;
    private long _timersPendingUpTo;
    private long _timePendingUpTo;
    private long _advancePendingUpTo;
    private long _handled;
    private bool _isRegistered;

    /// <summary>Each proposal may end the term or the process.</summary>
    private bool IsLeading => server.Core == core && core.Role == RaftRole.Leader && core.CurrentTerm == _term;

    private ActingState State => server.StateMachine.Acts!;

    private long Applied => server.StateMachine.LastIndex;

    /// <summary>Call this before the proposals of clients enter the log.</summary>
    public void BeforeProposals()
    {
        _sessions.NoteUse(server.LocalTime);
        Register();
    }

    /// <summary>Call this whenever entries were applied, and on each tick.</summary>
    public void ProposeDue()
    {
        Register();
        if (IsLeading && Applied >= Math.Max(_inheritedUpTo, _timersPendingUpTo) && !server.IsBacklogFull)
        {
            FireTimers();
        }

        if (IsLeading && Applied >= Math.Max(_inheritedUpTo, _timePendingUpTo))
        {
            ExpireSessions();
        }
    }

    public void RunHandler()
    {
        if (!IsLeading || State.Events.PositionOf(ActingState.Handler) is not { } committed)
        {
            return;
        }

        var page = State.Events.After(Math.Max(committed, _handled), PageBytes) ?? [];
        world.Acting!.NoteShown(server, page);
        foreach (var stored in page.TakeWhile(_ => !world.Acting.HandlerFails(random)))
        {
            server.History.Invariants.Events.OnHandled(server, stored);
            _handled = stored.Position;
        }

        var commitsAhead = (world.CoreFaults & RaftFault.HandlerCommitsAhead) != 0 && page.Count > 0;
        var position = commitsAhead ? page[^1].Position : _handled;
        if (position > committed && Applied >= _advancePendingUpTo && random.Chance(0.5))
        {
            server.ProposeOwn(new HandlerChange(ActingState.Handler, HandlerAction.Advance, position));
            _advancePendingUpTo = core.LastLogIndex.Value;
        }
    }

    private void Register()
    {
        if (!_isRegistered && IsLeading)
        {
            var before = core.LastLogIndex;
            server.ProposeOwn(new HandlerChange(ActingState.Handler, HandlerAction.Register));
            _isRegistered = core.LastLogIndex > before;
        }
    }

    private void FireTimers()
    {
        var time = server.EntryTime;
        if (State.Timers.First?.Due <= time)
        {
            server.ProposeOwn(FireTimer.Instance, Math.Max(1, State.Timers.CountDue(State.Now, MaxTimersAtOnce)), time);
            _timersPendingUpTo = core.LastLogIndex.Value;
        }
    }

    private void ExpireSessions()
    {
        if (_sessions.DueAt(server.StateMachine.SessionDeadlines) <= server.LocalTime)
        {
            server.ProposeOwn(_sessions.Advance(server.LocalTime));
            _timePendingUpTo = core.LastLogIndex.Value;
        }
    }
}
