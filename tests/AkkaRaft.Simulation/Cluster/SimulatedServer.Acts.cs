using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Timers;

namespace AkkaRaft.Simulation;

// Time, timers, events and commands that throw. All of it is off unless the world has an ActingWorkload.
internal sealed partial class SimulatedServer
{
    private const long ActsInterval = 50 * Duration.Millisecond;
    private const int PageBytes = 2000;
    private static readonly DateTime Epoch = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>The errors of the held entries that the servers have decided to leave out.</summary>
    private readonly Dictionary<LogIndex, string> _leftOut = [];

    /// <summary>What the state machine has to tell the core, after its progress.</summary>
    private readonly Queue<RaftInput> _fromStateMachine = new();

    private LeaderClock _leaderClock = new();
    private FailedCommands? _failedCommands;
    private LeaderDuties? _duties;
    private LogIndex _restoredAt;

    /// <summary>How far its wall clock is ahead.</summary>
    public long WallClockError { get; set; }

    /// <summary>Null unless the state machine has stopped at an <see cref="Act"/>.</summary>
    public HeldWork? Held { get; private set; }

    /// <summary>Whether it has asked for a restore in this run. The core answers each request, even if one restore was enough.</summary>
    public bool MayGoBack { get; private set; }

    public DateTime EntryTime => _leaderClock.Read(WallClock, LocalTime);

    public bool IsBacklogFull =>
        StateMachine.Acts!.Events.Handlers is [var handler] && handler.BacklogBytes >= _world.Acting!.MaxBacklogBytes;

    private DateTime WallClock => Epoch.AddTicks(_world.Now + WallClockError);

    public void ProposeOwn(EntryPayload payload, int count = 1, DateTime time = default)
    {
        var proposals = Enumerable.Range(0, count).Select(_ => new Proposal(new RequestId(++_nextRequest), payload, true) { Time = time });
        Step(new Propose(LocalTime, [.. proposals]));
    }

    /// <summary>Servers differ in how many events they keep for subscribers.</summary>
    private StateMachine NewStateMachine(ClusterConfiguration configuration) =>
        new(configuration) { Acts = _world.Acting is null ? null : new ActingState(_world, _random.Pick([0, 1500, 4000])) };

    private void StartActing()
    {
        if (_world.Acting is not null)
        {
            _failedCommands = new FailedCommands(_world, this, Core!);
            Schedule(EventKind.ActsTick, ActsInterval);
        }
    }

    private void StopActing()
    {
        Held = null;
        _failedCommands = null;
        _duties = null;
        MayGoBack = false;
        _leaderClock = new LeaderClock();
        _restoredAt = LogIndex.Zero;
        _leftOut.Clear();
        _fromStateMachine.Clear();
    }

    private void OnActingRoleChanged()
    {
        _duties = IsLeader ? new LeaderDuties(_world, this, Core!, _random) : null;
        _failedCommands!.OnRoleChanged();
    }

    /// <summary>Each of these steps may end the process, which removes the objects.</summary>
    private void OnActsTick()
    {
        Schedule(EventKind.ActsTick, ActsInterval);
        _failedCommands?.OnTick();
        _duties?.ProposeDue();
        if (Held is null && !StateMachineHangs)
        {
            _duties?.RunHandler();
        }

        ReportFailureIfChanged();
    }

    /// <summary>Returns false if the command is rejected.</summary>
    private bool Admit(Attempt attempt, long request)
    {
        _failedCommands?.OnProposal(attempt);
        if (attempt.First.Act is null || !IsLeader || !IsBacklogFull)
        {
            return true;
        }

        _world.Statistics.BacklogRejections++;
        OnReply(new Reply(new RequestId(request), new Rejection(Core!.CurrentTerm, Id, RejectionReason.EventBacklog)));
        return false;
    }

    private Proposal WithTime(Proposal proposal)
    {
        if (_duties is null || proposal.Payload is not (Command or SessionCommand))
        {
            return proposal;
        }

        _world.Statistics.StampedAheadOfClock += EntryTime > WallClock ? 1 : 0;
        return proposal with { Time = EntryTime };
    }

    /// <summary>Returns false, and holds the rest of the batch, if the entry's command throws.</summary>
    private bool TryBegin(LogEntry entry, Act? act, Apply batch)
    {
        if (act is null || entry.Payload is FailedEntry || _world.Acting!.IsOver || !act.ThrowsOn(this))
        {
            return true;
        }

        _world.Trace?.Note($"{Id} throws at entry {entry.Index} ({act.Bug})");
        var done = (int)(entry.Index - batch.Entries[0].Index);
        Held = new HeldWork(entry.Index, act, _world.Now);
        Held.Effects.Add(new Apply([.. batch.Entries.Skip(done)], [.. batch.Requests.Skip(done)]));
        _failedCommands!.OnFailed(entry.Index);
        _fromStateMachine.Enqueue(new EntryFailed(LocalTime));
        return false;
    }

    /// <summary>Returns how far the state machine has come, or null if it has not continued.</summary>
    private LogIndex? OnFailEntry(FailEntry decision)
    {
        if (decision.Index <= _restoredAt)
        {
            return null;
        }

        if (Held is not { } held || decision.Index < held.Index || (decision.Index == held.Index && !held.CanContinue))
        {
            Held ??= new HeldWork(decision.Index, act: null, _world.Now);
            Held.CanContinue = false;
            MayGoBack = true;
            _world.Statistics.Undone++;
            _fromStateMachine.Enqueue(new EntryNotLeftOut(LocalTime, decision.Index));
            return null;
        }

        _leftOut[decision.Index] = decision.Error;
        if (decision.Index != held.Index)
        {
            return null;
        }

        Held = null;
        _failedCommands!.Reset();
        foreach (var effect in held.Effects)
        {
            Perform(effect);
        }

        return new LogIndex(StateMachine.LastIndex);
    }

    private void OnRestored(LogIndex index)
    {
        if (Held?.Effects.Exists(effect => effect is TakeSnapshot) == true)
        {
            Schedule(EventKind.SnapshotFailed, Duration.Millisecond);
        }

        Held = null;
        _restoredAt = index;
        _leftOut.Clear();
        _failedCommands?.Reset();
    }

    private void AfterActsApplied()
    {
        if (_failedCommands is null)
        {
            return;
        }

        _leaderClock.Observe(StateMachine.Acts!.Now, LocalTime);
        while (_fromStateMachine.TryDequeue(out var input))
        {
            Step(input);
        }

        _failedCommands?.Review();
        _duties?.ProposeDue();
    }

    private EventPage? PageFor(Attempt attempt)
    {
        if (attempt.EventsAfter is not { } position)
        {
            return null;
        }

        var log = StateMachine.Acts!.Events;
        var events = log.After(position, PageBytes);
        _world.Acting!.NoteShown(this, new LogIndex(events is null ? StateMachine.LastIndex : 0), "a position");
        _world.Acting.NoteShown(this, events);
        return new EventPage(events, log.DiscardedUpTo, log.Last);
    }
}
