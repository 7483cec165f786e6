using AkkaRaft.Core;

namespace AkkaRaft.Node.Commands;

/// <summary>A cluster in one sentence, from what its nodes answered.</summary>
/// <param name="ClusterId">The cluster's id, or null when no node answered.</param>
/// <param name="Leader">The leader of the latest term that answered, or null.</param>
/// <param name="Term">That leader's term; without one, the latest that a node knows.</param>
/// <param name="Voters">How many members vote, according to the nodes that answered.</param>
/// <param name="Answering">How many of them answered and have the cluster's data.</param>
internal sealed record ClusterSummary(string? ClusterId, ServerId? Leader, Term Term, int Voters, int Answering)
{
    /// <summary>Whether no node that answered has a history.</summary>
    public bool IsForming { get; private init; }

    /// <summary>A candidate, and a member that answers here, but not the candidate; null if there is none.</summary>
    public (ServerId Candidate, ServerId Member)? CutOff { get; private init; }

    /// <summary>How many voters it takes to commit.</summary>
    public int Majority => (Voters / 2) + 1;

    /// <summary>Whether so many voters answered that they can commit.</summary>
    public bool HasQuorum => Voters > 0 && Answering >= Majority;

    public static ClusterSummary Of(IReadOnlyList<NodeReport> reports)
    {
        var up = reports.Select(report => report.Status).OfType<RaftStatus>().Where(status => status.Down is null).ToList();
        var leader = up.Where(status => status.Role == RaftRole.Leader).MaxBy(status => status.Term);
        if ((leader ?? up.MaxBy(status => (status.History != 0, status.Term))) is not { } best)
        {
            return new ClusterSummary(reports.FirstOrDefault(report => report.Status is not null)?.Status!.ClusterId, null, Term.Zero, 0, 0);
        }

        var voters = best.Members.Select(member => member.Id).Except(best.Learners).ToHashSet();
        var answering = up.Where(status => status.History != 0 && status.History == best.History && voters.Contains(status.Server))
            .Select(status => status.Server).Distinct();
        return new ClusterSummary(best.ClusterId, leader?.Server, best.Term, voters.Count, answering.Count())
        {
            IsForming = up.TrueForAll(status => status.History == 0),
            CutOff = CutOffOf(up),
        };
    }

    /// <summary>The sentence.</summary>
    /// <param name="entriesPerSecond">How many entries are committed a second, or null where that is not known.</param>
    public string InWords(double? entriesPerSecond = null)
    {
        if (ClusterId is null)
        {
            return "No node answers.";
        }

        var answer = $"{Answering} of {Voters} voters {(Answering == 1 ? "answers" : "answer")}";
        var rate = entriesPerSecond is { } known ? $" Entries committed a second: {known:0}." : "";
        return $"Cluster {ClusterId}: " + (this switch
        {
            { Voters: 0 } => "no node is a member yet.",
            { IsForming: true } => "not formed yet. All members have to start first.",
            { HasQuorum: false } => $"no quorum. {answer}, and {Majority} are needed: writes wait.",
            { Leader: { } leader } => $"{leader} leads in term {Term}, {answer}.{rate}",
            { CutOff: var (candidate, member) } => $"no leader in term {Term}. {answer}, but {candidate} cannot reach {member}: compare the address of"
                + $" {member} in akka-raft.members of {candidate} with its own, and check the network between them.",
            _ => $"no leader in term {Term}. {answer}: an election is to follow.",
        });
    }

    /// <summary>Only candidates are certain to ask all others.</summary>
    private static (ServerId Candidate, ServerId Member)? CutOffOf(List<RaftStatus> up)
    {
        var servers = up.Select(status => status.Server).ToHashSet();
        return up.Where(status => status.Role is RaftRole.Candidate or RaftRole.PreCandidate)
            .SelectMany(status => status.UnresponsiveMembers.Where(servers.Contains), (status, member) => ((ServerId, ServerId)?)(status.Server, member))
            .FirstOrDefault();
    }
}
