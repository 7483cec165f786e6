using System.Collections.Concurrent;
using AkkaRaft.Rules;

namespace AkkaRaft.TestKit;

/// <summary>The commands applied since the server last started, and the checks of its state machine.</summary>
internal sealed class StateMachineRecord(Action<AppliedCommand> onApplied)
{
    private readonly ConcurrentQueue<AppliedCommand> _applied = new();
    private readonly ConcurrentQueue<AppliedCommand> _unchecked = new();

    public Func<IStateMachine>? Code { get; set; }

    /// <summary>
    /// Stands for the fingerprint of <see cref="Code"/>. A test's versions are all in one assembly, and would have the same.
    /// </summary>
    public long Build { get; set; } = 1;

    public ConcurrentQueue<DeterminismCheck> Checks { get; } = [];

    /// <summary>The first state that would not have come back from a snapshot as it was. It is kept across restarts.</summary>
    public string? StateProblem { get; set; }

    /// <summary>The server's timers and events. Read it only while the server is idle.</summary>
    public StateMachineContext? Context { get; set; }

    public IReadOnlyList<AppliedCommand> Applied => _applied.ToArray();

    public void OnStarted() => _applied.Clear();

    public void Add(AppliedCommand command)
    {
        _applied.Enqueue(command);
        _unchecked.Enqueue(command);
        onApplied(command);
    }

    /// <summary>Returns the commands that were applied since the last call. Call it while the server is idle.</summary>
    public IReadOnlyList<AppliedCommand> TakeUnchecked()
    {
        var commands = _unchecked.ToArray();
        _unchecked.Clear();
        return commands;
    }
}
