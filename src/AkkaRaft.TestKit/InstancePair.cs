using AkkaRaft.StateMachines;
using AkkaRaft.Tables;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>The two instances of a <see cref="DeterminismCheck"/>. They have the same state, with hash tables in opposite orders.</summary>
internal sealed class InstancePair : IDisposable
{
    private readonly Func<IStateMachine> _code;
    private readonly PayloadCodec _codec;

    // An instance may keep an opened table in a field, so its tables must be the same object in each step.
    private readonly TableState _tables;
    private readonly TableState _tablesOfCopy;

    /// <summary>
    /// The objects of a twin of each value that this step reverses. The same code has built the twin, so any static or injected object that
    /// the value refers to is among them.
    /// </summary>
    private readonly HashSet<object> _shared = new(ReferenceEqualityComparer.Instance);
    private ReplayContext? _context;
    private ReplayContext? _contextOfCopy;
    private int _version = 1;

    /// <summary>Whether the state is still that of the previous version. Until a migration or a restore, it cannot be captured.</summary>
    private bool _isBetweenVersions;

    public InstancePair(Func<IStateMachine> code, PayloadCodec codec)
    {
        _code = code;
        _codec = codec;
        Replayed = code();
        Copy = code();
        _tables = new TableState(new MemoryRows()) { Reorder = KeepAsTwin };
        _tablesOfCopy = new TableState(new MemoryRows()) { Reorder = row => HashOrder.Reverse(row, _shared) };
    }

    /// <summary>The instance that is left as it is. It must take each step first, because its rows are the twins of the copy's.</summary>
    public IStateMachine Replayed { get; }

    public IStateMachine Copy { get; private set; }

    /// <summary>Prepares both instances for a step that may change the state.</summary>
    public void Prepare(ContextAnswers? answers)
    {
        RenewCopy(answers);
        _isBetweenVersions = false;
        GiveContexts(answers);
    }

    public void UseVersion(int version, Action<IStateMachine> step, ContextAnswers? answers)
    {
        if (version != _version)
        {
            // This is the last chance to copy the state that the migration will read.
            RenewCopy(answers);
            _isBetweenVersions = true;
            _version = version;
        }

        GiveContexts(answers);
        step(Replayed);
        step(Copy);
    }

    /// <summary>Returns a command as another server might read it. <paramref name="twin"/> was read from the same bytes.</summary>
    public object Reverse(object command, object twin)
    {
        KeepAsTwin(twin);
        return HashOrder.ReverseCommand(command, _shared);
    }

    /// <summary>Says what differs between the instances after a step, or returns null.</summary>
    public string? FindDifference()
    {
        if (StateDigests.Of(Replayed) != StateDigests.Of(Copy))
        {
            return "state";
        }

        if (_tables.Totals != _tablesOfCopy.Totals)
        {
            return "change of its tables";
        }

        return _context!.Requests.SequenceEqual(_contextOfCopy!.Requests) ? null : "sequence of timers and events";
    }

    public void Dispose()
    {
        _tables.Dispose();
        _tablesOfCopy.Dispose();
    }

    private void GiveContexts(ContextAnswers? answers)
    {
        _context = ReplayContext.GiveTo(Replayed, _tables, answers, _codec);
        _contextOfCopy = ReplayContext.GiveTo(Copy, _tablesOfCopy, answers, _codec);
    }

    private void RenewCopy(ContextAnswers? answers)
    {
        if (_isBetweenVersions)
        {
            return;
        }

        _shared.Clear();
        if (Replayed is ISnapshotStateMachine original)
        {
            // A server sets the context before it captures a state, even before the first step.
            GiveContexts(answers);
            var snapshot = SnapshotOf(original);
            KeepAsTwin(Restore(snapshot));
            Copy = Restore(snapshot);
        }
        else
        {
            KeepAsTwin(Replayed);
        }

        HashOrder.Reverse(Copy, _shared);
    }

    private object KeepAsTwin(object value)
    {
        ObjectGraph.Collect(value, _shared);
        return value;
    }

    private static byte[] SnapshotOf(ISnapshotStateMachine machine)
    {
        using var capture = machine.Capture();
        using var snapshot = new MemoryStream();
        capture.WriteTo(snapshot);
        return snapshot.ToArray();
    }

    private ISnapshotStateMachine Restore(byte[] snapshot)
    {
        var machine = (ISnapshotStateMachine)_code();
        (machine as IVersionedStateMachine)?.UseVersion(_version);
        machine.Restore(new MemoryStream(snapshot));
        (machine as IVersionedStateMachine)?.UseVersion(_version);
        return machine;
    }
}
