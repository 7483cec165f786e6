using Akka.Actor;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Links;

/// <summary>Stands for a node's client of one group, so that a server can answer through the link as it would answer any actor.</summary>
internal sealed class ClientRef(IInternalActorRef node, Outbox outbox, NodeId client, int group) : MinimalActorRef
{
    public override ActorPath Path { get; } = node.Path / $"client-{client}";

    public override IActorRefProvider Provider => node.Provider;

    protected override void TellInternal(object message, IActorRef sender) => outbox.Add(client, group, message);
}
