using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Sessions;

namespace AkkaRaft.Simulation;

// One step of the core and what has to be done after it.
internal sealed partial class SimulatedServer
{
    private readonly Dictionary<long, Attempt> _requests = [];
    private readonly List<Proposal> _batch = [];
    private readonly Queue<RaftEffect> _forStateMachine = new();
    private readonly long[] _timerSettings = new long[Enum.GetValues<RaftTimer>().Length];
    private long _nextRequest;
    private long _nextTimerSetting;

    /// <summary>How long the state machine usually takes to get to what is handed to it.</summary>
    public long MeanApplyTime { get; set; } = 300 * Duration.Microsecond;

    /// <summary>How long proposals are gathered to be handed in together; 0 for not at all.</summary>
    public long BatchTime { get; set; }

    /// <summary>Some timers that were set again meanwhile fire all the same, as they may.</summary>
    public bool HasLateTimers { get; set; }

    private void OnMessage(Letter letter)
    {
        if (PassesStartCheck(letter))
        {
            Step(new MessageReceived(LocalTime, letter.Message)
            {
                Incarnation = letter.Incarnation,
                History = letter.History,
            });
        }
    }

    private void OnTimer(long number)
    {
        var timer = (RaftTimer)(number & 3);
        if (_timerSettings[(int)timer] == number || (HasLateTimers && _random.Chance(0.3)))
        {
            Step(new TimerElapsed(LocalTime, timer));
        }
    }

    private void OnRequest(Attempt attempt, bool isForwarded)
    {
        if (attempt.History != History)
        {
            // A client accepts no answer from another history than its own.
            return;
        }

        var request = ++_nextRequest;
        _requests.Add(request, attempt);
        if (attempt.Administration is { } administration)
        {
            var id = new RequestId(request);
            Step(administration.IsTransfer
                ? new TransferLeadership(LocalTime, id, administration.Target, isForwarded)
                : new ChangeMembers(LocalTime, id, administration.Changes, isForwarded));
            return;
        }

        if (attempt.IsRead)
        {
            Step(new Read(LocalTime, new RequestId(request), isForwarded)
            {
                Consistency = attempt.Consistency,
                MaxAge = attempt.MaxAge,
                Index = new LogIndex(attempt.AtIndex),
            });
            return;
        }

        if (!Admit(attempt, request))
        {
            return;
        }

        _batch.Add(new Proposal(new RequestId(request), attempt.Payload!, isForwarded));
        if (BatchTime == 0)
        {
            ProposeBatch();
        }
        else if (_batch.Count == 1)
        {
            _world.Schedule(_world.Now + BatchTime, new SimulatedEvent(EventKind.Batch, Index, Life));
        }
    }

    private void ProposeBatch()
    {
        _duties?.BeforeProposals();
        if (!IsUp)
        {
            return;
        }

        Proposal[] proposals = [.. _batch.Select(WithTime)];
        _batch.Clear();
        Step(new Propose(LocalTime, proposals));
    }

    private void Step(RaftInput input)
    {
        var core = Core!;
        Change.Begin(core, Log);
        IReadOnlyList<RaftEffect> effects;
        try
        {
            effects = core.Step(input);
        }
        catch (Exception failure) when (failure is InvariantViolationException or ArgumentException or InvalidOperationException)
        {
            _world.Trace?.Step(this, input, []);
            throw new InvariantBrokenException("CoreAssertion", $"{Id} threw {failure.GetType().Name}: {failure.Message}");
        }

        _world.Statistics.Steps++;
        _world.Trace?.Step(this, input, effects);
        FollowLog(effects);
        NoteHistory();
        History.Invariants.AfterStep(this, input);
        Interpret(effects);
    }

    /// <summary>Notes a history that this server has begun.</summary>
    private void NoteHistory()
    {
        var name = Core!.History;
        if (name == Change.History || name == 0 || _world.Histories.Named(name) is not null)
        {
            return;
        }

        History.Invariants.Histories.OnBegun(this);
        History.Invariants.SecondClusters.OnBegun(this);
        if (HoldsRestoredData)
        {
            _world.Histories.BeginRestored(name, History, Log, Members);
        }
        else
        {
            _world.Histories.Begin(name, Log.Configuration);
        }
    }

    private void FollowLog(IReadOnlyList<RaftEffect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect is not Persist persist)
            {
                continue;
            }

