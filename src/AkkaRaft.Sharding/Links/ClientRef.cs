using Akka.Actor;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Links;

/// <summary>
/// Stands for the client of one group on a node or a proxy, so that a server can answer through the link as it would answer any actor.
/// </summary>
/// <param name="node">This node's actor.</param>
/// <param name="outbox">Takes the answers.</param>
/// <param name="client">The node or proxy.</param>
/// <param name="group">The group.</param>
internal sealed class ClientRef(IInternalActorRef node, Outbox outbox, Recipient client, int group) : MinimalActorRef
{
    /// <summary>A proxy's own path, because the server reads a caller's permissions from its address.</summary>
    public override ActorPath Path { get; } = client.Proxy?.Path ?? node.Path / $"client-{client.Id}";

    public override IActorRefProvider Provider => node.Provider;

    protected override void TellInternal(object message, IActorRef sender) => outbox.Add(client, group, message);
}

/// <summary>
/// A node, or a proxy with its actor. A proxy can claim any id, so its answers go to the actor that has asked, and never to an id.
/// </summary>
internal readonly record struct Recipient(NodeId Id, IActorRef? Proxy = null);
