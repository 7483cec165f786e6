using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// The bookkeeping around the user's state machine: client sessions, time, timers, events, the active version and the
/// position in the log. Only entries change it, so it is the same on all servers at the same index. <see cref="Applier{TAnswer}"/> feeds
/// it.
/// </summary>
/// <typeparam name="TAnswer">What a command's client gets, and its session keeps.</typeparam>
internal sealed class ReplicatedState<TAnswer>
    where TAnswer : class
{
    private readonly IStateMachineCode<TAnswer> _code;
    private readonly long _eventRetentionBytes;
    private readonly ResultCache<TAnswer>? _results;

    /// <summary>The entries that were skipped, until the entry with that decision is applied too.</summary>
    private readonly SortedSet<LogIndex> _skipped = [];

    private SessionTable<TAnswer> _sessions;
    private TimeSpan _stateMachineTime;
    private LogIndex _lastCommand;
    private LogIndex _lastCompared;
    private LogIndex _lastRecorded;
    private LogIndex _lastAccepted;
    private LogIndex _lastDecided;
    private LogIndex _lastFailedTimer;
    private Term _lastTerm;

    /// <summary>The decoded command that is being applied, for its result type and for error messages.</summary>
    private object? _command;

    /// <summary>Whether the user's <c>Apply</c> is running. Only an exception from there can fail a command.</summary>
    private bool _isInApply;

    /// <summary>Creates the state before the first entry.</summary>
    /// <param name="code">The user's state machine.</param>
    /// <param name="eventRetentionBytes">How many bytes of events to keep for subscribers.</param>
    /// <param name="results">Holds the sessions' large results. Without it, all are kept.</param>
    public ReplicatedState(IStateMachineCode<TAnswer> code, long eventRetentionBytes, ResultCache<TAnswer>? results = null)
    {
        _results = results;
        _sessions = new SessionTable<TAnswer>(results);
        _code = code;
        _eventRetentionBytes = eventRetentionBytes;
        Context = new CommandContext(ContextCapture.Empty, eventRetentionBytes);
    }

    /// <summary>The last applied entry.</summary>
    public LogIndex LastApplied { get; private set; }

    /// <inheritdoc cref="StateSummary.LastChange" />
    public LogIndex LastChange { get; private set; }

    /// <summary>The no-op of the leader that appended the last applied entry.</summary>
    public NoOp Leader { get; private set; } = NoOp.Instance;

    /// <summary>The index of the last snapshot that was restored, or 0.</summary>
    public LogIndex RestoredAt { get; private set; }

    /// <summary>The configuration at the last applied entry. Set the initial one before the first entry.</summary>
    public ClusterConfiguration Configuration { get; set; } = ClusterConfiguration.Empty;

    /// <summary>The history id, or 0.</summary>
    public long History => Math.Max(0, Configuration.History);

    /// <summary>The active version of the state machine.</summary>
    public int StateMachineVersion { get; private set; } = 1;

    /// <summary>The time, timers and events. <see cref="Restore"/> replaces this object.</summary>
    public CommandContext Context { get; private set; }

    /// <summary>Receives each event as it is published, also in a replay.</summary>
    public Action<StoredEvent>? OnPublished { get; init; }

    /// <summary>Receives each <see cref="FireTimer"/> entry before it is applied, with the timer that it fires, if any.</summary>
    public Action<LogIndex, ReplicatedTimer?>? OnTimerEntry { get; init; }

    /// <summary>What the protocol needs to know about this state.</summary>
    public StateSummary Summary => new()
    {
        StateMachineVersion = StateMachineVersion,
        LastCommand = _lastCommand,
        LastChange = LastChange,
        LastCompared = _lastCompared,
        LastRecorded = _lastRecorded,
        LeaderBuildId = Leader.LeaderBuildId,
        LastAccepted = _lastAccepted,
        LastSkipped = LogIndex.Max(_lastDecided, _skipped.Max),
        NeedsTime = _code.NeedsTime,
        Sessions = _sessions.Count,
        SessionDeadlines = _sessions.Deadlines,
        Now = Context.Now,
        Timers = Context.Timers.Count,
        FirstDue = Context.Timers.First?.Due,
        DueTimers = Context.Timers.CountDue(Context.Now, StateSummary.MaxDueTimers),
        LastFailedTimer = _lastFailedTimer,
        FailingTimers = Context.Timers.Failing,
        LastEvent = Context.Events.Last,
        OldestHandledEventAt = Context.Events.OldestHandledAt,
        Handlers = Context.Events.Handlers,
        IsHeld = Context.IsHeld,
    };

    internal int DigestVersion => _code.DigestVersion;

    internal int SessionCount => _sessions.Count;

    /// <summary>
    /// The timer that a <see cref="FireTimer"/> entry fires, or null. None fires between a failed timer and the decision about it. The
    /// leader logged those entries before it knew of the failure, and each of them could cost a rebuild while later commands wait.
    /// </summary>
    private ReplicatedTimer? TimerToFire => _skipped.Contains(_lastFailedTimer) ? null : Context.DueTimer;

    /// <summary>Returns an immutable copy.</summary>
    public ReplicatedCapture<TAnswer> Capture() => new(LastApplied, _lastTerm, Configuration, _sessions.Capture())
    {
        StateMachineVersion = StateMachineVersion,
        StateMachineTime = _stateMachineTime,
        Skipped = [.. _skipped],
        LastDecided = _lastDecided,
        LastFailedTimer = _lastFailedTimer,
        Leader = Leader,
        Context = Context.Capture(),
    };

    /// <summary>Replaces this state. The caller has already replaced the user's state with that of the same snapshot.</summary>
    public void Restore(ReplicatedCapture<TAnswer> capture)
    {
        _code.RequireVersion(capture.StateMachineVersion);
        UseVersion(capture.StateMachineVersion);
        _sessions.Release();
        _sessions = new SessionTable<TAnswer>(capture.Sessions, _results);
        _stateMachineTime = capture.StateMachineTime;
        _skipped.Clear();
        _skipped.UnionWith(capture.Skipped);
        _lastDecided = capture.LastDecided;
        _lastFailedTimer = capture.LastFailedTimer;
        Leader = capture.Leader;
        _lastCommand = capture.LastIncludedIndex;
        _lastCompared = LogIndex.Zero;
        _lastRecorded = LogIndex.Zero;
        _lastAccepted = LogIndex.Zero;
        LastChange = capture.LastIncludedIndex;
        _lastTerm = capture.LastIncludedTerm;
        Context = new CommandContext(capture.Context, _eventRetentionBytes);
        Configuration = capture.Configuration;
        LastApplied = capture.LastIncludedIndex;
        RestoredAt = capture.LastIncludedIndex;
    }

    /// <inheritdoc cref="SessionTable{TAnswer}.Release" />
    public void ReleaseResults() => _sessions.Release();

    /// <summary>Applies the next entry. Returns null if that succeeds.</summary>
    internal EntryFailure? TryApply(LogEntry entry, object? request, out Outcome<TAnswer> outcome)
    {
        if (entry.Index != LastApplied.Next)
        {
            throw new InvariantViolationException($"Entry {entry.Index} cannot be applied after {LastApplied}.");
        }

        if (entry.Payload is ActivateVersion activate)
        {
            _code.RequireVersion(activate.Version);
        }

        if (entry.Payload is NoOp { Defaults: { } defaults })
        {
            _code.RequireDefaults(defaults);
        }

        if (entry.Term != _lastTerm)
        {
            Leader = entry.Payload as NoOp ?? NoOp.Instance;
        }

        _command = null;
        _isInApply = false;
        Context.AdvanceTo(entry.Time);
        if (entry.Payload is FireTimer or SkippedPayload { Original: FireTimer })
        {
            OnTimerEntry?.Invoke(entry.Index, TimerToFire);
        }

        try
        {
            outcome = ApplyPayload(entry, request);
            LastApplied = entry.Index;
            _lastTerm = entry.Term;
            return null;
        }
        catch (Exception cause) when (cause is not InvariantViolationException)
        {
            Context.Discard();
            outcome = default;

            // The command may be valid, and succeed with more memory.
            var isOfCommand = _isInApply && !OutOfMemory.IsCauseOf(cause);
            var isIntact = isOfCommand && _code.ApplyIsAtomic;
            return _code.Describe(entry, _command, cause) with { IsOfCommand = isOfCommand, NeedsRebuild = !isIntact, Leader = Leader };
        }
    }

    private Outcome<TAnswer> ApplyPayload(LogEntry entry, object? request)
    {
        switch (entry.Payload)
        {
            case Command command:
                var result = Run(entry.Index, command, request);
                return request is null ? default : new Outcome<TAnswer>(_code.AnswerOf(entry.Index, _command!, result));
            case SessionCommand command:
                return ApplyOnce(entry.Index, command, request);
            case FireTimer when TimerToFire is { } timer:
                Run(entry.Index, timer.Command, request: null, timer);
                break;
            case SkippedPayload failed:
                return Skip(entry, failed);
            case SkipEntry decision:
                OnDecision(entry.Index, decision);
                break;
            case Resync:
                _lastAccepted = entry.Index;
                break;
            case HandlerChange change:
                return new Outcome<TAnswer>(null) { Refusal = Context.Events.Apply(change) };
            case ExpireEvents expiry:
                Context.Events.Expire(expiry);
                break;
            case HoldChange change:
                Context.IsHeld = change.IsHeld;
                break;
            case OpenSession open:
                _sessions.Open(open.Id, open.Timeout);
                break;
            case CloseSession close:
                _sessions.Close(close.SessionId);
                break;
            case TimeEntry time:
                AdvanceTime(entry.Index, time);
                break;
            case ConfigurationChange change:
                UseConfiguration(entry.Index, change.Configuration);
                break;
            case CompareStates:
                _lastCompared = entry.Index;
                break;
            case DigestEntry digest:
                _lastRecorded = digest.Compared;
                break;
            case ActivateVersion activate:
                Activate(entry.Index, activate.Version);
                break;
        }

        return default;
    }

    private Outcome<TAnswer> ApplyOnce(LogIndex index, SessionCommand command, object? request)
    {
        var verdict = _sessions.Judge(command, out var answer);
        if (verdict == SessionVerdict.New)
        {
            var result = Run(index, command.Command, request);
            answer = _code.AnswerOf(index, _command!, result);
            _sessions.Keep(command, answer);
        }

        return new Outcome<TAnswer>(answer) { Verdict = verdict };
    }

    /// <summary>Passes over a command that failed. Its session keeps the error, so that a retry gets it too instead of running.</summary>
    private Outcome<TAnswer> Skip(LogEntry entry, SkippedPayload failed)
    {
        _skipped.Add(entry.Index);
        if (failed.Original is FireTimer && TimerToFire is { } timer)
        {
            _lastFailedTimer = entry.Index;

            // An operator who skips a single timer wants to be rid of it.
            var retriesSingle = !failed.IsByOperator && Configuration.Format >= ClusterFormat.Digests;
            Context.Timers.OnFailed(timer, Context.Now, retriesSingle);
        }

        if (failed.Original is not SessionCommand command)
        {
            return new Outcome<TAnswer>(_code.FailureOf(failed.Error));
        }

        var verdict = _sessions.Judge(command, out var answer);
        if (verdict == SessionVerdict.New)
        {
            answer = _code.FailureOf(failed.Error);
            _sessions.Keep(command, answer);
        }

        return new Outcome<TAnswer>(answer) { Verdict = verdict };
    }

    /// <summary>Applies a decision, and throws if this state includes the effect of the failed command.</summary>
    /// <remarks>
    /// A leader of format 3 can skip a command that a server which is away has applied. If that server has taken a snapshot since, it
    /// must not go on: as a leader, it would tell the client that the command has succeeded.
    /// </remarks>
    private void OnDecision(LogIndex index, SkipEntry decision)
    {
        var wasSkipped = _skipped.Remove(decision.Skipped);

        // Entries fail in the order of the log, so their first decisions come in that order too.
        var isRepeated = decision.Skipped <= _lastDecided;
        if (!wasSkipped && !isRepeated && decision.Error is not null)
        {
            throw new InvariantViolationException(SkipDecisions.IncludedInSnapshot(decision.Skipped) + ".");
        }

        _lastDecided = LogIndex.Max(_lastDecided, decision.Skipped);

        // An operator's skip may contradict the last digest, so the state needs a new one.
        if (decision.Error is null)
        {
            _lastAccepted = index;
            LastChange = index;
        }
    }

    private object? Run(LogIndex index, Command command, object? request, ReplicatedTimer? timer = null)
    {
        _command = _code.Decode(command, request);
        Context.Begin(timer);
        _isInApply = true;
        var result = _code.Apply(index, _command);
        _isInApply = false;
        _lastCommand = index;
        Commit(index);
        return result;
    }

    private void AdvanceTime(LogIndex index, TimeEntry time)
    {
        if (time.Part == TimedPart.Sessions)
        {
            _sessions.AdvanceTime(time.Elapsed, time.Idle);
            return;
        }

        _stateMachineTime += time.Elapsed;
        Context.Begin();
        _code.AdvanceTime(index, _stateMachineTime);
        Commit(index);
    }

    private void UseConfiguration(LogIndex index, ClusterConfiguration configuration)
    {
        var former = Configuration.History;
        Configuration = configuration;
        if (former != 0 && History > 0 && History != former)
        {
            // A backup can end between an entry and its decision. If that decision comes after all, it counts as a repeat.
            _lastDecided = LogIndex.Max(_lastDecided, _skipped.Max);
            _skipped.Clear();
            Context.Begin();
            _code.BeginHistory(index, History);
            Commit(index);
        }
    }

    /// <summary>Migrates the state to a version of the state machine, one version at a time.</summary>
    /// <remarks>An upgrade can pass over versions, and each of them may change the state.</remarks>
    private void Activate(LogIndex index, int version)
    {
        while (StateMachineVersion < version)
        {
            UseVersion(StateMachineVersion + 1);
            Context.Begin();
            _code.Migrate(StateMachineVersion);
            Commit(index);
        }
    }

    private void UseVersion(int version)
    {
        StateMachineVersion = version;
        _code.UseVersion(version);
    }

    private void Commit(LogIndex index)
    {
        LastChange = index;
        Context.Commit(index, History, OnPublished);
    }
}

/// <summary>What came of an entry that was applied or skipped.</summary>
/// <typeparam name="TAnswer">The type of a command's answer.</typeparam>
/// <param name="Answer">A command's answer. Null for other entries, and if the session has refused the command.</param>
internal readonly record struct Outcome<TAnswer>(TAnswer? Answer)
    where TAnswer : class
{
    /// <summary>For a command in a session: what the session made of it.</summary>
    public SessionVerdict? Verdict { get; init; }

    /// <summary>For a <see cref="HandlerChange"/>: why it had no effect, or null.</summary>
    public string? Refusal { get; init; }
}
