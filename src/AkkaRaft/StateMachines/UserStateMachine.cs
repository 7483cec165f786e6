using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Tables;
using AkkaRaft.Wire;

namespace AkkaRaft.StateMachines;

/// <summary>Connects the current instance of the user's state machine to the core's <see cref="ReplicatedState{TAnswer}"/>.</summary>
internal sealed class UserStateMachine : IStateMachineCode<Answer>, IDisposable
{
    private readonly RaftSettings _settings;
    private readonly StateMachineFactory _stateMachines;
    private readonly IStateMachineObserver? _observer;
    private readonly TableState _tables;

    public UserStateMachine(
        RaftSettings settings, StateMachineFactory stateMachines, IStateMachineObserver? observer, ResultCache<Answer>? results = null)
    {
        _settings = settings;
        _stateMachines = stateMachines;
        _observer = observer;
        _tables = new TableState(NewRows(settings)) { IsEarly = () => State!.Configuration.Format < ClusterFormat.ExactValues };
        observer?.OnStarting(stateMachines);
        State = new ReplicatedState<Answer>(this, settings.EventRetentionBytes, results)
        {
            OnPublished = observer is null ? null : observer.OnPublished,
            OnTimerEntry = OnTimerEntry,
        };
        Machine = WithContext(stateMachines.Create());
    }

    public ReplicatedState<Answer> State { get; }

    public IStateMachine Machine { get; private set; }

    public LogIndex LastApplied => State.LastApplied;

    public bool HasSnapshots => Machine is ISnapshotStateMachine;

    /// <summary>The digest of the timers, events and tables. Empty if there are none.</summary>
    public string ContextDigest => State.Context.Digest + _tables.Totals.Hash is not 0 and var hash ? $"{hash:x16}" : "";

    public bool ApplyIsAtomic => Machine.ApplyIsAtomic;

    public int DigestVersion => StateDigests.Version;

    public bool NeedsTime => Machine is ITimedStateMachine { NeedsTime: true };

    /// <summary>Creates an empty store for the rows of a state.</summary>
    public static IRowStore NewRows(RaftSettings settings) =>
        settings.StorageEngine is { } engine ? new WorkingCopy(engine, settings.SnapshotDirectory) : new MemoryRows();

    /// <summary>
    /// Stops the server if the rows on disk have failed. Call this before an exception is blamed on the user's code, which may have caught
    /// the engine's exception and thrown another.
    /// </summary>
    public void ThrowIfEngineFailed() => _tables.Store.ThrowIfFailed();

    /// <summary>Lets other threads read this instance. Call it only when the state may be read.</summary>
    public void Attach(LocalServer server)
    {
        _stateMachines.Attached = Machine as IAttachedStateMachine;
        _stateMachines.Attached?.Attach(server);
    }

    /// <summary>
    /// Returns the state machine's alarm, or null. Call this only when the state may be read. A mistake in the user's code becomes the
    /// alarm, and stops nothing.
    /// </summary>
    public string? ReadAlarm()
    {
        try
        {
            using var call = _tables.Begin(TableAccess.Read);
            var alarm = (Machine as IAlarmStateMachine)?.Alarm;
            call.Complete();
            return alarm;
        }
        catch (Exception cause)
        {
            ThrowIfEngineFailed();
            return $"the state machine cannot tell whether it has an alarm: {cause.GetType().Name}: {FailureText.MessageOf(cause)}";
        }
    }

    /// <summary>Captures the state. A backup is one file, so it is never linked.</summary>
    public WriteSnapshot Capture(bool isBackup)
    {
        var capture = State.Capture();
        var header = new SnapshotHeader(_settings.ClusterId, capture.LastIncludedIndex, capture.LastIncludedTerm, capture.Configuration)
        {
            StateMachineVersion = capture.StateMachineVersion,
            StateMachine = _stateMachines.Name,
            StateMachineTime = capture.StateMachineTime,
            Skipped = capture.Skipped,
            LastDecided = capture.LastDecided,
            LastFailedTimer = capture.LastFailedTimer,
            Leader = capture.Leader,
            Defaults = _stateMachines.Defaults.Capture(),
            Context = capture.Context,
            Rows = _tables.Totals,
        };
        var withoutRows = SnapshotReadBack.Capture((ISnapshotStateMachine)Machine, _stateMachines, header, capture.Sessions);
        return _tables.Store is WorkingCopy onDisk && !isBackup
            ? withoutRows with { Saved = onDisk.Save(header.Rows) }
            : withoutRows with { Rows = _tables.Store.TakeView() };
    }

    /// <summary>Switches to a restored instance, and returns the rest of its snapshot for the replicated state.</summary>
    public ReplicatedCapture<Answer> Replace(StateRestored restored)
    {
        var header = restored.Header;
        if (header.LastIncludedIndex == LogIndex.Zero && ReferenceEquals(restored.Machine, Machine))
        {
            throw new InvariantViolationException(
                $"The state must be rebuilt, but the factory has returned the same {Machine.GetType().Name} again. Create a new instance"
                + " in each call.");
        }

        Machine = WithContext(restored.Machine);
        _tables.Replace(restored.Rows, header.Rows);
        return new ReplicatedCapture<Answer>(header.LastIncludedIndex, header.LastIncludedTerm, header.Configuration, restored.Sessions)
        {
            StateMachineVersion = header.StateMachineVersion,
            StateMachineTime = header.StateMachineTime,
            Skipped = header.Skipped,
            LastDecided = header.LastDecided,
            LastFailedTimer = header.LastFailedTimer,
            Leader = header.Leader,
            Context = header.Context,
        };
    }

    public object Decode(Command command, object? request)
    {
        _observer?.OnCommand(command);
        return (request as IDecodedCommand)?.Decoded ?? _stateMachines.Decode(command, isCommand: true);
    }

