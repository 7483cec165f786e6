using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Transport;

namespace AkkaRaft.Sharding.Node;

/// <summary>Describes a node for the health checks.</summary>
internal sealed class NodeCondition(NodeSetup setup, NodeCore core, PeerNodes peers, NodeProblems ofNode)
{
    public const string OneCopy =
        $"the region has one copy of its data, because {nameof(RaftRegionOptions.SingleNode)} is set. Do not use that in production";

    /// <summary>For how many election timeouts after its start a replica without a leader keeps the node from being ready.</summary>
    private const int ElectionsToWait = 20;

    /// <summary>
    /// How often the working voters are counted. That reads all replicas, and only the metrics need it between the health checks.
    /// </summary>
    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(2);

    /// <summary>Whether the node has no data yet. It may then be any silent node, with an empty disk and a new address.</summary>
    private bool _isNew = setup.Map is not { } map || map.Groups.All(group => group.On(setup.Self) is null);

    /// <summary>Whether the node has had a placement before this start, or has been ready since.</summary>
    private bool _isEstablished = setup.Map is not null;
    private TimeSpan _nextCount;

    public ReportedProblems Problems => ofNode.Reported;

    public string? JournalFailure => Describe(ProblemKind.JournalFails);

    public string? Hold => Describe(ProblemKind.Held);

    public string? CertificateProblem => Describe(ProblemKind.CertificateNotLoaded) ?? Describe(ProblemKind.CertificateExpires);

    /// <inheritdoc cref="Wire.Proto.Report.Notice" />
    public string? Notice =>
        Describe(ProblemKind.BackupsFail) ?? Describe(ProblemKind.MixedFormats) ?? (setup.Options.SingleNode ? OneCopy : null);

    /// <summary>Whether the node holds its share of the placement, and its groups can count on it while another node restarts.</summary>
    public bool IsReady(PlacementMap map) =>
        WaitReason(map) is null && core.Health.TakesEntries && core.Replicas.All.All(IsReady);

    public HealthFacts Describe(PlacementMap map) => new([.. core.Replicas.All.Select(Describe)])
    {
        WaitReason = WaitReason(map) ?? WhyCatchingUp(),
        Warnings = [.. Problems.All],
        ShortOfVoters = [.. ShortOfVoters(map).Select(each => DescribeVoters(each.Replica, each.Voters))],
        Notice = map.IsSingleNode ? OneCopy : null,
        IsNew = IsFounding(map),
    };

    public void OnTick(PlacementMap? map)
    {
        if (_isNew && map is not null && core.Replicas.All.Any() && WaitReason(map) is null)
        {
            _isNew = false;
        }

        if (map is not null && IsFounding(map) && IsReady(map))
        {
            _isEstablished = true;
        }

        if (map is not null && peers.Now >= _nextCount)
        {
            _nextCount = peers.Now + CountInterval;
            var degraded = ShortOfVoters(map).Select(each => each.Replica).ToHashSet();
            foreach (var replica in core.Replicas.All)
            {
                replica.IsDegraded = replica.Leads && degraded.Contains(replica);
            }

            var ofReplicas = core.Replicas.All.SelectMany(replica => replica.State?.Problems ?? []);
            Problems.Update(ProblemKind.Held, ofReplicas.FirstOrDefault(problem => problem.Kind == ProblemKind.Held)?.Description);
        }

        Problems.Update(ProblemKind.Downed, peers.Cluster.IsDowned ? DownedNode.Description : null);
        Problems.Update(ProblemKind.MixedFormats, peers.Older.Describe(peers.NeededFormat));
        ofNode.OnTick();
    }

    /// <summary>Whether the node has just formed an empty region, whose groups are still electing their first leaders.</summary>
    private bool IsFounding(PlacementMap map) => !_isEstablished && !map.IsRestored && map.FirstNodes.Contains(setup.Self);

    private string? Describe(ProblemKind kind) => Problems.All.FirstOrDefault(problem => problem.Kind == kind)?.Description;

    private static string? WhyNoFullMember(LocalReplica replica, ClusterConfiguration members, string group)
    {
        if (!members.IsVoter(replica.Id.Name))
        {
            return $"this node does not vote in {group}";
        }

        if (replica.LacksVoters)
        {
            return $"{group}: {Replica.TooFewVoters(members.Voters.Length)}";
        }

        return replica.State is { Leader: not null, IsCaughtUp: false } ? $"the replica of {group} is catching up" : null;
    }

    private static string DescribeVoters(LocalReplica replica, int voters) =>
        $"{NameOf(replica)} has {RegionStatusCollector.WorkingVoters(voters, replica.Placement)}";

    private static string NameOf(LocalReplica replica) =>
        replica.Group == RegionGroup.Placement ? "the placement group" : $"group {replica.Group}";

