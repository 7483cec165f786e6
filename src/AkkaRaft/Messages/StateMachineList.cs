using Akka.Event;

namespace AkkaRaft.Messages;

/// <summary>Asks a host for its state machines. Each of their supervisors answers, even while its server is down.</summary>
internal sealed record ListStateMachines : IRaftWireMessage, IDeadLetterSuppression;

internal sealed record StateMachineList(IReadOnlyList<ListedStateMachine> Items) : IRaftWireMessage, IDeadLetterSuppression;

/// <summary>A state machine's name, and the path of its supervisor, such as <c>/user/raft-payments</c>.</summary>
internal sealed record ListedStateMachine(string Name, string Path);
