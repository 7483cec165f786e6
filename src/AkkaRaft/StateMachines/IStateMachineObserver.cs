using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.StateMachines;

/// <summary>Shows the TestKit or a replay what a state machine itself does not see. All calls are on the state machine's thread.</summary>
internal interface IStateMachineObserver
{
    /// <summary>Reports that the server is about to create its state machine. The factory reads commands as this server does.</summary>
    void OnStarting(StateMachineFactory stateMachines);

    /// <summary>Reports that an entry is about to fire this timer.</summary>
    void OnTimer(LogIndex index, string name, bool isRetry);

    /// <summary>Reports the bytes of the command that is applied next.</summary>
    void OnCommand(Command command);

    /// <summary>Reports that this command has succeeded.</summary>
    void OnApplied(object command, object? result)
    {
    }

    void OnPublished(StoredEvent stored);

    /// <summary>Reports that the user's code has thrown at an entry: in a command, a migration or a serializer.</summary>
    void OnThrew(LogEntry entry, object? command, Exception cause);
}
