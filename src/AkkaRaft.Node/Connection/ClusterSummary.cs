using AkkaRaft.Core;

namespace AkkaRaft.Node.Connection;

/// <summary>The state of a whole cluster in one sentence, derived from the reports of its nodes.</summary>
internal sealed record ClusterSummary(string? ClusterId, ServerId? Leader, Term Term, int Voters, int Answering)
{
    /// <summary>Whether each node that answers says that its server is down.</summary>
    public bool IsDown { get; private init; }

    public bool IsForming { get; private init; }

    public bool NeedsOperator { get; private init; }

    /// <summary>The running members that keep the others waiting. They have <c>join = on</c>, or have repaired themselves.</summary>
    public string WaitingToBeAdded { get; private init; } = "";

    /// <summary>A broken link: the candidate cannot reach the member, although both answer this client.</summary>
    public BrokenLink? CutOff { get; private init; }

    public bool HasMovedMembers { get; private init; }

    /// <summary>The servers that refuse to vote, because they have cut a write off their journals.</summary>
    public string WaitingAfterCut { get; private init; } = "";

    public int Majority => (Voters / 2) + 1;

    public bool HasQuorum => Voters > 0 && Answering >= Majority;

    public static ClusterSummary Of(IReadOnlyList<NodeReport> reports)
    {
        var up = reports.RunningServers();
        var leader = reports.LatestLeader()?.Status;

        // Without a leader, trust a server that has data, and among those the one with the highest term.
        var best = leader ?? up.MaxBy(status => (status.History != 0, status.Term));
        if (best is null)
        {
            return new ClusterSummary(reports.Max(report => report.Status?.ClusterId), null, Term.Zero, 0, 0) { IsDown = true };
        }

        var voters = best.Members.Select(member => member.Id).Except(best.Learners).ToHashSet();
        var answering = up.Where(status => status.History != 0 && status.History == best.History && voters.Contains(status.Server))
            .Select(status => status.Server).Distinct();
        return new ClusterSummary(best.ClusterId, leader?.Server, best.Term, voters.Count, answering.Count())
        {
            IsForming = up.TrueForAll(status => status.History == 0),
            NeedsOperator = up.Exists(status => status.Formation is { NeedsOperator: true }),
            WaitingToBeAdded = string.Join(", ", WaitingToBeAddedIn(up)),
            CutOff = CutOffOf(up),
            HasMovedMembers = ServersWith(ProblemKind.AddressChanged).Any(),
            WaitingAfterCut = string.Join(", ", ServersWith(ProblemKind.WriteCutOff)),
        };

        IEnumerable<ServerId> ServersWith(ProblemKind kind) =>
            up.Where(status => status.Problems.Any(problem => problem.Kind == kind)).Select(status => status.Server).Distinct();
    }

    public string ToText(double? entriesPerSecond = null)
    {
        var answer = $"{Answering} of {Voters} voters {(Answering == 1 ? "answers" : "answer")}";
        var rate = entriesPerSecond is { } known ? $" Entries committed per second: {known:0}." : "";
        var state = this switch
        {
            { IsDown: true } => "the servers of all nodes that answer are down.",
            { Voters: 0 } => "no node is a member yet.",
            { IsForming: true, WaitingToBeAdded.Length: > 0 } =>
                "not formed yet, because a member that is waiting to be added confirms no new cluster."
                + $" To form one, restart {WaitingToBeAdded} with empty data directories and akka-raft.join = off.",
            { IsForming: true, NeedsOperator: true } => "not formed yet. Its members are waiting for an operator to form it.",
            { IsForming: true } => "not formed yet. All members have to start first.",
            { HasQuorum: false } => $"no quorum. {answer}, and {Majority} are needed: writes wait.",
            { Leader: { } leader } => $"{leader} leads in term {Term}, {answer}.{rate}",
            { WaitingAfterCut.Length: > 0 } =>
                $"no leader in term {Term}. {answer}, but a write that may have been acknowledged is missing on {WaitingAfterCut}.",
            { HasMovedMembers: true } => $"no leader in term {Term}. {answer}, but the log has outdated addresses for them.",
            { CutOff: var (candidate, member) } =>
                $"no leader in term {Term}. {answer}, but {candidate} cannot reach {member}: check the address of"
                + $" {member} in akka-raft.members on {candidate}, and the network between them.",
            _ => $"no leader in term {Term}. {answer}: an election will follow.",
        };
        return ClusterId is null ? "No node answers." : $"Cluster {ClusterId}: {state}";
    }

    private static IEnumerable<ServerId> WaitingToBeAddedIn(List<RaftStatus> up)
    {
        var awaited = up.SelectMany(status => status.Formation?.Unresponsive ?? []);
        return up.Where(status => status.Formation is null).Select(status => status.Server).Intersect(awaited).Order();
    }

    /// <summary>Finds a broken link. Checks only candidates, because followers do not contact every member.</summary>
    private static BrokenLink? CutOffOf(List<RaftStatus> up)
    {
        var links =
            from status in up
            where status.Role is RaftRole.Candidate or RaftRole.PreCandidate
            from member in status.UnresponsiveMembers.Intersect(up.Select(other => other.Server))
            select new BrokenLink(status.Server, member);
        return links.FirstOrDefault();
    }

    public sealed record BrokenLink(ServerId Candidate, ServerId Member);
}
