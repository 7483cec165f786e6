using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Computes the placement after an operator has declared nodes lost. Each group that has no majority without them begins a new history
/// from its most complete survivor. The other groups stay as they are, and <see cref="Planner"/> replaces their lost replicas as usual.
/// </summary>
/// <param name="lost">The nodes that are gone permanently, including those of earlier recoveries.</param>
/// <param name="reachable">The nodes that run, including empty ones that are not in the placement yet.</param>
/// <param name="survivors">What the running replicas of the groups that <see cref="MayLoseMajority"/> have reported.</param>
internal sealed class RecoveryPlanner(IReadOnlySet<NodeId> lost, IReadOnlyList<PlacedNode> reachable, ILookup<int, Survivor> survivors)
{
    /// <summary>Whether a group may have no majority without the lost nodes.</summary>
    /// <remarks>During a move, the voters may be fewer or more than three, and only the replicas know.</remarks>
    public static bool MayLoseMajority(GroupPlacement group, IReadOnlySet<NodeId> lost) =>
        group.All.Count(replica => lost.Contains(replica.Node)) > (group.IsMoving ? 0 : 1);

    /// <summary>Whether a majority of a configuration's voters still exists, on nodes that are not lost.</summary>
    /// <remarks>A survivor that has missed a move has voters in its log that no longer exist, although their nodes may still run.</remarks>
    public static bool KeepsMajority(ClusterConfiguration configuration, GroupPlacement group, IReadOnlySet<NodeId> lost) =>
        IsMajority([.. configuration.Voters.Select(ReplicaId.Of)], group, lost)
        && (!configuration.IsJoint || IsMajority([.. configuration.OutgoingVoters.Select(ReplicaId.Of)], group, lost));

    /// <summary>Returns why there must be no recovery now, or null.</summary>
    /// <param name="map">The newest placement.</param>
    /// <param name="heard">The nodes that any running node has a link to.</param>
    public string? WhyRefused(PlacementMap map, IReadOnlySet<NodeId> heard)
    {
        if (lost.Where(heard.Contains).ToList() is [_, ..] running)
        {
            return $"{NamesOf(running)} can still be reached. Name only nodes that are gone permanently";
        }

        // Such a node could have the newest placement, or the most complete replica.
        if (map.Holders().Except(lost).Except(reachable.Select(node => node.Id)).ToList() is [_, ..] silent)
        {
            return $"there is no answer from {NamesOf(silent)} either. Start what still has its data, and name the rest as lost too";
        }

        var remaining = Receivers(map).Count;
        return remaining < PlacementMap.ReplicasPerGroup
            ? $"each group needs {PlacementMap.ReplicasPerGroup} nodes, and only {remaining} would remain. Start empty nodes first."
                + " If they run, but cannot find a node that Akka.Cluster has downed, take a backup from that node and restart it"
            : null;
    }

    /// <summary>
    /// Plans the recovery. The next placement has a new version only if the placement group is replaced, and so cannot commit it.
    /// </summary>
    /// <param name="map">The newest placement.</param>
    /// <param name="history">The id for the groups that begin a new history.</param>
    public RecoveryPlan Plan(PlacementMap map, long history)
    {
        var receivers = Receivers(map);
        var replicas = map.Groups.SelectMany(group => group.Replicas).CountBy(replica => replica.Node).ToDictionary();
        var loads = receivers.ToDictionary(node => node.Id, node => replicas.GetValueOrDefault(node.Id));
        var next = receivers.Where(node => map.Find(node.Id) is null).Aggregate(map.Abandon(lost), (result, node) => result.With(node));
        List<int> recovered = [];
        List<int> stillDown = [];
        foreach (var number in map.Numbers.Where(number => HasLostMajority(number, map[number])))
        {
            var highest = survivors[number].Select(survivor => survivor.HighestNumber).Append(map[number].Generation).Max();
            if (number == RegionGroup.Placement)
            {
                // Every node has a copy of this group's whole state, so it needs no survivor.
                var empty = new ReplicaId(TakeLeastLoaded(loads, except: []), highest + 1);
                next = next.With(number, Rebuild(empty, empty.Number, history, loads));
                next = next with { Version = PlacementMap.VersionAfterRecovery(map.Version, history) };
            }
            else if (SeedOf(number, map[number]) is { } seed)
            {
                next = next.With(number, Rebuild(seed, highest, history, loads));
                recovered.Add(number);
            }
            else
            {
                stillDown.Add(number);
            }
        }

        return new RecoveryPlan(next, recovered, stillDown);
    }

