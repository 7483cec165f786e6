using System.Collections.Immutable;

namespace AkkaRaft.Sharding.Placement;

/// <summary>
/// Computes the next placement from what the placement group's leader sees. It is a pure function. Repairs come first, then an even number
/// of replicas, then an even number of leaders. Akka.Cluster's downing is no input: a node that restarts is downed too.
/// </summary>
internal sealed class Planner(IReadOnlyDictionary<NodeId, NodeFacts> facts, TimeSpan replaceAfter, int maxMoves)
{
    private readonly int _newestRules = facts.Values.Where(node => node.IsUp).Select(node => node.RulesVersion).DefaultIfEmpty().Max();

    /// <summary>Returns the same instance if nothing should change.</summary>
    /// <param name="map">The current placement.</param>
    /// <param name="settled">The moves that the groups' leaders have completed.</param>
    public PlacementMap Plan(PlacementMap map, IEnumerable<SettledMove> settled)
    {
        map = FinishMoves(map, settled);
        map = AdmitNodes(map);
        var expected = map.Nodes.Where(node => node.State == RegionNodeState.Active).ToList();
        if (2 * expected.Count(node => IsUp(node.Id)) <= expected.Count)
        {
            // It is more likely that this side of the network is at fault than that most nodes are gone.
            return map;
        }

        map = GiveUpOnNodes(map);
        map = Repair(map);

        // A node that is only restarting, or that awaits its upgrade, must find its replicas where it left them.
        if (map.Nodes.All(node => node.State != RegionNodeState.Active || MayReceive(node)))
        {
            map = EvenOutReplicas(map);
            map = map.Groups.Any(group => group.IsMoving) ? map : EvenOutLeaders(map);
        }

        return map;
    }

    private static PlacementMap FinishMoves(PlacementMap map, IEnumerable<SettledMove> settled)
    {
        foreach (var (group, newest) in settled.Where(move => move.Group >= RegionGroup.Placement && move.Group < map.GroupCount))
        {
            if (map[group].IsMoving && map[group].Newest.Number == newest)
            {
                map = map.With(group, map[group] with { Leaving = [], Seed = null });
            }
        }

        return map;
    }

    private PlacementMap AdmitNodes(PlacementMap map)
    {
        foreach (var (id, seen) in facts.Where(pair => pair.Value.IsUp))
        {
            var known = map.Find(id);
            var node = new PlacedNode(id, seen.Address, known?.State == RegionNodeState.Removed ? known.State : RegionNodeState.Active);
            if (known is null && !map.Abandoned.Contains(id) && seen.IsClusterMember && !seen.IsStopping && !IsTaken(map, seen.Address))
            {
                map = GiveUpOnFormerIds(map, seen.Address).With(node);
            }
            else if (known is not null && node != known)
            {
                map = map.With(node);
            }
        }

        return map;
    }

    /// <summary>After a quick restart, the former id still counts as up for a moment. The new one must wait, or it would not replace it.</summary>
    private bool IsTaken(PlacementMap map, string address) => map.Nodes.Any(node => node.IsAt(address) && IsUp(node.Id));

    /// <summary>A new id at the address of a silent node is that node without its data. Waiting for the old id would be in vain.</summary>
    private PlacementMap GiveUpOnFormerIds(PlacementMap map, string address)
    {
        foreach (var former in map.Nodes.Where(node => node.IsAt(address) && node.State == RegionNodeState.Active && !IsUp(node.Id)))
        {
            map = map.With(former with { State = RegionNodeState.Lost });
        }

        return map;
    }

    private PlacementMap GiveUpOnNodes(PlacementMap map)
    {
        foreach (var node in map.Nodes.Where(node => !IsUp(node.Id) && facts.GetValueOrDefault(node.Id)?.DownFor >= replaceAfter))
        {
            if (node.State == RegionNodeState.Active)
            {
                map = map.With(node with { State = RegionNodeState.Lost });
            }
            else if (map.Groups.All(group => group.On(node.Id) is null))
            {
                map = map with { Nodes = map.Nodes.Remove(node) };
            }
        }

        return map;
    }

    private PlacementMap Repair(PlacementMap map)
    {
        var unwanted = map.Nodes.Where(node => node.State != RegionNodeState.Active).Select(node => node.Id).ToHashSet();
        var room = RoomForMoves(map);
        foreach (var number in unwanted.Count > 0 ? map.Numbers : [])
        {
            // A group changes one replica at a time. But a move to a lost node would never end, so it is redirected.
            var group = map[number];
            var candidates = group.IsMoving ? Arriving(group) : group.Replicas;
            var from = candidates.FirstOrDefault(replica => unwanted.Contains(replica.Node) && !(group.IsMoving && IsUp(replica.Node)));
            if (room > 0 && from != default && HasQuorum(group) && LeastLoaded(map, group) is { } to)
            {
                map = map.With(number, group.Move(from, to));
                room--;
            }
        }

        return map;
    }

