using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Server;

/// <summary>
/// The state of a whole cluster in one sentence, derived from the statuses of the servers that answer. The program and the page of a host
/// both show it.
/// </summary>
internal sealed record ClusterState(string? ClusterId, ServerId? Leader, Term Term, int Voters, int Answering)
{
    /// <summary>A leader vouches for a member that has replied this recently, even if that member does not answer the observer.</summary>
    private static readonly TimeSpan RecentContact = TimeSpan.FromMilliseconds(500);

    /// <summary>The status that best knows the members: the leader's, if there is one. Null if no server runs.</summary>
    public RaftStatus? Best { get; private init; }

    public int Majority => Quorum.Majority(Voters);

    public bool HasQuorum => Voters > 0 && Math.Max(Answering, InContact) >= Majority;

    /// <summary>How many voters the leader has just heard from, including itself.</summary>
    private int InContact { get; init; }

    private bool IsStarting { get; init; }

    private bool IsForming { get; init; }

    private bool NeedsOperator { get; init; }

    /// <summary>The running members that keep the others waiting. They have <c>join = on</c>, or have repaired themselves.</summary>
    private string WaitingToBeAdded { get; init; } = "";

    /// <summary>A broken link: the server cannot reach the member, although both answer the observer.</summary>
    private BrokenLink? CutOff { get; init; }

    private bool HasMovedMembers { get; init; }

    /// <summary>The servers that refuse to vote, because they have cut a write off their journals.</summary>
    private string WaitingAfterCut { get; init; } = "";

    /// <summary>A leader that does not answer the observer, but that a voter follows.</summary>
    private ServerId? SilentLeader { get; init; }

    private bool AreAllUnhealthy { get; init; }

    public static ClusterState Of(IReadOnlyList<RaftStatus> answers)
    {
        var up = answers.Where(status => status.DownReason is null).ToList();
        var leader = up.Where(status => status.Role == RaftRole.Leader && StillLeads(status, up)).MaxBy(status => status.Term);

        // Without a leader, trust a server that has data and is still a member, and among those the one that knows the most.
        var best = leader
            ?? up.MaxBy(status => (status.History != 0, status.Membership != MembershipStatus.Removed, status.Term, status.LastLogIndex));
        if (best is null)
        {
            return new ClusterState(answers.Max(status => status.ClusterId), null, Term.Zero, 0, 0)
            {
                IsStarting = answers.All(status => status.DownReason == HealthProbes.Starting),
            };
        }

        var voters = VotersOf(best);
        var answering = AnsweringVoters(best, up);
        return new ClusterState(best.ClusterId, leader?.Server, best.Term, voters.Count, answering.Count)
        {
            Best = best,
            InContact = leader is null ? 0 : CountInContact(leader),
            IsForming = up.TrueForAll(status => status.History == 0),
            NeedsOperator = up.Exists(status => status.Formation is { NeedsOperator: true }),
            WaitingToBeAdded = string.Join(", ", WaitingToBeAddedIn(up)),
            CutOff = CutOffOf(up),
            HasMovedMembers = ServersWith(ProblemKind.AddressChanged).Any(),
            WaitingAfterCut = string.Join(", ", ServersWith(ProblemKind.WriteCutOff)),
            SilentLeader = answering.Where(status => status.Term == best.Term && WouldCampaign(status)).Select(status => status.Leader)
                .FirstOrDefault(followed => followed is not null && answers.All(status => status.Server != followed)),
            AreAllUnhealthy = answering.TrueForAll(status => status.Problems.Any(problem => problem.MakesUnhealthy)),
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
            { IsStarting: true } => "the servers of all nodes that answer are starting.",
            { Best: null } => "the servers of all nodes that answer are down.",
            { Voters: 0 } => "no node is a member yet.",
            { IsForming: true, WaitingToBeAdded.Length: > 0 } =>
                "not formed yet, because a member that is waiting to be added confirms no new cluster."
                + $" To form one, restart {WaitingToBeAdded} with empty data directories and akka-raft.join = off.",
            { IsForming: true, NeedsOperator: true } => "not formed yet. Its members are waiting for an operator to form it.",
            { IsForming: true } => "not formed yet. All members have to start first.",
            { Leader: null, SilentLeader: { } silent } =>
                $"{silent} does not answer, but it was last known as the leader of term {Term}. {answer}.",
            { HasQuorum: false } => $"no quorum. {answer}, and {Majority} are needed to commit a write.",
            { Leader: { } leader } when Answering < Majority =>
                $"{leader} leads in term {Term} and is in contact with {InContact} voters, but from here only {answer}.{rate}",
            { Leader: { } leader } => $"{leader} leads in term {Term}, {answer}.{rate}",
            { WaitingAfterCut.Length: > 0 } =>
                $"no leader in term {Term}. {answer}, but a write that may have been acknowledged is missing on {WaitingAfterCut}.",
            { HasMovedMembers: true } => $"no leader in term {Term}. {answer}, but the log has outdated addresses for them.",
            { CutOff: var (server, member) } =>
                $"no leader in term {Term}. {answer}, but {server} cannot reach {member}: check the address of"
                + $" {member} in akka-raft.members on {server}, and the network between them.",
            { AreAllUnhealthy: true } => $"no leader in term {Term}. {answer}, but each of them has an error.",
            _ => $"no leader in term {Term}. {answer}: an election will follow.",
        };
        return ClusterId is null ? "No node answers." : $"Cluster {ClusterId}: {state}";
    }

