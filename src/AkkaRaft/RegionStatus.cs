using AkkaRaft.Core;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>The nodes and groups of a region of entities (AkkaRaft.Sharding), as one node sees them.</summary>
/// <param name="Name">The region's name.</param>
/// <param name="Node">The id of the node that answers. That of a proxy is not among the nodes.</param>
/// <param name="Nodes">The nodes, sorted by id. Empty until the region is formed.</param>
/// <param name="Groups">The group that stores the placement, and then the groups of entities in order.</param>
public sealed record RegionStatus(string Name, string Node, IReadOnlyList<RegionNode> Nodes, IReadOnlyList<RegionGroup> Groups)
    : IPipedResult
{
    /// <summary>Why the node is not part of a region yet, or why its region has stopped; otherwise null.</summary>
    public string? WaitReason { get; init; }

    /// <summary>
    /// Whether the node waits for a first formation, and has heard of no node with data. A region is like that while a rolling update adds
    /// it. Backups of the host's other regions then leave it out.
    /// </summary>
    public bool IsUnformed { get; init; }

    /// <summary>Identifies the region's data: it is chosen when the region is formed or restored. It is 0 until then.</summary>
    public long History { get; init; }

    /// <summary>Why replicas that should move do not move, with repairs first. Empty if nothing is held up.</summary>
    public IReadOnlyList<string> BlockedMoves { get; init; } = [];

    /// <summary>The groups that have a problem, with the worst first.</summary>
    public IEnumerable<RegionGroup> GroupsWithProblems => Groups.Where(group => group.Health != GroupHealth.Healthy)
        .OrderByDescending(group => group.Health)
        .ThenBy(group => group.WorkingVoters);

    /// <summary>The groups that hold entities.</summary>
    public IEnumerable<RegionGroup> EntityGroups => Groups.Where(group => group.Number != RegionGroup.Placement);

    /// <summary>How many groups of entities have a replica on a node, or are moving one there.</summary>
    public int ReplicasOn(string node) => EntityGroups.Count(group => group.Nodes.Contains(node));

    /// <summary>How many groups still use a node, including the placement group. A removed node may be stopped once this is 0.</summary>
    public int GroupsUsing(string node) => Groups.Count(group => group.Nodes.Contains(node) || group.Leaving.Contains(node));

    /// <summary>How many groups of entities a node leads.</summary>
    public int LeadersOn(string node) => EntityGroups.Count(group => group.Leader == node);
}

/// <summary>A node of a region.</summary>
/// <param name="Id">Eight hexadecimal digits. The id belongs to the data directory, and stays the same if the address changes.</param>
/// <param name="Address">The last known address of its actor system.</param>
/// <param name="State">Whether it should hold replicas.</param>
/// <param name="IsReachable">Whether the answering node has a working link to it.</param>
public sealed record RegionNode(string Id, string Address, RegionNodeState State, bool IsReachable)
{
    /// <summary>The node's build (see <see cref="RaftStatus.BuildId"/>). Empty if the node is unreachable.</summary>
    public string BuildId { get; init; } = "";

    /// <summary>The node's worst problem, such as a full disk, a wrong certificate or backups that fail; otherwise null.</summary>
    public string? Problem { get; init; }
}

/// <summary>Whether a node of a region should hold replicas.</summary>
public enum RegionNodeState
{
    /// <summary>The node holds its share of the replicas.</summary>
    Active,

    /// <summary>
    /// The node has been unreachable for too long, or a new node has its address. Its replicas are being replaced. It becomes active if it
    /// returns.
    /// </summary>
    Lost,

    /// <summary>
    /// An operator has removed the node. Its replicas move to other nodes, and it gets no new ones, even if it returns later.
    /// </summary>
    Removed,
}

/// <summary>A Raft group of a region.</summary>
/// <param name="Number">The shard id of its entities, or <see cref="Placement"/>.</param>
/// <param name="Nodes">The ids of the nodes that should hold its replicas, with the preferred leader first.</param>
/// <param name="Leader">The id of the leader's node; null if no reachable node leads it.</param>
/// <param name="Term">The highest term among its reachable replicas.</param>
public sealed record RegionGroup(int Number, IReadOnlyList<string> Nodes, string? Leader, Term Term) : IPipedResult
{
    /// <summary>The number of the group that stores the placement.</summary>
    public const int Placement = -1;

    /// <summary>Whether one of the group's replicas is being replaced, or is being filled after a restore or a recovery.</summary>
    public bool IsMoving { get; init; }

    /// <summary>The ids of those <see cref="Nodes"/> whose replicas the current move has created. They may have no data yet.</summary>
    public IReadOnlyList<string> Arriving { get; init; } = [];

    /// <summary>The ids of the nodes whose replicas are being replaced. They may still vote.</summary>
    public IReadOnlyList<string> Leaving { get; init; } = [];

    /// <summary>
    /// How many of the group's voters are reachable, caught up with the leader, and healthy. A healthy group has three.
    /// </summary>
    public int WorkingVoters { get; init; }

    /// <summary>How severe the group's <see cref="Problem"/> is.</summary>
    public GroupHealth Health { get; init; }

    /// <summary>The group's worst problem; null if the group is healthy.</summary>
    public string? Problem { get; init; }
}

/// <summary>How well a group of a region works, from the best to the worst.</summary>
public enum GroupHealth
{
    /// <summary>The group has a leader and three working voters, so any one of its nodes may stop.</summary>
    Healthy,

    /// <summary>The group has a leader and three working voters, but a replica reports a problem, such as snapshots that fail.</summary>
    Warning,

    /// <summary>The group has fewer than three working voters, because a node is unreachable or a replica is catching up.</summary>
    Degraded,

    /// <summary>A replica is down or unhealthy, or the group rejects commands.</summary>
    Faulty,

    /// <summary>No reachable node leads the group.</summary>
    Leaderless,
}
