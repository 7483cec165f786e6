using Akka.Event;

namespace AkkaRaft.Messages;

/// <summary>Asks a host for its state machines. Each supervisor answers, even while its server is down, and so does each region.</summary>
internal sealed record ListStateMachines : IRaftWireMessage, IDeadLetterSuppression;

internal sealed record StateMachineList(IReadOnlyList<ListedStateMachine> Items) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>Where a host answers whatever it runs: its default server or a stand-in for that, and its regions.</summary>
    public static readonly string[] AnyHostPaths = ["/user/raft", $"/user/{RegionRequest.ActorNameOf("*")}"];

    /// <summary>The names of the host's regions.</summary>
    public IReadOnlyList<string> Regions { get; init; } = [];
}

/// <summary>A state machine's name, and the path of its supervisor, such as <c>/user/raft-payments</c>.</summary>
internal sealed record ListedStateMachine(string Name, string Path);
