using System.Collections.Concurrent;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.StateMachines;

namespace AkkaRaft.TestKit;

/// <summary>The commands applied since the server last started, and the checks of its state machine.</summary>
internal sealed class StateMachineRecord(ServerId server, ClusterTrace trace, EventTap events, ThrownExceptions exceptions)
    : IStateMachineObserver
{
    private readonly ConcurrentQueue<AppliedCommand> _applied = new();
    private readonly ConcurrentQueue<AppliedCommand> _unchecked = new();
    private Command? _command;
    private FiredTimer? _lastTimer;

    public Func<IStateMachine>? Factory { get; set; }

    /// <summary>
    /// Stands for the fingerprint of <see cref="Factory"/>. A test's versions are all in one assembly, and would have the same.
    /// </summary>
    public long BuildId { get; set; } = 1;

    public bool ComparesStates { get; set; }

    public ConcurrentQueue<DeterminismCheck> Checks { get; } = [];

    /// <summary>The first state or result that would not have come back as it was. It is kept across restarts.</summary>
    public string? StateProblem { get; set; }

    /// <summary>The server's timers and events. Read it only while the server is idle.</summary>
    public StateMachineContext? Context { get; set; }

    /// <summary>Reads commands and queries as this server does. Null until it has started.</summary>
    public StateMachineFactory? StateMachines { get; private set; }

    public IReadOnlyList<AppliedCommand> Applied => _applied.ToArray();

    public void OnStarted() => _applied.Clear();

    /// <summary>
    /// Returns a function that reads the current command from its bytes again. A state machine owns the commands that it gets, and may
    /// change them. So each instance, and the test, needs a copy of its own.
    /// </summary>
    public Func<object> ReaderOfCommand()
    {
        var stateMachines = StateMachines!;
        var command = _command!;
        return () => stateMachines.Decode(command, isCommand: true);
    }

    public void Add(AppliedCommand command, object? result)
    {
        _applied.Enqueue(command);
        _unchecked.Enqueue(command);
        trace.OnApplied(server, command, TimerAt(command.Index), result);
    }

    /// <summary>Returns the commands that were applied since the last call. Call it while the server is idle.</summary>
    public IReadOnlyList<AppliedCommand> TakeUnchecked()
    {
        var commands = _unchecked.ToArray();
        _unchecked.Clear();
        return commands;
    }

    void IStateMachineObserver.OnStarting(StateMachineFactory stateMachines)
    {
        StateMachines = stateMachines;
        if (ComparesStates)
        {
            stateMachines.Codec.OnResultRefused = change => StateProblem ??= $"A result was not delivered: {change}";
        }
    }

    void IStateMachineObserver.OnTimer(LogIndex index, string name, bool isRetry) => _lastTimer = new FiredTimer(index, name, isRetry);

    void IStateMachineObserver.OnCommand(Command command) => _command = command;

    void IStateMachineObserver.OnPublished(StoredEvent stored) => events.OnEvent(server, stored);

    void IStateMachineObserver.OnThrew(LogEntry entry, object? command, Exception cause)
    {
        var isRetry = _lastTimer is { IsRetry: true } timer && timer.Index == entry.Index;
        var isFirst = !isRetry && exceptions.AddOfEntry(server, entry, cause);
        trace.OnFailed(server, new EntryThrew(entry.Index, command ?? entry.Payload.GetType().Name, TimerAt(entry.Index), cause), isFirst);
    }

    private string? TimerAt(LogIndex index) => _lastTimer?.Index == index ? _lastTimer.Name : null;

    private sealed record FiredTimer(LogIndex Index, string Name, bool IsRetry);
}