    public object? Apply(LogIndex index, object command)
    {
        using var call = _tables.Begin(TableAccess.Command);
        var result = Machine.Apply(index, command);
        call.Complete();
        _observer?.OnApplied(command, result);
        if (command is IPrintableCommand printable)
        {
            _stateMachines.Outcomes.Add(index, printable.OutcomeOf(result));
        }

        return result;
    }

    public object? Query(object query)
    {
        using var call = _tables.Begin(TableAccess.Read);
        var result = Machine.Query(query);
        call.Complete();
        return result;
    }

    /// <summary>Enumerates a whole table. Each row is a read of its own, so the limit on ranges does not apply.</summary>
    public IEnumerable<KeyValuePair<TKey, TValue>> ReadAll<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull
    {
        var opened = new StateMachineContext(_stateMachines, State, _tables).Open(table);
        var declared = _stateMachines.Defaults.Tables;
        if (declared.Count > 0 && !declared.Contains(table.Name) && !Read(() => opened.Range(limit: 1).Any()))
        {
            throw new ArgumentException($"There is no table '{table.Name}'. The tables are {string.Join(", ", declared)}.", nameof(table));
        }

        using var rows = Read(() => opened.Range(int.MaxValue).GetEnumerator());
        Func<bool> moveNext = rows.MoveNext;
        while (Read(moveNext))
        {
            yield return rows.Current;
        }
    }

    public void AdvanceTime(LogIndex index, TimeSpan now)
    {
        using var call = _tables.Begin(TableAccess.Migration);
        (Machine as ITimedStateMachine)?.AdvanceTime(index, now);
        call.Complete();
    }

    public void BeginHistory(LogIndex index, long history)
    {
        var start = new HistoryStart(history);
        if (Machine is IWithContext)
        {
            State.Context.AdvanceTo(start.Time.UtcDateTime);
            State.Context.Events.ContinueAfter(start.ContinueAfter(State.Context.Events.Last));
        }

        using var call = _tables.Begin(TableAccess.Migration);
        (Machine as IHistoryStateMachine)?.BeginHistory(index, start);
        call.Complete();
    }

    public void RequireVersion(int version) => _stateMachines.RequireVersion(version);

    public void RequireDefaults(string defaults) => _stateMachines.Defaults.RequireOfLeader(defaults);

    public void UseVersion(int version) => (Machine as IVersionedStateMachine)?.UseVersion(version);

    public void Migrate(int version)
    {
        using var call = _tables.Begin(TableAccess.Migration);
        (Machine as IVersionedStateMachine)?.Migrate(version);
        call.Complete();
    }

    /// <summary>Serializes the result of a command or a query as an answer.</summary>
    public Answer AnswerOf(LogIndex index, object command, object? result)
    {
        // The result may be a range of a table, which is read only now.
        using var call = _tables.Begin(TableAccess.Read);
        var answer = _stateMachines.Codec.AnswerOf(index, result, command, _settings.MaxAnswerBytes);
        call.Complete();
        return answer;
    }

    /// <summary>
    /// Returns the answer for a failed command. The answer has no term, because servers apply the entry in different terms.
    /// </summary>
    public Answer FailureOf(string error) =>
        new FailureAnswer(0, new Rejection(Term.Zero, null, RejectionReason.CommandFailed) { Detail = error }, null, []);

    public EntryFailure Describe(LogEntry entry, object? command, Exception cause)
    {
        // Otherwise three servers with full disks would agree to skip a valid command.
        ThrowIfEngineFailed();
        _observer?.OnThrew(entry, command, cause);

        // A restart frees memory, and is often enough. If it is not, the state machine halts, so that an operator can skip the entry.
        if (OutOfMemory.IsCauseOf(cause) && _stateMachines.OutOfMemoryAt != entry.Index)
        {
            _stateMachines.OutOfMemoryAt = entry.Index;
            throw new InsufficientMemoryException(
                $"the process ran out of memory while applying entry {entry.Index}. It tries once more, and may need more memory", cause);
        }

        var description = $"{cause.GetType().Name}: {FailureText.Of(cause)} (applying {TextFor(entry.Payload, command)})";
        return new EntryFailure(entry.Index, ShortenedException.Of(cause), CommandFailedException.ErrorOf(cause), description)
        {
            Kind = $"{cause.GetType()}",
        };
    }

    public void Dispose() => _tables.Dispose();

    private T Read<T>(Func<T> read)
    {
        using var call = _tables.Begin(TableAccess.Read);
        var result = read();
        call.Complete();
        return result;
    }

    private void OnTimerEntry(LogIndex index, ReplicatedTimer? timer)
    {
        _stateMachines.FiredTimers.Add(index, timer?.Command, FiredTimers.LimitFor(_settings.Protocol));
        if (timer is not null)
        {
            _observer?.OnTimer(index, timer.Name, isRetry: timer.Period == TimeSpan.Zero && timer.Backoff > TimeSpan.Zero);
        }
    }

    private IStateMachine WithContext(IStateMachine machine)
    {
        (machine as IWithContext)?.Context = new StateMachineContext(_stateMachines, State, _tables);
        (machine as IAttachedStateMachine)?.FollowFormat(() => State.Configuration.Format);
        return machine;
    }

    private static string TextFor(EntryPayload payload, object? decoded) => (decoded, payload) switch
    {
        (EntityMessage entity, _) => $"{entity.Message.GetType().Name} of the entity '{entity.Id}'",
        (not null, _) => decoded.GetType().Name,
        (_, Command command) => $"a command with serializer {command.SerializerId}, manifest '{command.Manifest}'",
        (_, SessionCommand { Command: var command }) => TextFor(command, decoded: null),
        _ => payload.GetType().Name,
    };
}