    /// <summary>The replicas of a moving group that may have no data yet.</summary>
    private static ImmutableArray<ReplicaId> Arriving(GroupPlacement group) =>
        group.Seed is { } seed ? group.Replicas.Remove(seed) : [group.Newest];

    private PlacementMap EvenOutReplicas(PlacementMap map)
    {
        for (var room = RoomForMoves(map); room > 0; room--)
        {
            var loads = Loads(map, group => group.Replicas);
            var (most, highest) = loads.MaxBy(load => load.Value);
            var (least, lowest) = loads.MinBy(load => load.Value);
            if (highest - lowest <= 1)
            {
                break;
            }

            // Moving a follower needs no change of leader.
            var movable = Enumerable.Range(0, map.GroupCount)
                .Where(number => !map[number].IsMoving && map[number].On(most) is not null && map[number].On(least) is null)
                .OrderBy(number => map[number].Replicas[0].Node == most);
            if (movable.Cast<int?>().FirstOrDefault() is not { } chosen)
            {
                break;
            }

            map = map.With(chosen, map[chosen].Move(map[chosen].On(most)!.Value, least));
        }

        return map;
    }

    private static PlacementMap EvenOutLeaders(PlacementMap map)
    {
        var loads = Loads(map, group => [group.Replicas[0]]);
        for (var number = 0; number < map.GroupCount; number++)
        {
            var group = map[number];
            if (!group.Replicas.All(replica => loads.ContainsKey(replica.Node)))
            {
                continue;
            }

            var leader = group.Replicas[0].Node;
            var best = group.Replicas.MinBy(replica => loads[replica.Node]);
            if (loads[leader] - loads[best.Node] > 1)
            {
                loads[leader]--;
                loads[best.Node]++;
                map = map.With(number, group.Prefer(best));
            }
        }

        return map;
    }

    /// <summary>Counts replicas by active node. The placement group is too small to count.</summary>
    private static Dictionary<NodeId, int> Loads(PlacementMap map, Func<GroupPlacement, IEnumerable<ReplicaId>> counted)
    {
        var counts = map.Groups.Skip(1).SelectMany(counted).CountBy(replica => replica.Node).ToDictionary();
        return map.Nodes.Where(node => node.State == RegionNodeState.Active)
            .ToDictionary(node => node.Id, node => counts.GetValueOrDefault(node.Id));
    }

    private NodeId? LeastLoaded(PlacementMap map, GroupPlacement group)
    {
        var targets = map.Nodes.Where(node => MayReceive(node) && group.On(node.Id) is null).ToList();
        var loads = targets.Count > 0 ? Loads(map, each => each.Replicas) : [];
        return targets.MinBy(node => loads[node.Id])?.Id;
    }

    /// <summary>Moves that cannot make progress do not count, or they would hold up the repairs of other groups.</summary>
    private int RoomForMoves(PlacementMap map) =>
        maxMoves - map.Groups.Count(group => group.IsMoving && Arriving(group).All(replica => IsUp(replica.Node)) && HasQuorum(group));

    private bool HasQuorum(GroupPlacement group)
    {
        if (group.Seed is { } seed)
        {
            return IsUp(seed.Node);
        }

        var withData = group.All.Where(replica => !(group.IsMoving && replica == group.Newest));
        return withData.Count(replica => IsUp(replica.Node)) > PlacementMap.ReplicasPerGroup / 2;
    }

    /// <summary>During an upgrade, only a node with the newest code can apply the rules of every group.</summary>
    private bool MayReceive(PlacedNode node) => node.State == RegionNodeState.Active
        && facts.GetValueOrDefault(node.Id) is { IsUp: true, IsStopping: false } seen && seen.RulesVersion == _newestRules;

    private bool IsUp(NodeId node) => facts.GetValueOrDefault(node) is { IsUp: true };
}

/// <summary>What the planner's node knows about a node, or about itself.</summary>
internal sealed record NodeFacts(string Address, bool IsUp)
{
    public TimeSpan DownFor { get; init; }

    /// <summary>Whether Akka.Cluster lists its address, with the region's role. Only a new node needs that.</summary>
    public bool IsClusterMember { get; init; }

    public bool IsStopping { get; init; }

    /// <summary>The latest version of the rules that its code supports.</summary>
    public int RulesVersion { get; init; }
}

/// <summary>A group's committed members are those of the placement whose newest replica has this number.</summary>
internal readonly record struct SettledMove(int Group, int Newest);
