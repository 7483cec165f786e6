using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Evens out the replicas, and then the preferred leaders, among the nodes that can do their work.</summary>
internal sealed class Balancer(RegionFacts facts, int maxMoves, PlannerWaits waits)
{
    private const string Uneven = "the replicas are not spread evenly";

    public PlacementMap Plan(PlacementMap map, bool isRepairing)
    {
        var active = map.Nodes.Where(node => node.State == RegionNodeState.Active).Select(node => node.Id).ToList();
        var obstacle = isRepairing ? "repairs come first" : WhyNotNow(map, active);
        if (obstacle is null)
        {
            var usable = active.FindAll(node => facts[node].CanStore);
            map = EvenOutReplicas(map, usable);
            map = map.Groups.Any(group => group.IsMoving) ? map : EvenOutLeaders(map, usable);
        }

        Explain(map, active.FindAll(node => facts[node].IsUp), obstacle);
        return map;
    }

    /// <summary>Returns why replicas must not be balanced now, or null.</summary>
    /// <remarks>A node that is only restarting, or that awaits its upgrade, must find its replicas where it left them.</remarks>
    private string? WhyNotNow(PlacementMap map, List<NodeId> active)
    {
        var away = active.FindAll(node => facts[node] is not { IsUp: true, IsStopping: false });
        if (away.Count > 0 && away.Intersect(map.Holders()).ToList() is [var holder, ..])
        {
            return facts.WhyNoReplicas(holder);
        }

        var versions = active.Except(away).Select(node => facts[node].StateMachineVersion).Distinct();
        return versions.Count() > 1 ? "the nodes support different versions of the state machine" : null;
    }

    private PlacementMap EvenOutReplicas(PlacementMap map, List<NodeId> usable)
    {
        var receivers = usable.FindAll(node => WhyNoMore(node) is null);
        for (var room = maxMoves - RunningMoves(map); room > 0 && receivers.Count > 0; room--)
        {
            var loads = map.Loads(group => group.Replicas);
            var least = receivers.MinBy(node => loads[node]);
            var senders = usable.Where(node => loads[node] - loads[least] > 1).OrderByDescending(node => loads[node]);
            if (senders.Select(sender => TryMove(map, sender, least)).FirstOrDefault(next => next is not null) is not { } moved)
            {
                break;
            }

            map = moved;
        }

        return map;
    }

    /// <summary>Counts the moves of groups that have a working majority.</summary>
    /// <remarks>A group without a majority makes no progress, and must not hold up the others.</remarks>
    private int RunningMoves(PlacementMap map) => map.Numbers.Count(
        number => map[number].IsMoving && facts.WorkingVoters(map, number) >= PlacementMap.Majority);

    private PlacementMap? TryMove(PlacementMap map, NodeId from, NodeId to)
    {
        // Moving a follower needs no change of leader.
        var movable = Enumerable.Range(0, map.GroupCount)
            .Where(number => !map[number].IsMoving && map[number].On(from) is not null && map[number].On(to) is null)
            .Where(number => facts.WorkingVoters(map, number) == PlacementMap.ReplicasPerGroup)
            .OrderBy(number => map[number].Replicas[0].Node == from);
        return movable.Cast<int?>().FirstOrDefault() is { } chosen
            ? map.With(chosen, map[chosen].Move(map[chosen].On(from)!.Value, to))
            : null;
    }

    private static PlacementMap EvenOutLeaders(PlacementMap map, List<NodeId> usable)
    {
        var loads = map.Loads(group => [group.Replicas[0]]);
        var candidates = usable.ToHashSet();
        for (var number = 0; number < map.GroupCount; number++)
        {
            var group = map[number];
            if (!group.Replicas.All(replica => candidates.Contains(replica.Node)))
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

    private void Explain(PlacementMap map, List<NodeId> reachable, string? obstacle)
    {
        var loads = map.Loads(group => group.Replicas);
        var highest = reachable.Select(node => loads[node]).DefaultIfEmpty().Max();
        var underused = reachable.FindAll(node => highest - loads[node] > 1);
        var refusals = underused.Select(WhyNoMore).OfType<string>().ToList();
        if (underused.Count > 0 && obstacle is not null)
        {
            waits.Add($"{Uneven}: {obstacle}");
        }
        else if (refusals.Count > 0)
        {
            waits.Add($"{Uneven}: {PlannerWaits.List(refusals)}");
        }
        else if (underused.Count > 0 && RunningMoves(map) == 0)
        {
            waits.Add($"{Uneven}: only groups with {PlacementMap.ReplicasPerGroup} working voters are moved");
        }
    }

    /// <summary>Returns why a node must get no further replicas, or null.</summary>
    /// <remarks>
    /// This check is stricter than the one for a repair. Otherwise a node would get back the replicas that it has just failed to keep.
    /// </remarks>
    private string? WhyNoMore(NodeId id) => facts.WhyNoReplicas(id) ?? facts[id] switch
    {
        { Stuck.Count: > 0 } => $"{id}: a replica there makes no progress",
        { Trouble: not NodeTrouble.None } node => $"{id}: {NodeInfo.Describe(node.Trouble)}",
        _ => null,
    };
}
