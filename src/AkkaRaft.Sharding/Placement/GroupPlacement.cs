using System.Collections.Immutable;

namespace AkkaRaft.Sharding.Placement;

/// <summary>The replicas of a group. A node has at most one of them.</summary>
/// <param name="Replicas">The members that it should have, with the preferred leader first.</param>
/// <param name="Leaving">Former replicas. They keep running until the group has committed a configuration without them.</param>
internal sealed record GroupPlacement(ImmutableArray<ReplicaId> Replicas, ImmutableArray<ReplicaId> Leaving)
{
    /// <summary>
    /// The replica that has the only copy after a restore or a recovery. It begins a new history as the only voter. Null once the group has
    /// all its voters.
    /// </summary>
    public ReplicaId? Seed { get; init; }

    /// <summary>The history that the group's last recovery has begun, or 0 if it has that of the region.</summary>
    public long History { get; init; }

    /// <summary>Identifies this set of replicas. It rises with each change, and a new replica gets it as its number.</summary>
    public int Generation
    {
        get => Math.Max(field, Newest.Number);
        init;
    }

    /// <summary>How many generations have passed since the group last had exactly the replicas of its placement.</summary>
    public int OpenChanges { get; init; }

    /// <summary>Whether the group's members may differ from <see cref="Replicas"/>.</summary>
    public bool IsMoving => OpenChanges > 0 || !Leaving.IsEmpty || Seed is not null;

    /// <summary>The replica that was created last.</summary>
    public ReplicaId Newest => Replicas.MaxBy(replica => replica.Number);

    public IEnumerable<ReplicaId> All => Replicas.Concat(Leaving);

    public ReplicaId? On(NodeId node) => All.Where(replica => replica.Node == node).Cast<ReplicaId?>().FirstOrDefault();

    public bool IsSameAs(GroupPlacement other) =>
        All.SequenceEqual(other.All) && Seed == other.Seed && Generation == other.Generation && OpenChanges == other.OpenChanges;

    /// <summary>Whether the current move has created a replica, so that it may have no data yet.</summary>
    public bool IsArriving(ReplicaId replica) =>
        Replicas.Contains(replica) && (Seed is { } seed ? replica != seed : replica.Number > Generation - OpenChanges);

    /// <summary>Replaces a replica with a new one, on a node that has none of this group.</summary>
    public GroupPlacement Move(ReplicaId from, NodeId to) => Replace(from, new ReplicaId(to, Generation + 1));

    /// <summary>Replaces a replica with one that was leaving. That is how a move is given up.</summary>
    public GroupPlacement TakeBack(ReplicaId from, ReplicaId leaving) => Replace(from, leaving).Drop(leaving);

    /// <summary>Replaces a replica with a new one, on the node of a damaged one, which is deleted at once.</summary>
    public GroupPlacement Rebuild(ReplicaId from, ReplicaId damaged) => Move(from, damaged.Node).Drop(damaged);

    /// <summary>Lets the node of a leaving replica delete it.</summary>
    public GroupPlacement Drop(ReplicaId leaving) => this with { Leaving = Leaving.Remove(leaving) };

    /// <summary>Ends a move, once the group has committed exactly these replicas.</summary>
    public GroupPlacement Settle() => this with { Leaving = [], Seed = null, OpenChanges = 0 };

    public GroupPlacement Prefer(ReplicaId leader) => this with { Replicas = [leader, .. Replicas.Remove(leader)] };

    private GroupPlacement Replace(ReplicaId from, ReplicaId to) => this with
    {
        Replicas = Replicas.Replace(from, to),
        Leaving = Leaving.Add(from),
        Generation = Generation + 1,
        OpenChanges = OpenChanges + 1,
    };
}
