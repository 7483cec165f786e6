using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.StateMachine;

namespace AkkaRaft.TestKit;

/// <summary>A command that a server has applied.</summary>
public sealed record AppliedCommand(LogIndex Index, object Command);

/// <summary>The commands applied since the server last started, and a gate that can block the next one.</summary>
internal sealed class StateMachineRecord
{
    private readonly object _lock = new();
    private List<AppliedCommand> _applied = [];
    private bool _held;
    private bool _ended;

    public Func<IStateMachine>? Code { get; set; }

    public System.Collections.Concurrent.ConcurrentQueue<DeterminismCheck> Checks { get; } = [];

    public bool IsHeld
    {
        get
        {
            lock (_lock)
            {
                return _held;
            }
        }
    }

    public IReadOnlyList<AppliedCommand> Applied
    {
        get
        {
            lock (_lock)
            {
                return [.. _applied];
            }
        }
    }

    public void Hold()
    {
        lock (_lock)
        {
            _held = true;
        }
    }

    public void Release()
    {
        lock (_lock)
        {
            _held = false;
            Monitor.PulseAll(_lock);
        }
    }

    public void BeginLife()
    {
        lock (_lock)
        {
            _applied = [];
            _ended = false;
        }
    }

    public void EndLife()
    {
        lock (_lock)
        {
            _ended = true;
            _held = false;
            Monitor.PulseAll(_lock);
        }
    }

    public void Add(AppliedCommand command)
    {
        lock (_lock)
        {
            while (_held)
            {
                Monitor.Wait(_lock);
            }

            if (_ended)
            {
                throw new OperationCanceledException("The server has crashed.");
            }

            _applied.Add(command);
        }
    }
}

internal class RecordingStateMachine(IStateMachine inner, StateMachineRecord record, DeterminismCheck? check)
    : ITimedStateMachine, IHistoryStateMachine, IVersionedStateMachine, IStateDigest
{
    private string? _digest;

    public string Digest => _digest ??= (check is null ? (inner as IStateDigest)?.Digest : StateDigests.Of(inner)) ?? "";

    public bool NeedsTime => inner is ITimedStateMachine { NeedsTime: true };

    public int LatestRules => (inner as IVersionedStateMachine)?.LatestRules ?? 1;

    public Type CommandType => inner.CommandType;

    public Type QueryType => inner.QueryType;

    public static RecordingStateMachine Around(IStateMachine inner, StateMachineRecord record, DeterminismCheck? check)
    {
        record.BeginLife();
        return inner is ISnapshotStateMachine machine
            ? new WithSnapshots(machine, record, check)
            : new RecordingStateMachine(inner, record, check);
    }

    public void AdvanceTime(LogIndex index, TimeSpan now)
    {
        if (inner is ITimedStateMachine)
        {
            Run(machine => ((ITimedStateMachine)machine).AdvanceTime(index, now));
        }
    }

    public void BeginHistory(LogIndex index) => Run(machine => (machine as IHistoryStateMachine)?.BeginHistory(index));

    public void UseRules(int version)
    {
        _digest = null;
        (inner as IVersionedStateMachine)?.UseRules(version);
        check?.AddRules(version);
    }

    public int RulesFor(object command) => (inner as IVersionedStateMachine)?.RulesFor(command) ?? 1;

    public object? Apply(LogIndex index, object command)
    {
        record.Add(new AppliedCommand(index, command));
        _digest = null;
        var result = inner.Apply(index, command);
        check?.Add(index, command);
        return result;
    }

    public Acceptance Accepts(object command) => inner.Accepts(command);

    public object? Query(object query) => inner.Query(query);

    private void Run(Action<IStateMachine> step)
    {
        _digest = null;
        step(inner);
        check?.Add(step);
    }

    private sealed class WithSnapshots(ISnapshotStateMachine inner, StateMachineRecord record, DeterminismCheck? check)
        : RecordingStateMachine(inner, record, check), ISnapshotStateMachine
    {
        public IStateCapture Capture() => inner.Capture();

        public void Restore(Stream source)
        {
            var snapshot = new MemoryStream();
            source.CopyTo(snapshot);
            Run(machine => ((ISnapshotStateMachine)machine).Restore(new MemoryStream(snapshot.ToArray())));
        }
    }
}

internal sealed class EchoStateMachine : ISnapshotStateMachine, IStateDigest
{
    private int _commands;

    public string Digest => $"{_commands} commands";

    public object? Apply(LogIndex index, object command)
    {
        _commands++;
        return command;
    }

    public object? Query(object query) => _commands;

    public IStateCapture Capture() => new Captured(_commands);

    public void Restore(Stream source)
    {
        using var reader = new BinaryReader(source);
        _commands = reader.ReadInt32();
    }

    private sealed class Captured(int commands) : IStateCapture
    {
        public void WriteTo(Stream target)
        {
            using var writer = new BinaryWriter(target);
            writer.Write(commands);
        }
    }
}