    /// <summary>Whether nothing contradicts a server that calls itself the leader. It is the last to learn that it was replaced.</summary>
    private static bool StillLeads(RaftStatus leader, List<RaftStatus> up)
    {
        var voters = VotersOf(leader);
        var majority = Quorum.Majority(voters.Count);
        if (voters.Except(leader.UnresponsiveMembers).Count() < majority)
        {
            return false;
        }

        // Without pre-vote, a member that is cut off raises its term while the others still follow the leader.
        var answering = AnsweringVoters(leader, up);
        return !answering.Exists(status => status.Term > leader.Term) || answering.Count(status => status.Term == leader.Term) >= majority;
    }

    /// <summary>A voter forgets its leader when it campaigns. One that does not may name a leader that is long gone.</summary>
    private static bool WouldCampaign(RaftStatus voter) =>
        !voter.Problems.Any(problem => problem.MakesUnhealthy || problem.Kind == ProblemKind.WriteCutOff);

    private static int CountInContact(RaftStatus leader)
    {
        var heard = leader.Progress.Where(member => member.SinceContact < RecentContact).Select(member => member.Id);
        return VotersOf(leader).Intersect(heard.Append(leader.Server)).Except(leader.MembersWithoutData).Count();
    }

    private static HashSet<ServerId> VotersOf(RaftStatus status) => [.. status.Members.Select(member => member.Id).Except(status.Learners)];

    private static List<RaftStatus> AnsweringVoters(RaftStatus best, List<RaftStatus> up)
    {
        var voters = VotersOf(best);
        var withData = up.Where(status => status.History != 0 && status.History == best.History);
        return [.. withData.Where(status => voters.Contains(status.Server)).DistinctBy(status => status.Server)];
    }

    private static IEnumerable<ServerId> WaitingToBeAddedIn(List<RaftStatus> up)
    {
        var awaited = up.SelectMany(status => status.Formation?.Unresponsive ?? []);
        return up.Where(status => status.Formation is null).Select(status => status.Server).Intersect(awaited).Order();
    }

    /// <summary>Finds a broken link. Followers do not contact every member, so they cannot tell.</summary>
    private static BrokenLink? CutOffOf(List<RaftStatus> up)
    {
        var links =
            from status in up
            where status.Role != RaftRole.Follower
            from member in status.UnresponsiveMembers.Intersect(up.Select(other => other.Server))
            select new BrokenLink(status.Server, member);
        return links.FirstOrDefault();
    }

    private sealed record BrokenLink(ServerId Server, ServerId Member);
}
