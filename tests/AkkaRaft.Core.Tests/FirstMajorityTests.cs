using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A history that begins on a minority of its members accepts no command until a majority votes.</summary>
public class FirstMajorityTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromSeconds(5);

    private long _requests;

    [Fact]
    public void A_restored_server_rejects_commands_and_names_the_members_that_it_waits_for_even_after_a_restart()
    {
        var cluster = Restored(members: 3);
        Assert.Contains("until 2 members vote, and waits for s2, s3", Propose(cluster)?.Detail);

        cluster.Restart(S1);
        cluster.RunFor(Enough);

        Assert.Equal(RejectionReason.LeaderNotReady, Propose(cluster)?.Reason);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(4, 2)]
    [InlineData(5, 2)]
    public void A_restored_server_accepts_commands_once_enough_learners_are_promoted(int members, int needed)
    {
        var cluster = Restored(members);
        foreach (var learner in Enumerable.Range(2, needed).Select(S))
        {
            Assert.NotNull(Propose(cluster));
            cluster.Start(learner);
            cluster.RunFor(Enough);
        }

        Assert.Null(Propose(cluster));
        Assert.Equal(1 + needed, cluster[S1].Configuration.Voters.Length);
    }

    [Fact]
    public void Removing_the_missing_members_ends_the_wait_and_adding_them_again_does_not_renew_it()
    {
        var cluster = Restored(members: 3);
        Change(cluster, new RemoveMember(S3));
        Assert.Contains("waits for s2.", Propose(cluster)?.Detail);

        Change(cluster, new RemoveMember(S2));
        Assert.Null(Propose(cluster));

        Change(cluster, new AddMember(S2, "", 0, AsLearner: false), new AddMember(S3, "", 0, AsLearner: false));
        Assert.Equal<ServerId>([S2, S3], cluster[S1].Configuration.Promotable);
        Assert.Null(Propose(cluster));
    }

    [Fact]
    public void Replacing_the_missing_members_in_one_change_does_not_end_the_wait()
    {
        var cluster = Restored(members: 3);

        Change(cluster, new RemoveMember(S2), new RemoveMember(S3), new AddMember(S4, "", 0, AsLearner: false));

        Assert.Contains("waits for s4.", Propose(cluster)?.Detail);
    }

    [Fact]
    public void An_operator_can_log_in_during_the_wait() => Assert.Null(Propose(Restored(members: 3), isLogin: true));

    [Fact]
    public void A_cluster_that_is_formed_with_one_of_three_members_rejects_commands_until_a_second_one_votes()
    {
        var cluster = Empty(members: 3);
        cluster.Start(S1);
        Form(cluster);
        Assert.Contains("waits for s2, s3", Propose(cluster)?.Detail);

        cluster.Start(S3);
        cluster.RunFor(Enough);

        Assert.Null(Propose(cluster));
    }

    [Fact]
    public void A_cluster_that_is_formed_with_two_of_three_members_accepts_commands()
    {
        var cluster = Empty(members: 3);
        cluster.Start(S1);
        cluster.Start(S2);
        cluster.Form(S1, S3);
        cluster.RunFor(Enough);

        Assert.Null(Propose(cluster));
    }

    /// <summary>Returns servers without data, which are all down.</summary>
    private static ScriptedCluster Empty(int members)
    {
        var cluster = new ScriptedCluster(_ => new ProtocolOptions(), seed: 1);
        foreach (var number in Enumerable.Range(1, members))
        {
            cluster.Add(new ScriptedNode(S(number), new PersistentState()) { Incarnation = number, Members = Members(members) });
        }

        return cluster;
    }

    /// <summary>Returns a cluster in which only s1 runs. It leads, with restored data.</summary>
    private static ScriptedCluster Restored(int members)
    {
        var cluster = Empty(members);
        var others = Members(members).Voters.Remove(S1);
        var alone = new ClusterConfiguration([S1], [], others, [], others, [KeyValuePair.Create(S1, 1L)]).AwaitingMajority();
        cluster.Nodes[S1].Journal.Add(
        [
            new Bootstrapped(Members(members)),
            new TermAndVote(T(1), null),
            new EntriesAppended([new LogEntry(I(1), T(1), new ConfigurationChange(alone))]),
        ]);
        cluster.Start(S1);
        Form(cluster);
        return cluster;
    }

    private static void Form(ScriptedCluster cluster)
    {
        cluster.Form(S1, [.. cluster.Nodes.Keys.Skip(1)]);
        cluster.RunFor(Enough);
    }

    private void Change(ScriptedCluster cluster, params MemberChange[] changes)
    {
        cluster.Change(S1, ++_requests, changes);
        cluster.RunFor(Enough);
    }

    /// <summary>Sends the leader a command. Returns its rejection, or null if it was applied.</summary>
    private Rejection? Propose(ScriptedCluster cluster, bool isLogin = false)
    {
        var leader = Assert.Single(cluster.Leaders());
        var proposal = new Proposal(R(++_requests), Put("a value"), Forwarded: false) { IsLogin = isLogin };
        cluster.Step(leader, new Propose(cluster.Now, [proposal]));
        cluster.Settle();

        var rejection = cluster.AnswersOf(leader).OfType<Reply>().SingleOrDefault(reply => reply.Request.Equals(proposal.Request));
        Assert.Equal(rejection is null, cluster.AppliedBy(leader).Any(entry => ReferenceEquals(entry.Payload, proposal.Payload)));
        return (Rejection?)rejection?.Failure;
    }
}
