using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Transport;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>Collects the status of a region with one request to each node. It wakes no group.</summary>
internal static class RegionStatusCollector
{
    /// <summary>
    /// How many problems a report explains. The problems of all nodes must fit into one frame. A node's log has them all.
    /// </summary>
    private const int MaxProblems = 20;
    private const int MaxProblemLength = 400;
    private const string SeeLog = "see that node's log";
    private const string NoPlanner = "no replica is replaced or moved while the placement group has no leader";

    private const string Stranded = "a recovery has found no running replica with its data. Repeat the recovery if one runs now."
        + " Otherwise restore a backup: an earlier one, or a new one with NoQuorumPolicy.Omit";

    /// <summary>How long a node has to answer before it is shown as unreachable.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static Proto.Report ReportOf(NodeCore node, string? journalFailure, string build)
    {
        var report = new Proto.Report { JournalFailure = journalFailure ?? "", BuildId = build, Trouble = node.Health.Trouble };
        report.BlockedMoves.AddRange(node.BlockedMoves());
        var problems = 0;

        // Only the first problems are spelled out.
        foreach (var replica in node.Replicas.All.OrderByDescending(replica => replica.State?.WorstProblem?.Severity))
        {
            if (replica.State is not { } state)
            {
                continue;
            }

            var problem = state.WorstProblem is { } worst ? $"{worst.Kind}: {worst.Description}" : report.JournalFailure;
            if (problem.Length > 0)
            {
                problems++;
                problem = problems <= MaxProblems ? Shortened(problem) : SeeLog;
            }

            report.Replicas.Add(new Proto.ReplicaReport
            {
                Group = replica.Group,
                Term = state.Term.Value,
                Leads = replica.Leads,
                Problem = problem,
                Severity = Math.Max(state.WorstProblem?.Severity ?? 0, journalFailure is null ? 0 : 1),
                IsNotWorking = !replica.Works || !node.Health.TakesEntries,
                OnlyVoters = replica is { Leads: true, LacksVoters: true } ? state.Configuration.Voters.Length : 0,
            });
        }

        return report;
    }

    /// <summary>Describes the replicas whose groups may have no majority without some nodes.</summary>
    public static IEnumerable<Proto.SurvivorReport> SurvivorsOf(IEnumerable<LocalReplica> replicas, IReadOnlySet<NodeId> lost) =>
        from replica in replicas
        let state = replica.State
        where state is not null && RecoveryPlanner.MayLoseMajority(replica.Placement, lost)
        select new Proto.SurvivorReport
        {
            Group = replica.Group,
            LastLogTerm = state.LastLogTerm.Value,
            LastLogIndex = state.LastLogIndex.Value,
            Leads = replica.Leads,
            KeepsMajority = RecoveryPlanner.KeepsMajority(state.Configuration, replica.Placement, lost),
            HighestNumber = MemberSteps.GenerationOf(state.Configuration),
        };

    public static string WorkingVoters(int count, GroupPlacement group) => $"{count} of {group.Replicas.Length} working voters";

    public static async Task<NodeReports> RunAsync(string name, NodeView view, CancellationToken cancellationToken)
    {
        var asked = view.Map is null ? [] : view.Peers.Select(peer => AskAsync(peer, cancellationToken));
        var answers = await Task.WhenAll(asked).ConfigureAwait(false);
        var reports = answers.OfType<Proto.Envelope>().DistinctBy(answer => answer.From)
            .ToDictionary(answer => new NodeId(answer.From), answer => answer.Report);
        if (view.Own is { } own)
        {
            reports[view.Self] = own;
        }

        return new NodeReports(view, reports, StatusOf(name, view, reports));
    }

    private static RegionStatus StatusOf(string name, NodeView view, Dictionary<NodeId, Proto.Report> answers)
    {
        if (view.Map is not { } map)
        {
            return new RegionStatus(name, $"{view.Self}", [], []) { WaitReason = view.WaitReason, IsUnformed = view.IsUnformed };
        }

        var reports = answers.ToDictionary(answer => answer.Key, answer => new NodeReport(answer.Value));
        var nodes = map.Nodes.OrderBy(node => node.Id.Value)
            .Select(node => new RegionNode($"{node.Id}", node.Address, node.State, reports.ContainsKey(node.Id))
            {
                BuildId = reports.GetValueOrDefault(node.Id)?.BuildId ?? "",
                Problem = reports.TryGetValue(node.Id, out var report)
                    ? report.Problem
                    : view.Dials?.Explain([Address.Parse(node.Address)]).SingleOrDefault(),
            });
        var noMajority = NoMajority(name, view, map, reports.ContainsKey);
        List<RegionGroup> groups = [.. map.Numbers.Select(group => GroupOf(group, map, reports, noMajority))];
        return new RegionStatus(name, $"{view.Self}", [.. nodes], groups)
        {
            History = map.History,
            BlockedMoves = groups[0].Leader is { } planner ? [.. answers[NodeId.In(planner)].BlockedMoves] : [NoPlanner],
        };
    }

