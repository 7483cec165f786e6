using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

// One step of the core, and the execution of its effects.
internal sealed partial class SimulatedServer
{
    private readonly Dictionary<long, Attempt> _requests = [];
    private readonly List<Proposal> _batch = [];
    private readonly long[] _timerSettings = new long[Enum.GetValues<RaftTimer>().Length];
    private long _nextRequest;

    /// <summary>How long proposals are collected into one batch; 0 disables batching.</summary>
    public long BatchTime { get; set; }

    /// <summary>Whether some timers still fire after they were reset, as real timers may.</summary>
    public bool HasLateTimers { get; set; }

    public static RaftTimer TimerOf(long setting) => (RaftTimer)(setting & 7);

    public bool IsTimerSet(long setting) => _timerSettings[(int)TimerOf(setting)] == setting;

    /// <summary>Proposes an entry that nobody waits for, and that the server does not check.</summary>
    public void ProposeUnchecked(EntryPayload payload) =>
        Step(new Propose(LocalTime, [new Proposal(new RequestId(++_nextRequest), payload, Forwarded: true)]));

    private void OnMessage(Envelope envelope)
    {
        if (PassesStartCheck(envelope))
        {
            Step(new MessageReceived(LocalTime, envelope.Message)
            {
                Incarnation = envelope.Incarnation,
                History = envelope.History,
                LatestFormat = envelope.LatestFormat,
            });
        }
        else
        {
            StepAnswers();
        }
    }

    private void OnTimer(long number)
    {
        var timer = TimerOf(number);
        var isSet = IsTimerSet(number);
        if (isSet)
        {
            _timerSettings[(int)timer] = 0;
        }

        if (isSet || (HasLateTimers && _random.Chance(0.3)))
        {
            Step(new TimerElapsed(LocalTime, timer));
        }
    }

    private void OnRequest(Attempt attempt, bool isForwarded)
    {
        if (attempt.History != History || Core!.StopPhase >= StopPhase.HandingOver)
        {
            // A client accepts answers only from its own history, and a stopping server accepts no requests.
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

        if (attempt.Payload is SkipEntry or ActivateVersion or Resync)
        {
            Step(new SubmitAdminEntry(LocalTime, new RequestId(request), attempt.Payload));
            return;
        }

        if (attempt is { Act: not null, RetriedIn.Value: 0 } && IsLeader && Core!.OverloadedHandler is not null)
        {
            _world.Statistics.BacklogRejections++;
            OnReply(new Reply(new RequestId(request), new Rejection(Core.CurrentTerm, Id, RejectionReason.EventBacklog)));
            return;
        }

        if (attempt.Cost > 0 && IsLeader)
        {
            Enqueue(new RequestId(request), attempt, read: null);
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
        _world.Statistics.StampedAheadOfClock += IsLeader && Core!.ClockLag > TimeSpan.Zero ? 1 : 0;
        Proposal[] proposals = [.. _batch];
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
            effects = _core!.Step(input, WallClock);
        }
        catch (Exception failure) when (failure is InvariantViolationException or ArgumentException or InvalidOperationException)
        {
            _world.Trace?.Step(this, input, []);
            throw new InvariantBrokenException("CoreAssertion", $"{Id} threw {failure.GetType().Name}: {failure.Message}");
        }

        _world.Statistics.Steps++;
        _world.Trace?.Step(this, input, effects);
        FollowLog(effects);
        NoteHistory(input);
        History.Invariants.AfterStep(this, input);
        Interpret(effects);
    }

    /// <summary>Records a history that this server has started.</summary>
    private void NoteHistory(RaftInput input)
    {
        var name = Core!.History;
        if (name == Change.History || name == 0 || _world.Histories.Named(name) is not null)
        {
            return;
        }

        History.Invariants.Histories.OnBegun(this);
        History.Invariants.SecondClusters.OnBegun(this, input);
        if (HoldsRestoredData)
        {
            _world.Histories.BeginRestored(name, History, Log, Members.Except(Absent));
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
            case Serve serve when CostOf(serve) > 0:
                Enqueue(serve.Request, _requests[RequestId.Of(serve.Request)], serve);
                break;
            case Apply or ApplySkip or RetryEntry or Serve or TakeSnapshot or RestoreSnapshot or RebuildState:
                HandToStateMachine(effect);
                break;
            case StateMachineHalted halt:
                OnHalted(halt);
                break;
            case SendReport { Report: var report }:
                _world.Network.Report(report, Index, _world.IndexOf(report.To));
                break;
            case Reply reply:
                OnReply(reply);
                break;
            case Forward forward:
                if (_requests.Remove(RequestId.Of(forward.Request), out var attempt))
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
            case Joined joined:
                StateMachine.State.Configuration = joined.Configuration;
                break;
            case RoleChanged or CommandSkipped or FormationChanged or OtherHistoryFound:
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
            vote => vote.VotedFor is { } candidate && (vote.CurrentTerm, candidate) != (DurableTerm, DurableVote))
            && !IsInColdStart())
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
        // The number holds the due time, with the timer in its lowest bits. A counter would make equal states of a search differ.
        var due = _world.Now + Clock.RealTime(timer.After);
        var number = (due << 3) | (long)timer.Timer;
        _timerSettings[(int)timer.Timer] = number;
        _world.Schedule(due, new SimulatedEvent(EventKind.Timer, Index, Life, null, number));
    }

    private void OnReply(Reply reply)
    {
        if (_requests.Remove(RequestId.Of(reply.Request), out var attempt))
        {
            OnEnded(attempt, hasRun: false);
            if (reply.Failure is Rejection)
            {
                History.Invariants.OnRejected(this, attempt);
            }

            _world.Network.Answer(Index, attempt, new Answer(default, reply.Failure, 0));
        }
    }

    private void OnDone(Done done)
    {
        if (_requests.Remove(RequestId.Of(done.Request), out var attempt))
        {
            _world.Statistics.Transfers++;
            _world.Network.Answer(Index, attempt, new Answer(default, null, 0));
        }
    }
}