            foreach (var written in persist.Events)
            {
                Change.Note(Log, written);
                Follow(Log, written);
            }
        }
    }

    private void Interpret(IReadOnlyList<RaftEffect> effects)
    {
        var life = Life;
        foreach (var effect in effects)
        {
            if (EffectsUntilCrash >= 0 && EffectsUntilCrash-- == 0)
            {
                Stop("it crashes between two effects", DownTimeAfterCrash);
            }
            else if (_world.CrashesBefore is { } crashesBefore && crashesBefore(this, effect))
            {
                Stop($"the scenario kills it before {TraceText.Of(effect)}", DownTimeAfterCrash);
            }

            if (Life != life)
            {
                return;
            }

            Interpret(effect);
        }
    }

    private void Interpret(RaftEffect effect)
    {
        switch (effect)
        {
            case Persist persist:
                Write(persist);
                break;
            case Send send:
                Send(send.Message);
                break;
            case Apply or FailEntry or Serve or TakeSnapshot or RestoreSnapshot:
                HandToStateMachine(effect);
                break;
            case Reply reply:
                OnReply(reply);
                break;
            case Forward forward:
                if (_requests.Remove(forward.Request.Value, out var attempt))
                {
                    _world.Network.Forward(attempt, Index, _world.IndexOf(forward.Leader));
                }

                break;
            case SetTimer timer:
                Set(timer);
                break;
            case Done done:
                OnDone(done);
                break;
            case SendSnapshotChunk chunk:
                SendChunk(chunk);
                break;
            case StoreSnapshotChunk chunk:
                StoreChunk(chunk);
                break;
            case Compact compact:
                StartCompacting(compact);
                break;
            case RoleChanged changed:
                OnRoleChanged(changed);
                break;
            case Joined joined:
                StateMachine = NewStateMachine(joined.Configuration);
                break;
            case FormationChanged or OtherHistoryFound:
                break;
            default:
                throw new InvariantBrokenException("CoreAssertion", $"{Id}: the shell does not know {effect}");
        }
    }

    private void Send(RaftMessage message)
    {
        History.Invariants.OnSend(this, message);
        _world.Network.Send(message, Index, _world.IndexOf(message.To));
    }

    private void Write(Persist persist)
    {
        if (StopsBeforeItVotes && persist.Events.OfType<TermAndVote>().Any(
            vote => vote.VotedFor is { } candidate && (vote.CurrentTerm, candidate) != (DurableTerm, DurableVote)))
        {
            Stop("it is about to vote, and no server that has answered remembers what it promised", restartAfter: -1);
            return;
        }

        foreach (var written in persist.Events)
        {
            if (written is SnapshotRecorded recorded)
            {
                History.Invariants.Snapshots.OnRecord(this, recorded);
            }
        }

        if (Disk.TryWrite(persist.Sequence, persist.Events))
        {
            StartSync();
        }
        else
        {
            Stop("its disk is full", _random.Between(200 * Duration.Millisecond, 1000 * Duration.Millisecond));
        }
    }

    private void Set(SetTimer timer)
    {
        // The number names the setting, and in its lowest bits the timer.
        var number = (++_nextTimerSetting << 2) | (long)timer.Timer;
        _timerSettings[(int)timer.Timer] = number;
        _world.Schedule(_world.Now + Clock.RealTime(timer.After), new SimulatedEvent(EventKind.Timer, Index, Life, null, number));
    }

    private void OnReply(Reply reply)
    {
        if (_requests.Remove(reply.Request.Value, out var attempt))
        {
            if (reply.Failure is Rejection)
            {
                History.Invariants.OnRejected(this, attempt);
            }

            _world.Network.Answer(Index, attempt, new Answer(default, reply.Failure, 0));
        }
    }

    private void OnDone(Done done)
    {
        if (_requests.Remove(done.Request.Value, out var attempt))
        {
            _world.Statistics.Transfers++;
            _world.Network.Answer(Index, attempt, new Answer(default, null, 0));
        }
    }

    private void HandToStateMachine(RaftEffect effect)
    {
        if (effect is Apply)
        {
            EntriesWaitSince ??= LocalTime;
        }
        else if (effect is RestoreSnapshot)
        {
            // The snapshot makes the entries before it unnecessary.
            EntriesWaitSince = null;
        }

        _forStateMachine.Enqueue(effect);
        if (_forStateMachine.Count == 1)
        {
            ScheduleStateMachine();
        }
    }

    private void ScheduleStateMachine() => _world.Schedule(
        _world.Now + (20 * Duration.Microsecond) + _random.Exponential((long)(MeanApplyTime * ApplySlowness)),
        new SimulatedEvent(EventKind.StateMachine, Index, Life));

    private void RunStateMachine()
    {
        if (StateMachineHangs)
        {
            return;
        }

        var life = Life;
        LogIndex? applied = null;
        EntriesWaitSince = null;
        while (_forStateMachine.TryDequeue(out var effect))
        {
            applied = Perform(effect) ?? applied;
        }

        if (applied is { } upTo && Life == life)
        {
            Step(new Applied(LocalTime, upTo));
        }

        if (Life == life)
        {
            AfterActsApplied();
            ReportFailureIfChanged();
        }
    }

    /// <summary>Returns how far the state machine has come, or null if it has applied nothing.</summary>
    private LogIndex? Perform(RaftEffect effect)
    {
        switch (effect)
        {
            case RestoreSnapshot restore:
                return Restore(restore.Snapshot);
            case FailEntry decision:
                return OnFailEntry(decision);
            case var _ when Held is { } held:
                held.Effects.Add(effect);
                break;
            case Apply apply:
                return ApplyAll(apply);
            case TakeSnapshot take:
                Capture(take);
                break;
            case Serve serve when _requests.Remove(serve.Request.Value, out var attempt) && StateMachine.FailedAt == 0:
                History.Invariants.Reads.OnServe(this, attempt, serve);
                var answer = new Answer(StateMachine.Read(attempt.Input!.Key), null, StateMachine.LastIndex) { Page = PageFor(attempt) };
                _world.Network.Answer(Index, attempt, answer);
                break;
        }

        return null;
    }

    private LogIndex ApplyAll(Apply apply)
    {
        foreach (var (issued, waiting) in apply.Entries.Zip(apply.Requests))
        {
            var entry = _leftOut.Remove(issued.Index, out var error)
                ? issued with { Payload = new FailedEntry(issued.Payload, error) }
                : issued;
            var origin = _world.AttemptOf((entry.Payload as FailedEntry)?.Original ?? entry.Payload);
            if (StateMachine.FailedAt > 0 || (origin?.Remedy is not null && !_world.Developer.HasFixed(this, entry.Index.Value)))
            {
                StateMachine.Fail();
                break;
            }

            History.Invariants.BeforeApply(this, entry);
            var act = StateMachine.Prepare(entry, origin);
            if (!TryBegin(entry, act, apply))
            {
                break;
            }

            var outcome = StateMachine.Apply(entry, origin?.Input);
            StateMachine.Acts?.Apply(entry, act);
            NoteSession(entry, origin, outcome);
            History.Invariants.AfterApply(this, entry);
            if (waiting is { } request && _requests.Remove(request.Value, out var attempt))
            {
                _world.Network.Answer(Index, attempt, AnswerTo(attempt, entry, outcome));
            }
        }

        return new LogIndex(StateMachine.LastIndex);
    }

    private void NoteSession(LogEntry entry, Attempt? origin, Outcome outcome)
    {
        if (entry.Payload is not SessionCommand command)
        {
            return;
        }

        History.Invariants.Sessions.OnUse(this, entry, command, outcome.Verdict == SessionVerdict.Expired);
        if (origin?.Act is not null && outcome.Verdict is not (SessionVerdict.New or SessionVerdict.Answered))
        {
            _world.RefusedBySession.Add(entry);
        }

        if (outcome.Verdict == SessionVerdict.New && origin?.Act is null)
        {
            History.Invariants.Once.OnEffect(this, origin!, entry, outcome.Output);
        }
    }

    private Answer AnswerTo(Attempt attempt, LogEntry entry, Outcome outcome)
    {
        if (outcome.Verdict is not (null or SessionVerdict.New or SessionVerdict.Answered))
        {
            return new Answer(default, new Rejection(Core!.CurrentTerm, Core.Leader, RejectionReason.SessionExpired), 0);
        }

        if (attempt.First.Act is not null)
        {
            var failure = outcome.Output.Value is null ? null : new Rejection(Term.Zero, null, RejectionReason.CommandFailed);
            return new Answer(default, failure, entry.Index.Value);
        }

        if (attempt.Input is not null)
        {
            History.Invariants.OnAcknowledged(this, attempt, entry);
        }

        if (outcome.Verdict is not null)
        {
            History.Invariants.Once.OnSessionAnswer(this, attempt, outcome.Output);
        }

        return new Answer(outcome.Output, null, entry.Index.Value);
    }
}
