using System.Collections.Immutable;
using AkkaRaft.Core.Membership;
using AkkaRaft.Settings;

namespace AkkaRaft.Sharding.Placement;

/// <summary>
/// Which node holds which replica. The placement group commits each version after the first. Every node keeps a copy and passes it on, so
/// the other groups start and run without that group.
/// </summary>
/// <param name="History">Identifies the region: it is chosen when the region is formed or restored.</param>
/// <param name="Version">Starts at 1, and rises by one with each change. A recovery of the placement group makes it jump.</param>
/// <param name="Nodes">The nodes.</param>
/// <param name="Groups">The placement group, and then the groups of entities.</param>
internal sealed record PlacementMap(long History, long Version, ImmutableArray<PlacedNode> Nodes, ImmutableArray<GroupPlacement> Groups)
{
    public const int ReplicasPerGroup = 3;
    public const int Majority = (ReplicasPerGroup / 2) + 1;

    /// <summary>The number of the replica that a restore fills. It follows those that would begin an empty group.</summary>
    public const int RestoredReplica = ReplicasPerGroup + 1;

    /// <summary>
    /// How far a recovery raises the version at least: far more changes than lost nodes can have committed without any survivor hearing of
    /// them.
    /// </summary>
    public const long RecoveryJump = 1 << 20;

    // The placement must fit into a frame. The oldest ids are the least likely to return.
    private const int MaxAbandoned = 64;
    private const int MaxRetired = 512;

    /// <summary>Whether the region began with a backup.</summary>
    public bool IsRestored { get; init; }

    /// <summary>The <see cref="FirstHistory"/> of the region that the backup was taken from, or 0.</summary>
    public long Origin { get; init; }

    /// <summary>The history in which empty nodes formed this region. All restores of its data keep it.</summary>
    public long FirstHistory => Origin != 0 ? Origin : History;

    /// <summary>
    /// The <see cref="ClusterFormat"/> that all nodes read. The groups may use no later one, because their replicas can move to any node.
    /// </summary>
    public int Format { get; init; } = ClusterFormat.Base;

    /// <summary>The format of the first placement, and so of each group's first configuration.</summary>
    public int FirstFormat { get; init; } = ClusterFormat.Base;

    /// <summary>The nodes of the first placement, in its order.</summary>
    public ImmutableArray<NodeId> FirstNodes { get; init; } = [];

    /// <summary>The groups of the <see cref="SampleIds"/>, by the extractor that the region was formed with.</summary>
    public ImmutableArray<int> SampleGroups { get; init; } = [];

    /// <summary>The nodes that an operator has declared lost. Groups have gone on without them, so they must never return.</summary>
    public ImmutableArray<NodeId> Abandoned { get; init; } = [];

    /// <summary>The nodes that an operator has removed, and that have been silent for too long to stay in <see cref="Nodes"/>.</summary>
    public ImmutableArray<NodeId> Retired { get; init; } = [];

    /// <summary>Whether the region was formed with <see cref="RaftRegionOptions.SingleNode"/>. Each group then has one replica.</summary>
    public bool IsSingleNode => FirstNodes.Length == 1;

    /// <summary>The number of groups of entities.</summary>
    public int GroupCount => Groups.Length - 1;

    public IEnumerable<int> Numbers => Enumerable.Range(RegionGroup.Placement, Groups.Length);

    public GroupPlacement this[int group] => Groups[group - RegionGroup.Placement];

    /// <summary>How many replicas each group has in a region that begins on this many nodes.</summary>
    public static int ReplicasOn(int firstNodes) => firstNodes == 1 ? 1 : ReplicasPerGroup;

    /// <summary>Spreads the replicas and the leaders of a new region evenly.</summary>
    /// <param name="history">The region's history.</param>
    /// <param name="nodes">One node, or at least three.</param>
    /// <param name="groups">The number of groups of entities.</param>
    /// <param name="restoredOn">The node that has restored all groups from a backup, or null.</param>
    public static PlacementMap First(long history, IReadOnlyList<PlacedNode> nodes, int groups, NodeId? restoredOn)
    {
        ImmutableArray<NodeId> ids = [.. nodes.Select(node => node.Id)];
        var ofEntities = Enumerable.Range(0, groups).Select(group => restoredOn is { } seed ? Restored(group, seed) : Empty(group));
        return new PlacementMap(history, Version: 1, [.. nodes], [Empty(RegionGroup.Placement), .. ofEntities])
        {
            IsRestored = restoredOn is not null,
            FirstNodes = ids,
        };

        GroupPlacement Empty(int group) => new(FirstReplicas(ids, group), Leaving: []);

        GroupPlacement Restored(int group, NodeId seed)
        {
            var restored = new ReplicaId(seed, RestoredReplica);
            var replicas = FirstReplicas(ids, group)
                .Select(replica => replica.Node == seed ? restored : replica with { Number = RestoredReplica + replica.Number })
                .ToImmutableArray();
            return new GroupPlacement(replicas, replicas.Contains(restored) ? [] : [restored]) { Seed = restored };
        }
    }

    /// <summary>Returns the placement's version after a recovery of the placement group.</summary>
    /// <remarks>A history begins with the time. So two recoveries never choose the same version, and the later one wins.</remarks>
    public static long VersionAfterRecovery(long version, long history) => Math.Max(version + RecoveryJump, history);

