using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Simulation;

// The state machine's thread: its two mailboxes, and the shell around the shipped Applier.
internal sealed partial class SimulatedServer : IApplierShell<StoredAnswer>
{
    private const int PageBytes = 2000;
    private static readonly DateTime Epoch = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly Queue<(RaftEffect Effect, Term Term)> _forStateMachine = new();
    private readonly Queue<RaftInput> _fromStateMachine = new();
    private Applier<StoredAnswer> _applier = null!;
    private AppliedMark _mark;

    /// <summary>The part of the mark that is guaranteed to survive a power loss.</summary>
    private AppliedMark _syncedMark;

    /// <summary>It changes whenever the server may have forgotten what it has applied.</summary>
    public long MarkId => _mark.Id;

    /// <summary>The mean delay before the state machine processes its next item.</summary>
    public long MeanApplyTime { get; set; } = 300 * Duration.Microsecond;

    /// <summary>How far its wall clock is ahead.</summary>
    public long WallClockError { get; set; }

    /// <summary>The code that it runs.</summary>
    public Build Build { get; private set; } = Build.First;

    /// <summary>The rule by which this run applies commands; 0 for the first. A server gets the latest one when it starts.</summary>
    public int Rule { get; private set; }

    /// <summary>A rule that only this server gets when it starts, as from a setting of its own; or null.</summary>
    public int? Setting { get; set; }

    /// <summary>The mean time that a digest takes.</summary>
    public long MeanDigestTime { get; set; } = 100 * Duration.Microsecond;

    /// <summary>The exact time that each digest takes, or null if it varies around the mean.</summary>
    public long? DigestTime { get; set; }

    /// <summary>Whether commands with <see cref="Bug.WithoutSetting"/> succeed here.</summary>
    public bool HasSetting { get; set; }

    /// <summary>When its state machine halted; null if it has not.</summary>
    public long? HaltedAt { get; private set; }

    /// <summary>Whether its state is neither half changed nor being rebuilt.</summary>
    public bool IsReadable => _applier.IsReadable;

    /// <summary>Each server splits its batches at other entries.</summary>
    bool IApplierShell<StoredAnswer>.IsBatchOverdue => (StateMachine.LastIndex + Index) % 16 == 0;

    private DateTime WallClock => Epoch.AddTicks(_world.Now + WallClockError);

    private StateMachineProfile Profile => new()
    {
        BuildId = Build.Number,
        Mark = _mark,
        LatestVersion = Build.LatestVersion,
        MaxFormat = Build.LatestFormat,
        ActivatesVersions = Index % 4 != 3,
        FailsCommands = _world.FailsCommands,
        ComparisonInterval = _world.ComparisonInterval,
        DigestVersion = StateMachine.DigestVersion,
        TakesSnapshots = _world.ComparisonInterval is not null,
        UsesTime = _world.Acting is { IsQuiet: false },
        EventHandlers = _world.Acting is { IsQuiet: false } ? [SimulatedHandler.Name] : [],
        MaxEventBacklogBytes = _world.Acting?.MaxBacklogBytes ?? long.MaxValue,
    };

    void IApplierShell<StoredAnswer>.BeforeEntry(EntryBatch batch, LogEntry entry, object? request) =>
        History.Invariants.BeforeApply(this, entry);

    void IApplierShell<StoredAnswer>.AfterEntry(LogEntry entry, object? request, Outcome<StoredAnswer> outcome)
    {
        StateMachine.Note(entry, outcome);
        NoteSession(entry, outcome);
        History.Invariants.AfterApply(this, entry);
        if (request is Attempt attempt)
        {
            OnEnded(attempt, hasRun: true);
            History.Invariants.Digests.OnShown(this, "answers a command from");
            _world.OnAnswered?.Invoke(this);
            _world.Network.Answer(Index, attempt, AnswerTo(attempt, entry, outcome));
        }
    }

    void IApplierShell<StoredAnswer>.Store(AppliedMark mark) => _mark = mark;

    void IApplierShell<StoredAnswer>.AfterBatch(EntryBatch batch)
    {
    }

    void IApplierShell<StoredAnswer>.Compare(LogIndex index) => Schedule(
        EventKind.DigestComputed, DigestTime ?? _random.Exponential(MeanDigestTime), new ComputedDigest(index, StateMachine.Digest));

