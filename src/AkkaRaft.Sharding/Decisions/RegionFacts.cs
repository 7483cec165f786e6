using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Says whether the nodes and replicas of a region can do their work, as one node sees them.</summary>
internal sealed class RegionFacts(IReadOnlyDictionary<NodeId, NodeInfo> nodes)
{
    private static readonly NodeInfo Unknown = new(Address: "", IsUp: false);

    public IEnumerable<KeyValuePair<NodeId, NodeInfo>> All => nodes;

    public NodeInfo this[NodeId node] => nodes.GetValueOrDefault(node, Unknown);

    /// <summary>Whether a replica is a voter that takes part in commits.</summary>
    public bool Replicates(PlacementMap map, int group, ReplicaId replica)
    {
        var node = this[replica.Node];

        // A node says nothing about a replica that it has not heard of.
        var isKnown = node.MapVersion >= map.Version || !map[group].IsArriving(replica);
        return node is { IsUp: true, Trouble: < NodeTrouble.JournalFails } && isKnown && !node.Behind.Contains(group);
    }

    /// <summary>Whether a replica takes part in commits, and could also lead and serve.</summary>
    public bool Works(PlacementMap map, int group, ReplicaId replica) =>
        Replicates(map, group, replica) && !this[replica.Node].Unhealthy.Contains(group);

    public int WorkingVoters(PlacementMap map, int group) => map[group].All.Count(replica => Works(map, group, replica));

    /// <summary>Returns what a replica's node reports about it if it is stuck; otherwise null.</summary>
    public Stuck? StuckOf(int group, ReplicaId replica) => this[replica.Node] is { IsUp: true, Stuck.Count: > 0 } node
        ? node.Stuck.FirstOrDefault(stuck => stuck.Group == group && stuck.Replica == replica.Number)
        : null;

    /// <summary>Returns why a node can take no replica of any group, or null.</summary>
    public string? WhyNoReplicas(NodeId id) => this[id] switch
    {
        { IsUp: false } => $"{id} is unreachable",
        { IsStopping: true } => $"{id} is stopping",
        { CanStore: false } node => $"{id}: {NodeInfo.Describe(node.Trouble)}",
        _ => null,
    };
}
