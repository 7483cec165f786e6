using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Simulation;

/// <summary>What has really happened in a <see cref="GroupWorld"/>, and the invariants that follow from it.</summary>
internal sealed class GroupLedger(GroupWorld world, PlacementMap first)
{
    /// <summary>How outdated a node's knowledge may be. It covers pauses and lost heartbeats.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly Dictionary<(int Group, Term Term), ServerId> _leaders = [];
    private readonly Dictionary<(int Group, LogIndex Index), ulong> _states = [];
    private readonly Dictionary<int, CommittedLog> _logs =
        first.Numbers.ToDictionary(group => group, group => new CommittedLog(first, group));
    private readonly HashSet<NodeId> _removed = [];

    /// <summary>The newest committed placement.</summary>
    public PlacementMap Map { get; private set; } = first;

    /// <summary>How often something has happened that a run should reach.</summary>
    public SortedDictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);

    public LogIndex CommitIndexOf(int group) => _logs[group].Last;

    public ClusterConfiguration MembersOf(int group) => _logs[group].Members;

    public void Count(string what) => Counts[what] = Counts.GetValueOrDefault(what) + 1;

    public void OnLeader(int group, Term term, ServerId leader) =>
        world.Require(_leaders.TryAdd((group, term), leader), "ElectionSafety", $"group {group} has a second leader in term {term}");

    public void OnCommitted(int group, LogEntry entry) => _logs[group].Add(entry, world.Now);

    /// <summary>A state is a hash of all entries before it, so a committed entry that is lost or replaced shows here.</summary>
    public void OnApplied(int group, GroupState state)
    {
        var isSame = _states.TryAdd((group, state.Index), state.Hash) || _states[(group, state.Index)] == state.Hash;
        world.Require(isSame, "NoLostEntry", $"group {group} has two states at index {state.Index}");
    }

    public void OnMap(PlacementMap map)
    {
        if (map.Version <= Map.Version)
        {
            return;
        }

        foreach (var group in map.Numbers.Where(group => map[group].Generation > Map[group].Generation))
        {
            var isNew = map[group].Newest.Number == map[group].Generation;
            Count(!isNew ? "moves given up" : Map[group].On(map[group].Newest.Node) is not null ? "rebuilds" : "moves");
        }

        foreach (var node in map.Nodes.Where(node => node.State != RegionNodeState.Removed))
        {
            world.Require(!_removed.Contains(node.Id), "RemovalIsRemembered", $"the removed node {node.Id} is {node.State}");
        }

        _removed.UnionWith(map.Nodes.Where(node => node.State == RegionNodeState.Removed).Select(node => node.Id));
        Map = map;
        world.Note($"placement {map.Version}: {Describe(map)}");
    }

    public void OnDeleted(NodeDisk disk, int group, int number)
    {
        var name = new ReplicaId(disk.Id, number).Name;
        var isNeeded = MembersOf(group).IsVoter(name) && disk.Replicas.GetValueOrDefault((group, number)) is { IsDamaged: false };
        world.Require(!isNeeded, "NoVoterIsDeleted", $"{name} is deleted, but group {group} has the {MembersOf(group)}");
    }

    /// <summary>The planner must not choose a node that it should have known to be unusable.</summary>
    public void OnPlanned(PlacementMap known, PlacementMap changed)
    {
        foreach (var group in known.Numbers)
        {
            foreach (var added in changed[group].Replicas.Except(known[group].Replicas))
            {
                if (world.Nodes.Find(node => node.Disk.Id == added.Node && world.Now - node.StartedAt > Grace) is { } target)
                {
                    var hasRoom = target.FullSince is null || world.Now - target.FullSince < Grace;
                    var hasRules = target.StateMachineVersion >= _logs[group].VersionAt(world.Now - Grace);
                    world.Require(hasRoom, "TargetsCanWork", $"group {group} moves to the full disk of {added.Node}");
                    world.Require(hasRules, "TargetsCanWork", $"group {group} moves to {added.Node}, which lacks its rules");
                }
            }
        }
    }

    public void OnClaimsToBeCaughtUp(LocalReplica replica, LogIndex commitIndex)
    {
        var due = _logs[replica.Group].IndexAt(world.Now - Grace);
        if (commitIndex < due)
        {
            world.Require(false, "CaughtUpIsTrue", $"{replica.Id.Name} of group {replica.Group} is at {commitIndex}, and not at {due}");
        }
    }

    private static string Describe(PlacementMap map)
    {
        var nodes = map.Nodes.Select(node => $"{node.Id.Value} {node.State}");
        var groups = map.Groups.Select(group => NamesOf(group.Replicas) + (group.IsMoving ? $" ({NamesOf(group.Leaving)})" : ""));
        return $"{string.Join(", ", nodes)} | {string.Join(" | ", groups)}";

        static string NamesOf(IEnumerable<ReplicaId> replicas) => string.Join(' ', replicas.Select(id => $"{id.Node.Value}.{id.Number}"));
    }

    private sealed class CommittedLog(PlacementMap first, int group)
    {
        private readonly List<(TimeSpan At, LogIndex Index, int Rules)> _commits = [(TimeSpan.MinValue, LogIndex.Zero, 1)];

        public LogIndex Last => _commits[^1].Index;

        public ClusterConfiguration Members { get; private set; } =
            MemberSteps.Initial(first[group].Seed is { } seed ? [seed] : first[group].Replicas, first.History);

        public LogIndex IndexAt(TimeSpan time) => _commits.FindLast(commit => commit.At <= time).Index;

        public int VersionAt(TimeSpan time) => _commits.FindLast(commit => commit.At <= time).Rules;

        public void Add(LogEntry entry, TimeSpan now)
        {
            if (entry.Index > Last)
            {
                Members = (entry.Payload as ConfigurationChange)?.Configuration ?? Members;
                _commits.Add((now, entry.Index, (entry.Payload as ActivateVersion)?.Version ?? _commits[^1].Rules));
            }
        }
    }
}
