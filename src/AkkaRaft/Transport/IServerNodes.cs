using Akka.Actor;

namespace AkkaRaft.Transport;

/// <summary>Lists the nodes that may run a server.</summary>
internal interface IServerNodes
{
    string WhyNone { get; }

    /// <summary>Returns the nodes that have the discovery role, which may include this node. Thread-safe.</summary>
    IReadOnlyList<ServerNode> Current();
}

/// <summary>An Akka.Cluster node that may run a server. <c>IsSettled</c> means that it is reachable and not about to leave.</summary>
internal sealed record ServerNode(Address Address, long Uid, bool IsSettled = false, bool IsOlder = false);