    /// <summary>Records where the backup of a first placement comes from, if all nodes can keep that.</summary>
    /// <remarks>The placement is a replicated state. An earlier build would drop the field, and so have another digest.</remarks>
    public PlacementMap WithOrigin(long origin) => IsRestored && Format >= ClusterFormat.Origins ? this with { Origin = origin } : this;

    /// <summary>Whether this is the same region as another placement's, or a restore of it. A proxy follows no other.</summary>
    /// <remarks>A region in an earlier format cannot say which backup it has restored.</remarks>
    public bool Continues(PlacementMap former) => History == former.History
        || (IsRestored && (Format < ClusterFormat.Origins || FirstHistory == former.FirstHistory || FirstHistory == former.History));

    public long HistoryOf(int group) => this[group].History == 0 ? History : this[group].History;

    /// <summary>
    /// The replicas that began a group's history with an empty log; none if a restore or a recovery has begun it. A founder may first start
    /// long after the others have been replaced. It still needs them for its first configuration, because it cannot vote without one.
    /// </summary>
    public ImmutableArray<ReplicaId> FoundersOf(int group)
    {
        if (this[group].History != 0 || (IsRestored && group != RegionGroup.Placement))
        {
            return [];
        }

        return FirstReplicas(FirstNodes, group);
    }

    /// <summary>Whether a recovery has given up the nodes that a group needs, and has found no survivor to continue it.</summary>
    public bool IsStranded(GroupPlacement group) => group.Seed is { } seed
        ? Abandoned.Contains(seed.Node)
        : group.Replicas.Count(replica => Abandoned.Contains(replica.Node)) >= Majority;

    public PlacementMap Abandon(IReadOnlySet<NodeId> lost) => this with
    {
        Nodes = [.. Nodes.Select(node => lost.Contains(node.Id) ? node with { State = RegionNodeState.Removed } : node)],
        Abandoned = [.. Abandoned.Union(lost.OrderBy(node => node.Value)).TakeLast(MaxAbandoned)],
    };

    /// <summary>Marks a node as removed by an operator. Returns the same instance if it already is.</summary>
    /// <exception cref="InvalidOperationException">Too few nodes would remain.</exception>
    public PlacementMap Remove(NodeId id)
    {
        if (IsRemoved(id))
        {
            return this;
        }

        if (IsSingleNode)
        {
            throw new InvalidOperationException("The region has only this node. To move its data, restore a backup on other nodes.");
        }

        // The planner may have just forgotten a lost node.
        if (Find(id) is not { } node)
        {
            return Retire(id);
        }

        var others = Nodes.Count(other => other.Id != id && other.State == RegionNodeState.Active);
        return others >= ReplicasPerGroup
            ? With(node with { State = RegionNodeState.Removed })
            : throw new InvalidOperationException(
                $"Only {others} nodes would remain, and each group needs {ReplicasPerGroup}."
                + " Start another node first, and wait until the region lists it among its nodes.");
    }

    /// <summary>Drops a node that has no replicas from the list, but remembers it if an operator has removed it.</summary>
    public PlacementMap Forget(PlacedNode node) =>
        (node.State == RegionNodeState.Removed ? Retire(node.Id) : this) with { Nodes = Nodes.Remove(node) };

    public bool IsRemoved(NodeId id) => Find(id)?.State == RegionNodeState.Removed || Retired.Contains(id);

    /// <summary>The nodes that have a replica, or are getting one.</summary>
    public HashSet<NodeId> Holders() => [.. Groups.SelectMany(group => group.All).Select(replica => replica.Node)];

    /// <summary>Counts replicas by node. The placement group is too small to count.</summary>
    public Dictionary<NodeId, int> Loads(Func<GroupPlacement, IEnumerable<ReplicaId>> counted)
    {
        var counts = Groups.Skip(1).SelectMany(counted).CountBy(replica => replica.Node).ToDictionary();
        return Nodes.ToDictionary(node => node.Id, node => counts.GetValueOrDefault(node.Id));
    }

    public PlacedNode? Find(NodeId id) => Nodes.FirstOrDefault(node => node.Id == id);

    public PlacementMap With(int group, GroupPlacement placement) =>
        this with { Groups = Groups.SetItem(group - RegionGroup.Placement, placement) };

    public PlacementMap With(PlacedNode node) =>
        this with { Nodes = Find(node.Id) is { } former ? Nodes.Replace(former, node) : Nodes.Add(node) };

    /// <summary>Returns a group's replicas in the first placement.</summary>
    /// <remarks>Stored placements rely on this order, so it must never change. The placement group shares the nodes of group 0.</remarks>
    private static ImmutableArray<ReplicaId> FirstReplicas(ImmutableArray<NodeId> nodes, int group)
    {
        var first = group == RegionGroup.Placement ? 0 : group;
        var positions = Enumerable.Range(0, ReplicasOn(nodes.Length));
        return [.. positions.Select(at => new ReplicaId(nodes[(first + at) % nodes.Length], at + 1))];
    }

    private PlacementMap Retire(NodeId id) => this with { Retired = [.. Retired.Union([id]).TakeLast(MaxRetired)] };
}

/// <summary>A node of the region. Until it is seen again, its address has the protocol from before TLS was turned on or off.</summary>
internal sealed record PlacedNode(NodeId Id, string Address, RegionNodeState State)
{
    public bool HasAddress(string address) => NodeAddress.IsSameNode(Address, address);
}
