using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Sharding.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>Collects the status of a region with one request to each node. It wakes no group.</summary>
internal static class RegionSurvey
{
    /// <summary>The problems of all nodes must fit into one frame. A node's log has them all.</summary>
    private const int MaxProblems = 20;
    private const int MaxProblemLength = 400;
    private const string SeeLog = "see that node's log";

    private const string NoMajority = "it has no leader, because most of its nodes are unreachable."
        + " If their disks are lost, use the option --recover-without of akkaraft groups";

    private const string Stranded = "a recovery has found no running replica with its data. Repeat the recovery if one runs now."
        + " Otherwise restore a backup: an earlier one, or a new one with WithoutMajority.LeaveOut";

    /// <summary>A node that does not answer within this time is shown as unreachable.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public static Proto.Report ReportOf(IEnumerable<Replica> replicas, string? journalFailure, string build)
    {
        var report = new Proto.Report { JournalFailure = journalFailure ?? "", Build = build };
        var problems = 0;
        foreach (var replica in replicas)
        {
            if (replica.State is not { } state)
            {
                continue;
            }

            var problem = state.Gravest is { } gravest ? $"{gravest.Kind}: {gravest.Description}" : report.JournalFailure;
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
                OnlyVoters = replica is { Leads: true, LacksVoters: true } ? state.Configuration.Voters.Length : 0,
            });
        }

        return report;
    }

    /// <summary>Describes the replicas whose groups may have no majority without some nodes.</summary>
    public static IEnumerable<Proto.SurvivorReport> SurvivorsOf(IEnumerable<Replica> replicas, IReadOnlySet<NodeId> lost) =>
        from replica in replicas
        let state = replica.State
        where state is not null && RecoveryPlanner.MayLoseMajority(replica.Placement, lost)
        select new Proto.SurvivorReport
        {
            Group = replica.Group,
            LastLogTerm = state.LastLogTerm.Value,
            LastLogIndex = state.LastLogIndex.Value,
            Leads = replica.Leads,
            KeepsMajority = RecoveryPlanner.KeepsMajority(state.Configuration, lost),
            HighestNumber = state.Configuration.Members.Select(member => ReplicaId.Of(member).Number).DefaultIfEmpty().Max(),
        };

    public static async Task<SurveyAnswers> RunAsync(string name, NodeView view, CancellationToken cancellationToken)
    {
        var asked = view.Map is null ? [] : view.Peers.Select(peer => AskAsync(peer, cancellationToken));
        var answers = await Task.WhenAll(asked).ConfigureAwait(false);
        var reports = answers.OfType<Proto.Envelope>().DistinctBy(answer => answer.From)
            .ToDictionary(answer => new NodeId(answer.From), answer => answer.Report);
        reports[view.Self] = view.Own;
        return new SurveyAnswers(view, reports, StatusOf(name, view, reports));
    }

    private static RegionStatus StatusOf(string name, NodeView view, Dictionary<NodeId, Proto.Report> answers)
    {
        if (view.Map is not { } map)
        {
            return new RegionStatus(name, $"{view.Self}", [], []) { WhyWaiting = view.WhyWaiting };
        }

        var reports = answers.ToDictionary(answer => answer.Key, answer => new NodeReport(answer.Value));
        var nodes = map.Nodes.OrderBy(node => node.Id.Value)
            .Select(node => new RegionNode($"{node.Id}", node.Address, node.State, reports.ContainsKey(node.Id))
            {
                Build = reports.GetValueOrDefault(node.Id)?.Build ?? "",
            });
        return new RegionStatus(name, $"{view.Self}", [.. nodes], [.. map.Numbers.Select(group => GroupOf(group, map, reports))])
        {
            History = map.History,
        };
    }

    private static string Shortened(string problem) => string.Concat(problem.Take(MaxProblemLength));

    private static async Task<Proto.Envelope?> AskAsync(PeerRequest peer, CancellationToken cancellationToken)
    {
        try
        {
            return (await peer.Target.Ask<LinkMessage>(peer.Request, Patience, cancellationToken).ConfigureAwait(false)).Envelope;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static RegionGroup GroupOf(int number, PlacementMap map, Dictionary<NodeId, NodeReport> reports)
    {
        var placement = map[number];
        var reachable = placement.All.Where(replica => reports.ContainsKey(replica.Node))
            .Select(replica => (replica.Node, Report: reports[replica.Node].Of(number)))
            .ToList();
        var term = reachable.Max(replica => replica.Report?.Term) ?? 0;
        var leader = reachable.Where(replica => replica.Report is { Leads: true } report && report.Term == term)
            .Select(replica => $"{replica.Node}")
            .FirstOrDefault();

        // During a move, a replica may be just starting or stopping.
        var problems = reachable.Select(replica => replica.Report switch
        {
            null when !placement.IsMoving => $"its replica on {replica.Node} is not running; {reports[replica.Node].NextExplanation()}",
            { Problem.Length: > 0 } report => $"on {replica.Node}: {report.Problem}",
            { OnlyVoters: > 0 } report => Replica.TooFewVoters(report.OnlyVoters),
            _ => null,
        });
        var whyNoMajority = map.IsStranded(placement) ? Stranded : NoMajority;
        var whyNoLeader = reachable.Count > PlacementMap.ReplicasPerGroup / 2 ? "it has no leader" : whyNoMajority;
        return new RegionGroup(number, [.. placement.Replicas.Select(replica => $"{replica.Node}")], leader, new Term(term))
        {
            IsMoving = placement.IsMoving,
            Problem = problems.OfType<string>().FirstOrDefault() ?? (leader is null ? whyNoLeader : null),
        };
    }

    private sealed class NodeReport(Proto.Report report)
    {
        private readonly ILookup<int, Proto.ReplicaReport> _byGroup = report.Replicas.ToLookup(replica => replica.Group);
        private int _explained;

        public string Build => report.Build;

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
internal sealed record SurveyAnswers(NodeView View, IReadOnlyDictionary<NodeId, Proto.Report> Reports, RegionStatus Status);

/// <summary>What a node knows without asking the others, and how to ask them.</summary>
internal sealed record NodeView(
    NodeId Self, PlacementMap? Map, string? WhyWaiting, Proto.Report Own, IReadOnlyList<PeerRequest> Peers, ReplicaPaths Paths)
{
    /// <summary>This node, and the linked nodes that are in the placement or could be added to it.</summary>
    public IReadOnlyList<PlacedNode> Reachable { get; init; } = [];
}

internal sealed record PeerRequest(IActorRef Target, LinkMessage Request);
