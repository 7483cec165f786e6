using Akka.Event;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server.Health;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Node;

/// <summary>Describes a node for the health checks, and keeps the problems that belong to the node and not to one of its groups.</summary>
internal sealed class NodeCondition(
    NodeSetup setup, ReplicaTable replicas, PeerNodes peers, IReadOnlyList<CertificateInUse> certificates, ILoggingAdapter log)
{
    private readonly ProblemLog _log = new(
        began: problem => log.Warning("{Region}: {Kind}: {Problem}", setup.Name, problem.Kind, problem.Description),
        ended: kind => log.Info("{Region}: the problem {Kind} has ended", setup.Name, kind));

    /// <summary>Whether the node has no data of its own yet. It may then be any silent node, with an empty disk and a new address.</summary>
    private bool _isNew = setup.Map is not { } map || map.Groups.All(group => group.On(setup.Self) is null);

    public ReportedProblems Problems { get; } = new();

    public string? JournalFailure => Problems.All.FirstOrDefault(problem => problem.Kind == ProblemKind.JournalFails)?.Description;

    /// <summary>Whether the node holds its share of the placement, and all its replicas have a leader and their voters.</summary>
    public bool IsReady(PlacementMap map) =>
        WhyWaiting(map) is null && replicas.All.All(replica => replica is { State.Leader: not null, LacksVoters: false });

    public HostCondition Describe(PlacementMap map) =>
        new([.. replicas.All.Select(Describe)]) { WhyWaiting = WhyWaiting(map), Warnings = [.. Problems.All] };

    public void OnTick(DateTimeOffset now, PlacementMap? map)
    {
        if (_isNew && map is not null && replicas.All.Any() && WhyWaiting(map) is null)
        {
            _isNew = false;
        }

        Problems.Update(ProblemKind.CertificateExpires, CertificateInUse.ProblemOf(certificates, setup.Self.Name, now)?.Description);
        _log.Update([.. Problems.All]);
    }

    private static string? WhyNoFullMember(Replica replica, ClusterConfiguration members, string group)
    {
        if (!members.IsVoter(replica.Id.Name))
        {
            return $"this node does not vote in {group}";
        }

        return replica.LacksVoters ? $"{group}: {Replica.TooFewVoters(members.Voters.Length)}" : null;
    }

    private ServerCondition Describe(Replica replica)
    {
        var group = replica.Group == RegionGroup.Placement ? "the placement group" : $"group {replica.Group}";
        var problems = replica.State?.Problems ?? replica.Refusal?.Problems ?? [];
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
        var isArriving = replica.Placement.IsMoving && replica.Placement.Newest == replica.Id;
        return condition with
        {
            Down = replica switch
            {
                { Refusal: { } refusal } => $"the replica of {group} is down: {refusal.Down}",
                { HasRun: true } when JournalFailure is { } why => $"the replica of {group} is being restarted: {why}",
                { HasRun: true } => $"the replica of {group} has failed, and is being restarted",
                _ when isArriving => $"the replica of {group} is starting",
                _ => HostHealth.Starting,
            },
        };
    }

    /// <summary>
    /// A node that has lost its data has no replicas, so none of them could fail a check. A rolling update would then go on, and take
    /// the next copy of each group.
    /// </summary>
    private string? WhyWaiting(PlacementMap map)
    {
        if (map.Find(setup.Self) is not { } self)
        {
            return "this node is waiting to be added to the region";
        }

        // A recovery concerns only some groups, and must not take the nodes away from the others.
        if (map.Groups.Count(group => group is { Seed: not null, History: 0 }) is > 0 and var restoring)
        {
            return $"{restoring} groups of the restored backup do not have their {PlacementMap.ReplicasPerGroup} voters yet";
        }

        // The replicas of a stranded group are never rebuilt.
        var former = map.Nodes.Where(node => MayBeFormerId(node, self))
            .FirstOrDefault(node => map.Groups.Any(group => IsReplacing(group, node.Id) && !map.IsStranded(group)));
        return former switch
        {
            null => null,
            { State: RegionNodeState.Active } =>
                $"this node is new, and {former.Id} at {former.Address} does not answer. Start that node, remove it, or wait for ReplaceAfter",
            _ => $"the replicas of {former.Id} at {former.Address} have not been rebuilt yet",
        };
    }

    private bool MayBeFormerId(PlacedNode node, PlacedNode self) =>
        node.Id != self.Id && !peers.IsUp(node.Id) && (_isNew || node.IsAt(self.Address));

    private bool IsReplacing(GroupPlacement group, NodeId former) =>
        group.On(former) is not null && (group.IsMoving || group.On(setup.Self) is null);
}

internal sealed record GetCondition;
