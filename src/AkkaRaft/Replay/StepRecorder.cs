using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Replay;

/// <summary>Notes what the state machine does with one entry.</summary>
internal sealed class StepRecorder : IStateMachineObserver
{
    private List<StoredEvent>? _events;

    /// <summary>The command that has run, from the entry or from a timer; null if none has.</summary>
    public Command? Command { get; private set; }

    /// <summary>That command as the state machine has got it, and its result.</summary>
    public (object Command, object? Result)? Applied { get; private set; }

    /// <summary>The timer that the entry has fired, or null.</summary>
    public string? Timer { get; private set; }

    public Exception? Thrown { get; private set; }

    /// <summary>Forgets the earlier entries, and keeps events until <see cref="End"/>.</summary>
    public void Begin()
    {
        _events = [];
        Command = null;
        Applied = null;
        Timer = null;
    }

    /// <summary>Returns the events since <see cref="Begin"/>.</summary>
    public List<StoredEvent> End()
    {
        var events = _events!;
        _events = null;
        return events;
    }

    public void OnStarting(StateMachineFactory stateMachines)
    {
    }

    public void OnTimer(LogIndex index, string name, bool isRetry) => Timer = name;

    public void OnCommand(Command command) => Command = command;

    public void OnApplied(object command, object? result) => Applied = (command, result);

    public void OnPublished(StoredEvent stored) => _events?.Add(stored);

    public void OnThrew(LogEntry entry, object? command, Exception cause) => Thrown = cause;
}
