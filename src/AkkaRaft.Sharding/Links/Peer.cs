using Akka.Actor;
using AkkaRaft.Remoting;
using AkkaRaft.Sharding.Placement;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Links;

/// <summary>Another node of the region.</summary>
internal sealed class Peer(NodeId id, Address address, ContactGapWatch watch, TimeSpan now)
{
    public NodeId Id => id;

    public Address Address { get; set; } = address;

    public ContactGapWatch Watch => watch;

    /// <summary>The sender of its last beat. It is used only while the link is up, because it is useless after a restart.</summary>
    public IActorRef Speaker { get; set; } = ActorRefs.Nobody;

    /// <summary>Its last beat; an empty one until the first arrives.</summary>
    public Proto.Beat Beat { get; set; } = new();

    public bool IsUp { get; set; }

    /// <summary>When the link last went up or down, or when this node first learned of the peer.</summary>
    public TimeSpan Since { get; set; } = now;

    /// <summary>When to send it the placement, if its copy is still older by then. Null while it is current.</summary>
    public TimeSpan? MapDueAt { get; set; }
}
