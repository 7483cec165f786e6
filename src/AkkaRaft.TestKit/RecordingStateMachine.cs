using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.StateMachines;

namespace AkkaRaft.TestKit;

/// <summary>A command that a server has applied without an exception, as read back from the log.</summary>
public sealed record AppliedCommand(LogIndex Index, object Command)
{
    /// <summary>In a spec of a region, the id of the entity that has got the command; otherwise null.</summary>
    public string? Entity { get; init; }
}

/// <summary>Wraps a test's state machine to record its commands, and forwards each optional interface that it implements.</summary>
internal class RecordingStateMachine(IStateMachine inner, StateMachineRecord record, DeterminismCheck? check)
    : ITimedStateMachine, IHistoryStateMachine, IVersionedStateMachine, IStateDigest, ICheckedStateMachine, IWithContext,
        IAlarmStateMachine, IStateMachineWrapper
{
    /// <summary>
    /// The cached digest, or the exception from computing it. The kit asks after each step, and a cyclic state takes seconds to fail.
    /// </summary>
    private Lazy<string>? _digest;
    private RecordingContext? _context;

    public IStateMachineContext Context
    {
        get => _context?.Server ?? throw new InvalidOperationException("The server has not set the context yet.");
        set
        {
            _context = new RecordingContext(value);
            record.Context = value as StateMachineContext;
            record.Context?.Tables.OnRead = _context.OnRead;
            (inner as IWithContext)?.Context = _context;
        }
    }

    public IStateMachine Inner => inner;

    public long BuildId => record.BuildId;

    public bool HasEntities => inner is IStateMachineWrapper { HasEntities: true };

    public bool ApplyIsAtomic => inner.ApplyIsAtomic;

    public string Digest => (_digest ??= new Lazy<string>(ComputeDigest)).Value;

    public string? Alarm => (inner as IAlarmStateMachine)?.Alarm;

    public bool NeedsTime => inner is ITimedStateMachine { NeedsTime: true };

    public int LatestVersion => (inner as IVersionedStateMachine)?.LatestVersion ?? 1;

    public string StateMachineName => inner.StateMachineName;

    public Type CommandType => inner.CommandType;

    public Type QueryType => inner.QueryType;

    public static RecordingStateMachine Around(Func<IStateMachine> code, StateMachineRecord record, DeterminismCheck? check)
    {
        var inner = code();
        record.OnStarted();
        return inner is ISnapshotStateMachine machine
            ? new WithSnapshots(machine, code, record, check)
            : new RecordingStateMachine(inner, record, check);
    }

    public void AdvanceTime(LogIndex index, TimeSpan now)
    {
        if (inner is ITimedStateMachine)
        {
            Run(machine => ((ITimedStateMachine)machine).AdvanceTime(index, now));
        }
    }

    public void BeginHistory(LogIndex index, HistoryStart history) =>
        RunChange(nameof(BeginHistory), machine => (machine as IHistoryStateMachine)?.BeginHistory(index, history));

    public void UseVersion(int version) => Run(machine => (machine as IVersionedStateMachine)?.UseVersion(version), version);

    public void Migrate(int version) => RunChange(nameof(Migrate), machine => (machine as IVersionedStateMachine)?.Migrate(version));

    public int VersionFor(object command) => (inner as IVersionedStateMachine)?.VersionFor(command) ?? 1;

    public object? Apply(LogIndex index, object command)
    {
        var read = record.ReaderOfCommand();
        _digest = null;

        // Drop the answers to queries, and to a command that failed.
        _context?.TakeAnswers();
        var result = inner.Apply(index, command);
        record.Add(new AppliedCommand(index, EntityMessage.ContentOf(read())) { Entity = (command as EntityMessage)?.Id }, result);
        if (check is not null)
        {
            check.Add(index, read, _context?.TakeAnswers());
            record.StateProblem ??= SnapshotProblemAfter($"{EntityMessage.ContentOf(command).GetType().Name} at entry {index}");
        }

        return result;
    }

    public ICheckedCapture? CaptureChecked() => (inner as ICheckedStateMachine)?.CaptureChecked();

    public Acceptance Accepts(object command) => inner.Accepts(command);

    public object? Query(object query) => inner.Query(query);

    private string ComputeDigest() => (check is null ? (inner as IStateDigest)?.Digest : StateDigests.Of(inner)) ?? "";

    private string? SnapshotProblemAfter(string step)
    {
        try
        {
            using var capture = CaptureChecked();
            using var snapshot = new MemoryStream();
            capture?.WriteTo(snapshot);
            capture?.ReadBack(new MemoryStream(snapshot.ToArray()));
            return null;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The user's constructors and converters can throw anything.
            return $"After {step}, the state would not survive a snapshot: {cause.Message}";
        }
    }

    private void RunChange(string name, Action<IStateMachine> step)
    {
        Run(step);
        if (check is not null)
        {
            record.StateProblem ??= SnapshotProblemAfter(name);
        }
    }

    private void Run(Action<IStateMachine> step, int? activeVersion = null)
    {
        _digest = null;
        _context?.TakeAnswers();
        step(inner);
        check?.Add(step, activeVersion, _context?.TakeAnswers());
    }

    private sealed class WithSnapshots(
        ISnapshotStateMachine inner, Func<IStateMachine> code, StateMachineRecord record, DeterminismCheck? check)
        : RecordingStateMachine(inner, record, check), ISnapshotStateMachine, ISpareSource
    {
        public bool VerifiesSnapshots => inner.VerifiesSnapshots;

        /// <summary>Creates another instance of the test's state machine, or returns null if the factory returns the same one.</summary>
        /// <remarks>A spare is not recorded, because it would look like a restart of the server.</remarks>
        public IStateMachine? CreateSpare()
        {
            var spare = code();
            return ReferenceEquals(spare, inner) ? null : spare;
        }

        public IStateCapture Capture() => inner.Capture();

        public void Restore(Stream source)
        {
            var snapshot = new MemoryStream();
            source.CopyTo(snapshot);
            Run(machine => ((ISnapshotStateMachine)machine).Restore(new MemoryStream(snapshot.ToArray())));
        }
    }
}