    private static bool IsMajority(IReadOnlyList<ReplicaId> voters, GroupPlacement group, IReadOnlySet<NodeId> lost) =>
        voters.Count(voter => group.All.Contains(voter) && !lost.Contains(voter.Node)) > voters.Count / 2;

    private static string NamesOf(IEnumerable<NodeId> nodes) => string.Join(", ", nodes.OrderBy(node => node.Value));

    private static GroupPlacement Rebuild(ReplicaId seed, int highestNumber, long history, Dictionary<NodeId, int> loads)
    {
        var second = new ReplicaId(TakeLeastLoaded(loads, except: [seed.Node]), highestNumber + 1);
        var third = new ReplicaId(TakeLeastLoaded(loads, except: [seed.Node, second.Node]), highestNumber + 2);
        return new GroupPlacement([seed, second, third], Leaving: []) { Seed = seed, History = history };
    }

    private static NodeId TakeLeastLoaded(Dictionary<NodeId, int> loads, NodeId[] except)
    {
        var node = loads.Keys.Except(except).MinBy(candidate => (loads[candidate], candidate.Value));
        loads[node]++;
        return node;
    }

    private List<PlacedNode> Receivers(PlacementMap map) =>
        [.. reachable.Where(node => !map.IsRemoved(node.Id))];

    private bool HasLostMajority(int number, GroupPlacement group)
    {
        if (!MayLoseMajority(group, lost))
        {
            return false;
        }

        if (MostComplete(number) is { } best)
        {
            return !best.KeepsMajority;
        }

        return group.Seed is { } seed ? lost.Contains(seed.Node) : !IsMajority(group.Replicas, group, lost);
    }

    /// <summary>Returns the replica that continues a group, or null if there is none or a report is missing.</summary>
    /// <remarks>The recovery deletes the other replicas. So each must have reported, or it could be the most complete one.</remarks>
    private ReplicaId? SeedOf(int number, GroupPlacement group)
    {
        var reported = survivors[number].Select(survivor => survivor.Node).ToList();
        var isKnown = group.All.All(replica => lost.Contains(replica.Node) || reported.Contains(replica.Node));
        return isKnown && MostComplete(number) is { } best ? group.On(best.Node) : null;
    }

    /// <summary>Returns the survivor with the most complete log, or null.</summary>
    /// <remarks>The order is that of an election (Raft paper, section 5.4.1). A replica without entries has received nothing yet.</remarks>
    private Survivor? MostComplete(int number) => survivors[number]
        .Where(survivor => survivor.LastLogIndex > LogIndex.Zero)
        .MaxBy(survivor => (survivor.LastLogTerm, survivor.Leads, survivor.LastLogIndex, survivor.Node.Value));
}

/// <summary>What a running replica reports for a recovery.</summary>
/// <param name="Node">Its node.</param>
/// <param name="LastLogTerm">The term of its last entry.</param>
/// <param name="LastLogIndex">The index of its last entry. A leader's log may have grown since.</param>
/// <param name="Leads">Whether it is a leader.</param>
/// <param name="KeepsMajority">Whether the voters in its log have a majority without the lost nodes and deleted replicas.</param>
/// <param name="HighestNumber">The generation of the configuration in its log, or 0 if it has none.</param>
internal sealed record Survivor(NodeId Node, Term LastLogTerm, LogIndex LastLogIndex, bool Leads, bool KeepsMajority, int HighestNumber);

/// <summary>The next placement, the groups of entities that it recovers, and those that have no usable survivor.</summary>
internal sealed record RecoveryPlan(PlacementMap Map, IReadOnlyList<int> Recovered, IReadOnlyList<int> StillDown);
