using Akka.Actor;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>The actor paths at which an ordinary client, such as <c>akkaraft</c>, reaches the replicas. Any thread may use it.</summary>
internal sealed class ReplicaPaths(IActorRef nodeActor, PeerNodes peers)
{
    public static string ActorNameOf(int group, ReplicaId replica) => $"{replica.Node}-{NodeSetup.StreamOf(group, replica)}";

    /// <summary>Reads a node's id from itself, or from the name or the path of one of its replicas.</summary>
    public static NodeId NodeIn(string contact) => NodeId.In(contact[(contact.LastIndexOf('/') + 1)..]);

    /// <summary>Returns a replica's path, or null if its node is unknown.</summary>
    public string? Of(int group, ReplicaId replica) => peers.AddressOf(replica.Node) is { } address
        ? $"{address}{nodeActor.Path.ToStringWithoutAddress()}/{ActorNameOf(group, replica)}"
        : null;
}