    /// <summary>Explains that a group has no majority, and what to do.</summary>
    /// <remarks>A recovery must name all unreachable nodes that have replicas, and not only those of one group.</remarks>
    private static string NoMajority(string name, NodeView view, PlacementMap map, Func<NodeId, bool> isReachable)
    {
        if (view.RefusesOlderNodes)
        {
            // Those nodes have their data, so a recovery without them would lose commands for nothing.
            return "it has no leader, because most of its nodes are unreachable or run an older version of AkkaRaft. Start or upgrade them";
        }

        var holders = map.Numbers.SelectMany(group => map[group].All).Select(replica => replica.Node).Distinct();
        var lost = string.Join(',', holders.Where(node => !isReachable(node)).OrderBy(node => node.Value));
        var commands = OperatorCommands.At(view.Reachable.Take(1).Select(node => node.Address));
        return "it has no leader, because most of its nodes are unreachable. Start them. If the disks of all unreachable nodes are lost,"
            + " start empty nodes until three run. Then give up the commands that only the lost nodes had, with"
            + $" {commands.Quote($"groups {name} --recover-without {lost} --i-accept-data-loss")}";
    }

    private static string Shortened(string problem) => OperatorCommands.Shortened(problem, MaxProblemLength);

    private static async Task<Proto.Envelope?> AskAsync(PeerRequest peer, CancellationToken cancellationToken)
    {
        try
        {
            return (await peer.Target.Ask<LinkMessage>(peer.Request, Timeout, cancellationToken).ConfigureAwait(false)).Envelope;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static RegionGroup GroupOf(int number, PlacementMap map, Dictionary<NodeId, NodeReport> reports, string noMajority)
    {
        var placement = map[number];
        var reachable = placement.All.Where(replica => reports.ContainsKey(replica.Node))
            .Select(replica => (replica.Node, Report: reports[replica.Node].Of(number)))
            .ToList();
        var term = reachable.Max(replica => replica.Report?.Term) ?? 0;
        var leader = reachable.Where(replica => replica.Report is { Leads: true } report && report.Term == term)
            .Select(replica => $"{replica.Node}")
            .FirstOrDefault();

        var working = reachable.Count(replica => replica.Report is { IsNotWorking: false });
        var worst = placement.All.Select(replica => FindingOf(number, placement, replica, reports, working))
            .MaxBy(finding => (finding.Health, finding.Severity))!;
        var whyNoMajority = map.IsStranded(placement) ? Stranded : noMajority;
        var whyNoLeader = reachable.Count > placement.Replicas.Length / 2 ? "it has no leader" : whyNoMajority;
        var cause = worst.Health == GroupHealth.Faulty ? $"; {worst.Text}" : "";
        return new RegionGroup(number, [.. placement.Replicas.Select(replica => $"{replica.Node}")], leader, new Term(term))
        {
            IsMoving = placement.IsMoving,
            Arriving = [.. placement.Replicas.Where(placement.IsArriving).Select(replica => $"{replica.Node}")],
            Leaving = [.. placement.Leaving.Select(replica => $"{replica.Node}")],
            WorkingVoters = working,
            Health = leader is null ? GroupHealth.Leaderless : worst.Health,
            Problem = leader is null ? whyNoLeader + cause : worst.Text,
        };
    }

    /// <summary>Says what one replica contributes to the health of its group.</summary>
    private static Finding FindingOf(
        int number, GroupPlacement placement, ReplicaId replica, Dictionary<NodeId, NodeReport> reports, int working)
    {
        var node = reports.GetValueOrDefault(replica.Node);
        var report = node?.Of(number);
        var isShort = working < placement.Replicas.Length;
        var has = $"it has {WorkingVoters(working, placement)}";

        // A replica that is leaving or arriving may be just stopping or starting.
        var isLeaving = placement.Leaving.Contains(replica);
        var isArriving = placement.IsArriving(replica);
        return report switch
        {
            _ when isLeaving && report is not { IsNotWorking: false } => Finding.None,
            null when node is not null && !isArriving =>
                new(GroupHealth.Faulty, $"its replica on {replica.Node} is not running; {node.NextExplanation()}"),
            { Severity: > 0 } => new(GroupHealth.Faulty, $"on {replica.Node}: {report.Problem}", report.Severity),
            { OnlyVoters: > 0 } => new(GroupHealth.Faulty, Replica.TooFewVoters(report.OnlyVoters)),
            null when node is null && isShort => new(GroupHealth.Degraded, $"{has}: {replica.Node} is unreachable", Severity: 1),
            null or { IsNotWorking: true } when isShort => new(GroupHealth.Degraded, $"{has}: {replica.Node} is catching up"),
            { Problem.Length: > 0 } => new(GroupHealth.Warning, $"on {replica.Node}: {report.Problem}"),
            _ => Finding.None,
        };
    }

    private sealed record Finding(GroupHealth Health, string? Text, int Severity = 0)
    {
        public static readonly Finding None = new(GroupHealth.Healthy, Text: null);
    }

    private sealed class NodeReport(Proto.Report report)
    {
        private readonly ILookup<int, Proto.ReplicaReport> _byGroup = report.Replicas.ToLookup(replica => replica.Group);
        private int _explained;

        public string BuildId => report.BuildId;

        /// <summary>A hold may last as long as the node. So it must not hide another problem, nor be hidden by one.</summary>
        public string? Problem => (OtherProblem, report.Hold) switch
        {
            (var other, "") => other,
            (null, var hold) => hold,
            var (other, hold) => $"{other}; {hold}",
        };

        private string? OtherProblem => report switch
        {
            _ when NodeInfo.IsSevere(report.Trouble) => NodeInfo.Describe(report.Trouble),
            { IsDowned: true } => DownedNode.Description,
            { Exposure.Length: > 0 } => report.Exposure,
            { Certificates.Length: > 0 } => Shortened(report.Certificates),
            { Notice.Length: > 0 } => Shortened(report.Notice),
            _ => null,
        };

        public Proto.ReplicaReport? Of(int group) => _byGroup[group].FirstOrDefault();

        /// <summary>Says why one more replica is not running. A failed journal stops all of them.</summary>
        public string NextExplanation()
        {
            _explained++;
            return report.JournalFailure.Length > 0 && _explained <= MaxProblems ? Shortened(report.JournalFailure) : SeeLog;
        }
    }
}

/// <summary>Asks the node's actor for its <see cref="NodeView"/>. The request is for this node, and for the others.</summary>
internal sealed record GetNodeView(Proto.ReportRequest Request);

/// <summary>The reports of the nodes that have answered, including this one, and the status that follows from them.</summary>
internal sealed record NodeReports(NodeView View, IReadOnlyDictionary<NodeId, Proto.Report> Reports, RegionStatus Status);

/// <summary>What a node or a proxy knows without asking the others, and how to ask them. A proxy has no report of its own.</summary>
internal sealed record NodeView(
    NodeId Self, PlacementMap? Map, string? WaitReason, Proto.Report? Own, IReadOnlyList<PeerRequest> Peers, ReplicaPaths Paths)
{
    /// <inheritdoc cref="RegionStatus.IsUnformed" />
    public bool IsUnformed { get; init; }

    public DialResults? Dials { get; init; }

    /// <inheritdoc cref="Links.OlderNodes.AnyIsRefused" />
    public bool RefusesOlderNodes { get; init; }

    /// <summary>This node first, and then the linked nodes that are in the placement or could be added to it.</summary>
    public IReadOnlyList<PlacedNode> Reachable { get; init; } = [];
}

internal sealed record PeerRequest(IActorRef Target, LinkMessage Request)
{
    /// <summary>Returns a copy of a request for each node that has a link.</summary>
    public static IReadOnlyList<PeerRequest> ToAll(PeerNodes peers, Proto.ReportRequest request) =>
    [
        .. peers.All.Where(peer => peer.IsUp)
            .Select(peer => new PeerRequest(peer.Speaker, peers.Stamp(new Proto.Envelope { ReportRequest = request }, peer.Id))),
    ];
}
