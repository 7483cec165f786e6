using AkkaRaft.Core;
using AkkaRaft.Server;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>The sentence about a cluster of three. A server that a case does not list does not answer.</summary>
public sealed class ClusterStateTests
{
    private static readonly ServerProblem DiskFull = new(ProblemKind.DiskFull, "the disk is full");

    private static readonly Dictionary<string, (RaftStatus[] Answers, string Sentence)> Cases = new()
    {
        ["healthy"] = ([Leader(1, term: 5), Follower(2, 5, of: 1), Follower(3, 5, of: 1)], "n1 leads in term 5, 3 of 3 voters answer."),
        ["two leaders"] = ([Leader(1, 5), Leader(2, 6), Follower(3, 6, of: 2)], "n2 leads in term 6, 3 of 3 voters answer."),
        ["a leader of an earlier term"] =
            ([Leader(1, 5), Candidate(2, 6)], "no leader in term 6. 2 of 3 voters answer: an election will follow."),
        ["a lone candidate of a later term"] =
            ([Leader(1, 5), Follower(2, 5, of: 1), Candidate(3, 9)], "n1 leads in term 5, 3 of 3 voters answer."),
        ["a leader that is cut off"] = (
            [Leader(1, 5) with { UnresponsiveMembers = [Id(2), Id(3)] }, Follower(2, 5), Follower(3, 5)],
            "no leader in term 5. 3 of 3 voters answer, but n1 cannot reach n2: check the address of n2 in akka-raft.members on n1, and the"
            + " network between them."),
        ["a follower that is cut off"] = (
            [Leader(1, 5) with { UnresponsiveMembers = [Id(3)] }, Follower(2, 5, of: 1), Follower(3, 5)],
            "n1 leads in term 5, 3 of 3 voters answer."),
        ["a leader that only the observer cannot reach"] = (
            [Follower(2, 5, of: 1), Follower(3, 5, of: 1)],
            "n1 does not answer, but it was last known as the leader of term 5. 2 of 3 voters answer."),
        ["an old leader answers, and the new one does not"] = (
            [Leader(1, 5), Follower(2, 6, of: 3)],
            "n3 does not answer, but it was last known as the leader of term 6. 2 of 3 voters answer."),
        ["a leader that has stepped down"] =
            ([Follower(1, 5), Follower(2, 5, of: 1)], "no leader in term 5. 2 of 3 voters answer: an election will follow."),
        ["followers that only the observer cannot reach"] = (
            [Heard(Leader(1, 5), milliseconds: 50)],
            "n1 leads in term 5 and is in contact with 3 voters, but from here only 1 of 3 voters answers."),
        ["followers that the leader does not hear either"] =
            ([Heard(Leader(1, 5), milliseconds: 900)], "no quorum. 1 of 3 voters answers, and 2 are needed to commit a write."),
        ["nobody can lead"] = (
            [Follower(1, 5, of: 3) with { Problems = [DiskFull] }, Follower(2, 5) with { Problems = [DiskFull] }],
            "no leader in term 5. 2 of 3 voters answer, but each of them has an error."),
        ["one can lead"] = (
            [Follower(1, 5) with { Problems = [DiskFull] }, Follower(2, 5)],
            "no leader in term 5. 2 of 3 voters answer: an election will follow."),
        ["starting"] = ([Follower(1, 0) with { DownReason = HealthProbes.Starting }], "the servers of all nodes that answer are starting."),
        ["down"] = ([Follower(1, 0) with { DownReason = "its journal has failed" }], "the servers of all nodes that answer are down."),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_sentence_claims_only_what_the_answers_show(string name) =>
        Assert.Equal($"Cluster test: {Cases[name].Sentence}", ClusterState.Of(Cases[name].Answers).ToText());

    private static ServerId Id(int node) => new($"n{node}");

    private static RaftStatus Leader(int node, long term) => Follower(node, term, of: node) with { Role = RaftRole.Leader };

    private static RaftStatus Candidate(int node, long term) => Follower(node, term) with { Role = RaftRole.Candidate };

    private static RaftStatus Heard(RaftStatus leader, int milliseconds)
    {
        var second = new MemberStatus(Id(2), default, default, TimeSpan.FromMilliseconds(milliseconds));
        return leader with { Progress = [second, second with { Id = Id(3) }] };
    }

    private static RaftStatus Follower(int node, long term, int? of = null) => new()
    {
        ClusterId = "test",
        Server = Id(node),
        Role = RaftRole.Follower,
        History = 1,
        Term = new Term(term),
        Leader = of is { } leader ? Id(leader) : null,
        Members = [.. Enumerable.Range(1, 3).Select(member => new RaftMember(Id(member), $"akka.tcp://test@n{member}:5001"))],
    };
}
