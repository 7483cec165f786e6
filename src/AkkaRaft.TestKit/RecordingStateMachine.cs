using System.Collections.Concurrent;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.StateMachine;

namespace AkkaRaft.TestKit;

/// <summary>A command that a server has applied.</summary>
public sealed record AppliedCommand(LogIndex Index, object Command);

/// <summary>The commands applied since the server last started, and a gate that can block the next one.</summary>
internal sealed class StateMachineRecord
{
    private readonly ConcurrentQueue<AppliedCommand> _applied = new();
    private TaskCompletionSource? _hold;
    private volatile bool _isStopped;

    public Func<IStateMachine>? Code { get; set; }

    public ConcurrentQueue<DeterminismCheck> Checks { get; } = [];

    /// <summary>The first state that would not have come back from a snapshot as it was. It is kept across restarts.</summary>
    public string? StateProblem { get; set; }

    public bool IsHeld => Volatile.Read(ref _hold) is not null;

    public IReadOnlyList<AppliedCommand> Applied => _applied.ToArray();

    public void Hold() => Interlocked.CompareExchange(ref _hold, new TaskCompletionSource(), null);

    public void Release() => Interlocked.Exchange(ref _hold, null)?.SetResult();

    public void OnStarted()
    {
        _applied.Clear();
        _isStopped = false;
    }

    public void OnStopped()
    {
        _isStopped = true;
        Release();
    }

    public void Add(AppliedCommand command)
    {
        Volatile.Read(ref _hold)?.Task.Wait();
        _applied.Enqueue(_isStopped ? throw new OperationCanceledException("The server has crashed.") : command);
    }
}

internal class RecordingStateMachine(IStateMachine inner, StateMachineRecord record, DeterminismCheck? check)
    : ITimedStateMachine, IHistoryStateMachine, IVersionedStateMachine, IStateDigest, ICheckedStateMachine
{
    private string? _digest;

    public string Digest => _digest ??= (check is null ? (inner as IStateDigest)?.Digest : StateDigests.Of(inner)) ?? "";

    public bool NeedsTime => inner is ITimedStateMachine { NeedsTime: true };

    public int LatestRules => (inner as IVersionedStateMachine)?.LatestRules ?? 1;

    public Type CommandType => inner.CommandType;

    public Type QueryType => inner.QueryType;

    public static RecordingStateMachine Around(IStateMachine inner, StateMachineRecord record, DeterminismCheck? check)
    {
        record.OnStarted();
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

    public void BeginHistory(LogIndex index, HistoryStart history) =>
        Run(machine => (machine as IHistoryStateMachine)?.BeginHistory(index, history));

    public void UseRules(int version) => Run(machine => (machine as IVersionedStateMachine)?.UseRules(version), version);

    public int RulesFor(object command) => (inner as IVersionedStateMachine)?.RulesFor(command) ?? 1;

    public object? Apply(LogIndex index, object command)
    {
        record.Add(new AppliedCommand(index, command));
        _digest = null;
        var result = inner.Apply(index, command);
        check?.Add(index, command);
        if (check is not null && record.StateProblem is null && BeginCheck()() is { } problem)
        {
            record.StateProblem = $"After {command.GetType().Name} at entry {index}, the state would not survive a snapshot: {problem}";
        }

        return result;
    }

    public Func<string?> BeginCheck() => (inner as ICheckedStateMachine)?.BeginCheck() ?? (() => null);

    public Acceptance Accepts(object command) => inner.Accepts(command);

    public object? Query(object query) => inner.Query(query);

    private void Run(Action<IStateMachine> step, int? rules = null)
    {
        _digest = null;
        step(inner);
        check?.Add(step, rules);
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

    public void Restore(Stream source) => _commands = new BinaryReader(source).ReadInt32();

    private sealed class Captured(int commands) : IStateCapture
    {
        public void WriteTo(Stream target) => new BinaryWriter(target).Write(commands);
    }
}