    /// <summary>Whether a replica has a leader, and has caught up if its group needs it.</summary>
    /// <remarks>A state machine that has halted never applies its log. It must not keep the node from serving the other groups.</remarks>
    private static bool IsReady(LocalReplica replica)
    {
        // Without a leaving replica, the group has no other in its place.
        var isNeeded = IsCountedOn(replica) || replica.Placement is { Leaving.IsEmpty: true, Seed: null };
        var isCaughtUp = replica.IsCaughtUpVoter && (replica.HasCaughtUp || replica.IsBroken);
        return replica is { State.Leader: not null, LacksVoters: false } && (isCaughtUp || !isNeeded);
    }

    /// <summary>Whether a group needs a replica to survive the loss of another node. It does not need one that a move brings.</summary>
    private static bool IsCountedOn(LocalReplica replica) =>
        replica.Placement.Replicas.Contains(replica.Id) && replica.Placement.Seed is null && !replica.Placement.IsArriving(replica.Id);

    private IEnumerable<(LocalReplica Replica, int Voters)> ShortOfVoters(PlacementMap map)
    {
        var facts = core.Facts();
        return core.Replicas.All.Select(replica => (Replica: replica, Voters: facts.WorkingVoters(map, replica.Group)))
            .Where(each => each.Voters < each.Replica.Placement.Replicas.Length);
    }

    /// <summary>Says how many replicas are still catching up, or returns null if none is.</summary>
    /// <remarks>A rolling restart goes on once this node is ready. One replica that lags would then cost its group the majority.</remarks>
    private string? WhyCatchingUp() => core.Replicas.All.Count(IsCatchingUp) is > 0 and var count
        ? $"{count} of its replicas have not caught up since the node started"
        : null;

    /// <summary>Whether a replica has not caught up yet, and is worth waiting for.</summary>
    /// <remarks>Waiting would not help a replica that has a problem, or whose group cannot elect a leader.</remarks>
    private bool IsCatchingUp(LocalReplica replica)
    {
        if (replica is not { HasCaughtUp: false, IsBroken: false, State: { } state } || !IsCountedOn(replica))
        {
            return false;
        }

        var timeout = ElectionsToWait * setup.Settings.Protocol.ElectionTimeoutMax;
        var mayElect = replica.Linked.Count > 0 && peers.Now - replica.StartedAt < timeout;
        return state.Leader is null ? mayElect : !replica.IsStuck(peers.Now, setup.Options);
    }

    private ServerCondition Describe(LocalReplica replica)
    {
        var group = NameOf(replica);
        var problems = (replica.State?.Problems ?? replica.Refusal?.Problems ?? []).Where(each => each.Kind != ProblemKind.Held);
        var condition = new ServerCondition([.. problems.Select(each => each with { Description = $"{group}: {each.Description}" })]);
        if (replica.State is { } state)
        {
            return condition with
            {
                WhyNoFullMember = WhyNoFullMember(replica, state.Configuration, group),
                WhyNoLeader = state.Leader is null ? $"{group} has no leader" : null,
            };
        }

        // A move may bring a replica at any time. It must not make a node that is serving look as if it were starting.
        var isArriving = replica.Placement.IsArriving(replica.Id);
        return condition with
        {
            DownReason = replica switch
            {
                { Refusal: { } refusal } => $"the replica of {group} is down: {refusal.DownReason}",
                { HasRun: true } when JournalFailure is { } why => $"the replica of {group} is being restarted: {why}",
                { HasRun: true } => $"the replica of {group} has failed, and is being restarted",
                _ when isArriving => $"the replica of {group} is starting",
                _ => HealthProbes.Starting,
            },
        };
    }

    /// <summary>Returns why the node does not hold its share of the placement yet, or null.</summary>
    /// <remarks>
    /// A node that has lost its data has no replicas, so none of them could fail a check. A rolling update would then go on, and take the
    /// next copy of each group.
    /// </remarks>
    private string? WaitReason(PlacementMap map)
    {
        if (map.Find(setup.Self) is not { } self)
        {
            return "this node is waiting to be added to the region";
        }

        // A recovery concerns only some groups, and must not take the nodes away from the others.
        if (map.Groups.Count(group => group is { Seed: not null, History: 0 }) is > 0 and var restoring)
        {
            return $"{restoring} groups of the restored backup do not have their {map[0].Replicas.Length} voters yet";
        }

        // The replicas of a stranded group are never rebuilt.
        var former = map.Nodes.Where(node => MayBeFormerId(node, self))
            .FirstOrDefault(node => map.Groups.Any(group => IsReplacing(group, node.Id) && !map.IsStranded(group)));
        return former switch
        {
            null => null,
            { State: RegionNodeState.Active } =>
                $"this node is new, and {former.Id} at {former.Address} does not answer. Start that node, remove it, or wait for"
                + " ReplaceAfter",
            _ => $"the replicas of {former.Id} at {former.Address} have not been rebuilt yet",
        };
    }

    private bool MayBeFormerId(PlacedNode node, PlacedNode self) =>
        node.Id != self.Id && !peers.IsUp(node.Id) && (_isNew || node.HasAddress(self.Address));

    private bool IsReplacing(GroupPlacement group, NodeId former) =>
        group.On(former) is not null && (group.IsMoving || group.On(setup.Self) is null);
}

internal sealed record GetCondition;
