using Akka.Actor;
using Akka.Cluster;
using AkkaRaft.Remoting;

namespace AkkaRaft.Sharding.Links;

/// <summary>Lists the addresses at which Akka.Cluster expects the region's nodes. They are used only to find new nodes.</summary>
internal sealed class ClusterMembers(ActorSystem system, string? role)
{
    private readonly Cluster _cluster = Cluster.Get(system);

    public Address Self => _cluster.SelfAddress;

    public bool IsDowned => DownedNode.Is(system);

    /// <summary>The other members, reachable or not. A node that has been downed keeps its last view, which no longer counts.</summary>
    public IReadOnlyList<Address> Others() => _cluster.IsTerminated
        ? []
        : [.. _cluster.State.Members.Where(member => member.Address != Self && Counts(member)).Select(member => member.Address)];

    /// <summary>
    /// The other seed nodes, until this node has joined the Akka.Cluster. That can take five seconds, and they stand in for its members
    /// meanwhile. With a role there are none, because it is unknown whether they run the region.
    /// </summary>
    public IReadOnlyList<Address> SeedsWhileJoining()
    {
        var isJoining = !_cluster.IsTerminated && _cluster.State.Members.IsEmpty;
        return isJoining && role is null ? [.. _cluster.Settings.SeedNodes.Where(seed => seed != Self)] : [];
    }

    /// <summary>The nodes that this one greets. All of them must answer before it forms a new region.</summary>
    public IReadOnlyList<Address> Expected() => SeedsWhileJoining() is [_, ..] seeds ? seeds : Others();

    private bool Counts(Member member) => member.Status != MemberStatus.Down && (role is null || member.HasRole(role));
}
