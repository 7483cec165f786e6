using Akka.Actor;
using Akka.Cluster;

namespace AkkaRaft.Sharding.Links;

/// <summary>Lists the addresses at which Akka.Cluster expects the region's nodes. They are used only to find new nodes.</summary>
internal sealed class ClusterMembers(ActorSystem system, string? role)
{
    private readonly Cluster _cluster = Cluster.Get(system);

    public Address Self => _cluster.SelfAddress;

    public bool IsDowned => _cluster.IsTerminated;

    /// <summary>The other members, reachable or not. A node that has been downed keeps its last view, which no longer counts.</summary>
    public IReadOnlyList<Address> Others() => _cluster.IsTerminated
        ? []
        : [.. _cluster.State.Members.Where(member => member.Address != Self && Counts(member)).Select(member => member.Address)];

    private bool Counts(Member member) => member.Status != MemberStatus.Down && (role is null || member.HasRole(role));
}