    /// <summary>The client gets no answer, and gives up or retries.</summary>
    void IApplierShell<StoredAnswer>.Abandon(LogEntry entry, object request, string? haltedBecause)
    {
    }

    void IApplierShell<StoredAnswer>.OnReplaced()
    {
    }

    void IApplierShell<StoredAnswer>.Report(RaftInput input)
    {
        _world.Statistics.Undone += input is RebuildRequested { Undone: not null } && _world.Acting is not null ? 1 : 0;
        _fromStateMachine.Enqueue(input);
    }

    /// <summary>Servers differ in how many events they keep for subscribers.</summary>
    private void NewStateMachine()
    {
        StateMachine = new StateMachine(_world, this, eventRetentionBytes: _world.Acting is null ? 0 : _random.Pick([0, 1500, 4000]));
        _mark = _mark.Id == 0 ? _mark with { Id = ((long)Life << 8) + Index + 1 } : _mark;
        _applier = new Applier<StoredAnswer>(StateMachine.State, this, _mark);
    }

    private void HandToStateMachine(RaftEffect effect)
    {
        if (effect is Apply apply)
        {
            History.Invariants.LeaderFirst.OnIssued(this, apply);
            OnCommitted(apply);
            EntriesWaitSince ??= LocalTime;
        }
        else if (effect is RestoreSnapshot)
        {
            _world.Statistics.StatesReplaced += Core!.UnhealthyReasons.HasFlag(UnhealthyReasons.Diverged) ? 1 : 0;

            // The snapshot makes the entries before it unnecessary.
            EntriesWaitSince = null;
        }

        _forStateMachine.Enqueue((effect, Core?.CurrentTerm ?? Term.Zero));
        if (_forStateMachine.Count == 1)
        {
            ScheduleStateMachine();
        }
    }

    private void ScheduleStateMachine()
    {
        var delay = (20 * Duration.Microsecond) + _random.Exponential((long)(MeanApplyTime * ApplySlowness)) + NextCallTime;
        NextCallTime = 0;
        Schedule(EventKind.StateMachine, delay + (_forStateMachine.TryPeek(out var next) ? CostOf(next.Effect) : 0));
    }

    private void RunStateMachine()
    {
        if (StateMachineHangs)
        {
            return;
        }

        EntriesWaitSince = null;
        try
        {
            while (_forStateMachine.TryDequeue(out var work))
            {
                Perform(work.Effect, work.Term);
                if (_forStateMachine.TryPeek(out var next) && CostOf(next.Effect) is > 0 and var cost)
                {
                    Schedule(EventKind.StateMachine, cost);
                    break;
                }
            }
        }
        catch (InvariantViolationException failure)
        {
            throw new InvariantBrokenException(nameof(NothingHalts), $"{Id} stops permanently: {failure.Message}");
        }
        catch (OutdatedBuildException)
        {
            Stop("its build lacks the active rules", restartAfter: Duration.Millisecond);
        }

        // Failures and rebuilds race with the protocol, so their reports take time.
        if (_world.Acting is null)
        {
            DeliverProgress();
        }
        else if (_fromStateMachine.Count > 0)
        {
            Schedule(EventKind.Progress, _random.Exponential(200 * Duration.Microsecond));
        }
    }

    private void DeliverProgress()
    {
        while (_fromStateMachine.TryDequeue(out var input))
        {
            Step(input with { Now = LocalTime });
            HaltedAt = Core?.Halt is null ? null : HaltedAt;
        }
    }

