using Akka.Actor;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Transport;

namespace AkkaRaft.Sharding.Links;

/// <summary>Another node of the region, and how to reach it.</summary>
internal sealed class Peer(NodeId id, Address address, AssociationMonitor watch, TimeSpan now) : KnownNode(id, now)
{
    public Address Address { get; set; } = address;

    public override string Location => $"{Address}";

    public AssociationMonitor Watch => watch;

    /// <summary>The size of the groups' messages that were sent to the node since its last heartbeat.</summary>
    public int BytesSinceHeartbeat { get; set; }

    /// <summary>
    /// The sender of the node's last heartbeat. It is used only while the link is up, because it is useless after a restart.
    /// </summary>
    public IActorRef Speaker { get; set; } = ActorRefs.Nobody;
}
