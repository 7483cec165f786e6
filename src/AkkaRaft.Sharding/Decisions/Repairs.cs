using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Replaces the replicas that cannot work or must leave their node. That includes giving up moves that make no progress.</summary>
internal sealed class Repairs(RegionFacts facts, RaftRegionOptions options, PlannerWaits waits)
{
    /// <summary>Whether a repair is running or is next in line, after <see cref="Plan"/>.</summary>
    public bool AreInProgress { get; private set; }

    public PlacementMap Plan(PlacementMap map)
    {
        var running = 0;
        List<(int Group, ReplicaId Replica)> needs = [];
        var unwanted = map.Nodes.Where(node => node.State != RegionNodeState.Active).Select(node => node.Id).ToHashSet();
        foreach (var number in map.Numbers)
        {
            if (ReplicaToReplace(map, number, unwanted) is { } replica)
            {
                needs.Add((number, replica));
            }
            else if (map[number].IsMoving && WhyMoveWaits(map, number) is { } why)
            {
                // It takes no room, or it would hold up the repairs of other groups.
                waits.AddGroup(why);
            }
            else if (IsRepair(number, map[number], unwanted))
            {
                running++;
            }
        }

        // The groups that are closest to losing their majority come first.
        foreach (var (number, from) in needs.OrderBy(need => facts.WorkingVoters(map, need.Group)).ToList())
        {
            var group = map[number];
            if (!MayReplace(map, number, from))
            {
                waits.AddGroup("a replica must be replaced, but that needs a majority of working voters");
            }
            else if (LeavingReplacement(map, number) is { } leaving)
            {
                map = map.With(number, group.TakeBack(from, leaving));
            }
            else if (Targets(map, number, from) is not [_, ..] targets)
            {
                waits.AddGroup(WhyNoTarget(map, number, from));
            }
            else if (running >= options.MaxMoves)
            {
                waits.AddGroup("a replica must be replaced, and waits until one of the repairs in progress ends (MaxMoves)");
            }
            else
            {
                var to = BestOf(targets, map);
                map = map.With(number, group.On(to) is { } damaged ? group.Rebuild(from, damaged) : group.Move(from, to));
                running++;
            }
        }

        AreInProgress = running > 0;
        return map;
    }

    private ReplicaId? ReplicaToReplace(PlacementMap map, int number, HashSet<NodeId> unwanted)
    {
        var group = map[number];
        var failed = group.Replicas.Where(replica => HasFailed(number, group, replica, unwanted.Contains(replica.Node)));

        // A replica on a removed node that still runs can wait until the group's current move has ended.
        var removed = group.Replicas.Where(replica => !group.IsMoving && unwanted.Contains(replica.Node));

        // One that must stay for now must not keep another from being replaced.
        return failed.Concat(removed).OrderByDescending(replica => MayReplace(map, number, replica)).Cast<ReplicaId?>().FirstOrDefault();
    }

    private bool HasFailed(int number, GroupPlacement group, ReplicaId replica, bool isUnwanted)
    {
        var node = facts[replica.Node];
        if ((isUnwanted && !node.IsUp) || facts.StuckOf(number, replica) is not null)
        {
            return true;
        }

        // A new replica has nothing that would be worth a longer wait.
        return group.IsArriving(replica) && (isUnwanted || (node.IsUp ? !node.CanStore : node.DownFor >= options.MoveTimeout));
    }

    private string? WhyMoveWaits(PlacementMap map, int number)
    {
        var group = map[number];
        if (!HasMajority(group, replica => facts.Replicates(map, number, replica)))
        {
            return "a move waits for a leader and a majority of caught-up voters";
        }

        var silent = group.Replicas.FirstOrDefault(replica => group.IsArriving(replica) && !facts[replica.Node].IsUp);
        return silent == default ? null : $"a move waits for {silent.Node}, and is given up after MoveTimeout ({options.MoveTimeout})";
    }

    /// <summary>Tells a repair from a move that only evens out the load.</summary>
    private bool IsRepair(int number, GroupPlacement group, HashSet<NodeId> unwanted) =>
        group is { Seed: not null } or { IsMoving: true, Leaving.IsEmpty: true }
        || group.Leaving.Any(replica => unwanted.Contains(replica.Node) || !facts[replica.Node].IsUp || IsStuck(number, replica));