    private void Perform(RaftEffect effect, Term term)
    {
        switch (effect)
        {
            case Apply apply:
                object?[] requests = [.. apply.Requests.Select(TakeRequest)];
                _applier.Apply(new EntryBatch(apply.Entries, requests, term, LocalTime) { LastDigest = apply.LastDigest });
                break;
            case ApplySkip decision:
                _applier.Skip(decision);
                break;
            case RetryEntry retry:
                _world.Statistics.EntriesRetried++;
                _applier.Retry(retry);
                break;
            case ComputedDigest(var index, var digest):
                _applier.OnDigest(index, digest);
                break;
            case StateMachineHalted halt:
                _applier.Halt(halt.Failure.Index, halt.Failure.Description);
                break;
            case RestoreSnapshot restore:
                Restore(restore.Snapshot);
                break;
            case RebuildState rebuild when _applier.Awaits(rebuild):
                Rebuild(rebuild);
                break;
            case TakeSnapshot take:
                _applier.Read(new StateReader(() => Capture(take), _ => Schedule(EventKind.SnapshotFailed, Duration.Millisecond)));
                break;
            case Serve serve when TakeRequest(serve.Request) is { } attempt:
                _applier.Read(new StateReader(() => AnswerRead(serve, attempt), Refuse: _ => { }));
                break;
        }
    }

    private Attempt? TakeRequest(IRequest? request) => request is RequestId id && _requests.Remove(id.Value, out var attempt) ? attempt : null;

    private void AnswerRead(Serve serve, Attempt attempt)
    {
        if (attempt.History != History)
        {
            // This server had no data, and has founded a cluster while the read waited. Its client ignores that history.
            return;
        }

        OnEnded(attempt, hasRun: true);
        History.Invariants.Digests.OnShown(this, "answers a read from");
        History.Invariants.Reads.OnServe(this, attempt, serve);
        var answer = new Answer(StateMachine.Read(attempt.Input!.Key), null, StateMachine.LastIndex) { Page = PageFor(attempt) };
        _world.Network.Answer(Index, attempt, answer);
    }

    private void OnHalted(StateMachineHalted halt)
    {
        History.Invariants.Halts.OnHalted(this, halt);
        History.Invariants.Digests.OnHalted(this, halt);
        _world.Statistics.Divergences += HaltedAt is null && halt.Failure.Divergence is not null ? 1 : 0;
        HaltedAt ??= _world.Now;
        HandToStateMachine(halt);
    }

    private void NoteSession(LogEntry entry, Outcome<StoredAnswer> outcome)
    {
        if (((entry.Payload as SkippedPayload)?.Original ?? entry.Payload) is not SessionCommand command)
        {
            return;
        }

        var origin = _world.AttemptOf(command)!;
        History.Invariants.Sessions.OnUse(this, entry, command, outcome.Verdict == SessionVerdict.Expired);
        if (origin.Act is not null && outcome.Verdict is not (SessionVerdict.New or SessionVerdict.Answered))
        {
            _world.RefusedBySession.Add(entry with { Payload = command });
        }

        if (outcome.Verdict == SessionVerdict.New && origin.Act is null)
        {
            History.Invariants.Once.OnEffect(this, origin, entry, outcome.Answer!.Output);
        }
    }

    private Answer AnswerTo(Attempt attempt, LogEntry entry, Outcome<StoredAnswer> outcome)
    {
        if (outcome.Verdict is not (null or SessionVerdict.New or SessionVerdict.Answered))
        {
            return new Answer(default, new Rejection(Core!.CurrentTerm, Core.Leader, RejectionReason.SessionExpired), 0);
        }

        var output = outcome.Answer?.Output ?? default;
        if (attempt.First.Act is not null && output.Value is not null)
        {
            return new Answer(default, new Rejection(Term.Zero, null, RejectionReason.CommandFailed), entry.Index.Value);
        }

        if (attempt.First.Act is not null)
        {
            _world.Acting!.OnSucceeded(this, attempt.First.Act);
            return new Answer(default, null, entry.Index.Value);
        }

        if (attempt.Input is not null)
        {
            History.Invariants.OnAcknowledged(this, attempt, entry);
        }

        if (outcome.Verdict is not null)
        {
            History.Invariants.Once.OnSessionAnswer(this, attempt, output);
        }

        return new Answer(output, null, entry.Index.Value);
    }

    private EventPage? PageFor(Attempt attempt)
    {
        if (attempt.EventsAfter is not { } position)
        {
            return null;
        }

        var log = StateMachine.State.Context.Events;
        var events = log.After(position, PageBytes);
        return new EventPage(events, log.DiscardedUpTo, log.Last);
    }

    /// <summary>It waits in the state machine's mailbox like an effect.</summary>
    private sealed record ComputedDigest(LogIndex Index, string Digest) : RaftEffect;
}
