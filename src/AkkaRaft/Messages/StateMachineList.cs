using Akka.Event;

namespace AkkaRaft.Messages;

/// <summary>Asks a host for its state machines. Each supervisor answers, even while its server is down, and so does each region.</summary>
internal sealed record ListStateMachines : IRaftWireMessage, IDeadLetterSuppression;

internal sealed record StateMachineList(IReadOnlyList<ListedStateMachine> Items) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>The names of the host's regions.</summary>
    public IReadOnlyList<string> Regions { get; init; } = [];
}

/// <summary>A state machine's name, and the path of its supervisor, such as <c>/user/raft-payments</c>.</summary>
internal sealed record ListedStateMachine(string Name, string Path);