    /// <summary>Whether enough of a group's replicas work to replace one.</summary>
    /// <remarks>If the others do not work either, a stuck replica is not at fault, and may have data that the group will need.</remarks>
    private bool MayReplace(PlacementMap map, int number, ReplicaId from) =>
        IsStuck(number, from) && !map.IsRemoved(from.Node)
            ? HasMajority(map[number], replica => facts.Works(map, number, replica))
            : HasMajority(map[number], replica => facts.Replicates(map, number, replica));

    /// <summary>Whether the replicas that count are a majority of a group. A seed may be the only voter.</summary>
    private static bool HasMajority(GroupPlacement group, Func<ReplicaId, bool> counts) =>
        group.All.Count(counts) >= PlacementMap.Majority || (group.Seed is { } seed && counts(seed));

    /// <summary>
    /// Returns a leaving replica that can replace another, or null. It may still have all the data, so taking it back needs no room.
    /// </summary>
    private ReplicaId? LeavingReplacement(PlacementMap map, int number) => map[number].Leaving
        .Where(replica => !IsStuck(number, replica) && WhyNot(map, number, replica.Node) is null)
        .OrderByDescending(replica => facts.Works(map, number, replica))
        .Cast<ReplicaId?>()
        .FirstOrDefault();

    private List<NodeId> Targets(PlacementMap map, int number, ReplicaId from) =>
        [.. FreeNodes(map, number, from).Where(node => WhyNot(map, number, node) is null)];

    /// <summary>The active nodes that have no replica of the group, or a damaged one that the group can do without.</summary>
    private IEnumerable<NodeId> FreeNodes(PlacementMap map, int number, ReplicaId from)
    {
        var group = map[number];
        return map.Nodes.Where(node => node.State == RegionNodeState.Active).Select(node => node.Id)
            .Where(node => group.On(node) is not { } replica || MayOverwrite(replica));

        bool MayOverwrite(ReplicaId replica) => (replica == from || group.Leaving.Contains(replica)) && replica != group.Seed
            && facts.StuckOf(number, replica) is { IsDamaged: true }
            && HasMajority(group, other => facts.Works(map, number, other));
    }

    private NodeId BestOf(List<NodeId> targets, PlacementMap map)
    {
        var loads = map.Loads(group => group.Replicas);
        return targets.MinBy(node => (facts[node].Trouble != NodeTrouble.None, -facts[node].StateMachineVersion, loads[node]));
    }

    private string WhyNoTarget(PlacementMap map, int number, ReplicaId from)
    {
        var reasons = FreeNodes(map, number, from).Select(node => WhyNot(map, number, node)!).ToList();
        var details = reasons.Count > 0 ? $" ({PlannerWaits.List(reasons)})" : "";
        return $"the replica on {from.Node} must be replaced, but no node can take it{details}. Start another node";
    }

    /// <summary>Returns why a node cannot take a replica of a group, or null.</summary>
    private string? WhyNot(PlacementMap map, int number, NodeId node)
    {
        if (map.Find(node)?.State != RegionNodeState.Active)
        {
            return $"{node} is not active";
        }

        return facts.WhyNoReplicas(node)
            ?? (facts[node].StateMachineVersion < VersionNeeded(map, number) ? $"{node} has an older version" : null);
    }

    /// <summary>The version of the state machine that a node must support to take a replica of a group.</summary>
    /// <remarks>The group's active version is not known here. But each working replica supports it, so the lowest will do.</remarks>
    private int VersionNeeded(PlacementMap map, int number)
    {
        if (number == RegionGroup.Placement)
        {
            return 0;
        }

        var working = map[number].All.Where(replica => facts.Works(map, number, replica)).ToList();
        return working.Count > 0
            ? working.Min(replica => facts[replica.Node].StateMachineVersion)
            : map[number].All.Max(replica => facts[replica.Node].StateMachineVersion);
    }

    private bool IsStuck(int number, ReplicaId replica) => facts.StuckOf(number, replica) is not null;
}
