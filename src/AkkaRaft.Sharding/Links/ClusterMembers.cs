using Akka.Actor;
using Akka.Cluster;
using AkkaRaft.Transport;

namespace AkkaRaft.Sharding.Links;

/// <summary>
/// Lists the addresses at which Akka.Cluster expects the region's nodes. They are used only to find new nodes. A system without
/// Akka.Cluster has no members.
/// </summary>
internal sealed class ClusterMembers(ActorSystem system, string? role)
{
    private readonly Cluster? _cluster = IsIn(system) ? Cluster.Get(system) : null;

    public Address Self { get; } = ((ExtendedActorSystem)system).Provider.DefaultAddress;

    public bool IsDowned => DownedNode.Is(system);

    /// <summary>The other seed nodes.</summary>
    public IEnumerable<Address> Seeds => _cluster?.Settings.SeedNodes.Where(seed => seed != Self) ?? [];

    /// <summary>Whether a system has Akka.Cluster.</summary>
    public static bool IsIn(ActorSystem system) => ((ExtendedActorSystem)system).Provider is IClusterActorRefProvider;

    /// <summary>The other members, reachable or not. A node that has been downed keeps its last view, which no longer counts.</summary>
    /// <remarks>See tests/Upstream/akka-cluster-downed-node-keeps-its-members.sh.</remarks>
    public IReadOnlyList<Address> Others() => _cluster is { IsTerminated: false } cluster
        ? [.. cluster.State.Members.Where(member => member.Address != Self && Counts(member)).Select(member => member.Address)]
        : [];

    /// <summary>
    /// The other seed nodes, until this node has joined the Akka.Cluster. That can take five seconds, and they stand in for its members
    /// meanwhile. With a role there are none, because it is unknown whether they run the region.
    /// </summary>
    public IReadOnlyList<Address> SeedsWhileJoining()
    {
        var isJoining = _cluster is { IsTerminated: false, State.Members.IsEmpty: true };
        return isJoining && role is null ? [.. Seeds] : [];
    }

    /// <summary>The nodes that this one greets. All of them must answer before it forms a new region.</summary>
    public IReadOnlyList<Address> Expected() => SeedsWhileJoining() is [_, ..] seeds ? seeds : Others();

    private bool Counts(Member member) => member.Status != MemberStatus.Down && (role is null || member.HasRole(role));
}
