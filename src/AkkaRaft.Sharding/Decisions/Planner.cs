using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Computes the next placement from what the placement group's leader sees. Repairs come first, then an even number of replicas, then an
/// even number of leaders. Akka.Cluster's downing is no input: a node that restarts is downed too.
/// </summary>
internal sealed class Planner(RegionFacts facts, RaftRegionOptions options)
{
    private readonly PlannerWaits _waits = new();

    /// <summary>What <see cref="Plan"/> has held back, and why.</summary>
    public IReadOnlyList<string> BlockedMoves => _waits.Lines;

    /// <summary>Returns the next placement, or the same instance if nothing should change. Call this once.</summary>
    /// <param name="map">The current placement.</param>
    /// <param name="settled">The moves that the groups' leaders have completed.</param>
    /// <param name="dropped">The replicas that they have removed in moves that go on.</param>
    public PlacementMap Plan(PlacementMap map, IEnumerable<Settled> settled, IEnumerable<Dropped> dropped)
    {
        map = settled.Aggregate(map, FinishMove);
        map = dropped.Aggregate(map, DropReplica);
        map = AdmitNodes(map);
        map = GiveUpOnNodes(map);
        map = RaiseFormat(map);
        var repairs = new Repairs(facts, options, _waits);
        map = repairs.Plan(map);
        return new Balancer(facts, options.MaxMoves, _waits).Plan(map, isRepairing: repairs.AreInProgress);
    }

    private static bool IsCurrentMove(PlacementMap map, int group, int generation) =>
        group >= RegionGroup.Placement && group < map.GroupCount && map[group].IsMoving && map[group].Generation == generation;

    private static PlacementMap FinishMove(PlacementMap map, Settled move) =>
        IsCurrentMove(map, move.Group, move.Newest) ? map.With(move.Group, map[move.Group].Settle()) : map;

    private static PlacementMap DropReplica(PlacementMap map, Dropped dropped)
    {
        if (!IsCurrentMove(map, dropped.Group, dropped.Generation))
        {
            return map;
        }

        var group = map[dropped.Group];
        var replica = group.Leaving.FirstOrDefault(leaving => leaving.Number == dropped.Replica);
        return replica == default ? map : map.With(dropped.Group, group.Drop(replica));
    }

    private PlacementMap AdmitNodes(PlacementMap map)
    {
        foreach (var (id, seen) in facts.All.Where(pair => pair.Value.IsUp))
        {
            var known = map.Find(id);
            var node = new PlacedNode(id, seen.Address, map.IsRemoved(id) ? RegionNodeState.Removed : RegionNodeState.Active);
            if (known is not null)
            {
                map = node == known ? map : map.With(node);
            }
            else if (map.Abandoned.Contains(id) || seen.IsStopping || seen.LatestFormat < map.Format || IsTaken(map, seen.Address))
            {
                continue;
            }
            else if (seen.IsClusterMember)
            {
                map = GiveUpOnFormerIds(map, seen.Address).With(node);
            }
            else
            {
                _waits.Add($"the new node at {seen.Address} is added once it is in the Akka.Cluster, and has accepted the placement");
            }
        }

        return map;
    }

    /// <summary>Gives the region the latest format that all its nodes read.</summary>
    private PlacementMap RaiseFormat(PlacementMap map)
    {
        // A node that is silent or stopping may be on its way back to its former build.
        var common = map.Nodes.Min(node => facts[node.Id] is { IsUp: true, IsStopping: false } running ? running.LatestFormat : 0);
        return common > map.Format ? map with { Format = common } : map;
    }

    /// <summary>Whether a node of the placement is up at an address.</summary>
    /// <remarks>
    /// After a quick restart, the former id still seems to be up. The new id must wait, or it would not replace the former one.
    /// </remarks>
    private bool IsTaken(PlacementMap map, string address) => map.Nodes.Any(node => node.HasAddress(address) && facts[node.Id].IsUp);

    /// <summary>Marks the active nodes at an address as lost.</summary>
    /// <remarks>A new id at the address of a silent node is that node without its data. Waiting for the old id would be in vain.</remarks>
    private static PlacementMap GiveUpOnFormerIds(PlacementMap map, string address)
    {
        foreach (var former in map.Nodes.Where(node => node.HasAddress(address) && node.State == RegionNodeState.Active))
        {
            map = map.With(former with { State = RegionNodeState.Lost });
        }

        return map;
    }

    private PlacementMap GiveUpOnNodes(PlacementMap map)
    {
        if (map.Nodes.All(node => facts[node.Id].IsUp))
        {
            return map;
        }

        // A node that came and went without getting a replica says nothing about the network.
        var holders = map.Holders();
        var active = map.Nodes.Where(node => node.State == RegionNodeState.Active).ToList();
        var missed = active.Where(node => !facts[node.Id].IsUp && holders.Contains(node.Id)).Select(node => $"{node.Id}").ToList();

        // It is more likely that this side of the network is at fault than that most nodes are gone.
        var isMinority = missed.Count >= active.Count(node => facts[node.Id].IsUp);
        foreach (var node in map.Nodes.Where(node => !facts[node.Id].IsUp && facts[node.Id].DownFor >= options.ReplaceAfter))
        {
            if (!holders.Contains(node.Id))
            {
                map = map.Forget(node);
            }
            else if (node.State == RegionNodeState.Active && !isMinority)
            {
                map = map.With(node with { State = RegionNodeState.Lost });
                missed.Remove($"{node.Id}");
            }
        }

        if (missed.Count > 0)
        {
            _waits.Add(isMinority
                ? $"half of the nodes or more are unreachable, so none is replaced unless you remove it: {PlannerWaits.List(missed)}"
                : $"an unreachable node is replaced after ReplaceAfter ({options.ReplaceAfter}), or when you remove it:"
                    + $" {PlannerWaits.List(missed)}");
        }

        return map;
    }
}
