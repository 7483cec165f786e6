using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>
/// Members that receive the log but do not count for majorities, and how they become voters (dissertation, section 4.2.1).
/// </summary>
public class LearnerTests
{
    private static readonly AddMember AddS4 = new(S4, "there", 0, AsLearner: false);

    [Fact]
    public void A_new_member_starts_as_a_learner_and_the_caller_is_notified_on_commit()
    {
        var scene = Scene.ReadyLeader();

        scene.Change(7, AddS4).ShouldBe(
            "write 3: entries [2/2]",
            "to s2: append [2/2] after 1/2, commit 1, term 2",
            "to s3: append [2/2] after 1/2, commit 1, term 2");
        Assert.Equal("voters {s1, s2, s3}, learners {s4}, to be promoted {s4}", scene.Server.Configuration.ToString());

        scene.DiskCatchesUp();
        Assert.Contains("apply [2/2] #7", scene.Accept(S2, 2).Select(EffectText.Of));
    }

    [Theory]
    [InlineData("s2", true)]
    [InlineData("s4", false)]
    public void A_learner_counts_neither_for_commits_nor_for_leadership(string responder, bool isVoter)
    {
        var scene = LeaderWithLearner(asLearner: true);
        scene.Propose(8);
        scene.DiskCatchesUp();

        Assert.Equal(isVoter, Respond().Applied().Any());
        scene.Pass(150);
        Respond();
        scene.Pass(100);
        Respond();
        Assert.Equal(isVoter ? RaftRole.Leader : RaftRole.Follower, scene.Server.Role);

        IReadOnlyList<RaftEffect> Respond() => scene.Accept(new ServerId(responder), 3, round: 99);
    }

    [Fact]
    public void A_learner_does_not_campaign()
    {
        var scene = new Scene(Disk(new ClusterConfiguration([S2, S3], [], [S1], []), 1));

        scene.ElectionTimeout().ShouldBe("timer Election");
    }

    [Fact]
    public void The_pre_vote_of_a_learner_does_not_count()
    {
        var scene = new Scene(Disk(new ClusterConfiguration([S1, S2, S3], [], [S4], []), 1));
        scene.ElectionTimeout();

        scene.Receive(new PreVoteReply(S4, S1, T(1), T(1), Granted: true));
        Assert.Equal(RaftRole.PreCandidate, scene.Server.Role);

        scene.Receive(new PreVoteReply(S2, S1, T(1), T(1), Granted: true));
        Assert.Equal(RaftRole.Candidate, scene.Server.Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_learner_that_was_to_stay_one_is_never_promoted(bool asLearner)
    {
        var scene = LeaderWithLearner(asLearner);

        for (var heartbeat = 0; heartbeat < 20; heartbeat++)
        {
            Heartbeat(scene, 2);
            AcceptOfS4(scene, 2);
        }

        Assert.Equal(asLearner, scene.Server.Configuration.Learners.Contains(S4));
        Assert.Equal(!asLearner, scene.Server.Configuration.IsVoter(S4));
    }

    [Fact]
    public void A_learner_becomes_a_voter_by_itself_when_a_round_was_quicker_than_an_election_timeout()
    {
        var scene = LeaderWithLearner();
        Heartbeat(scene, 2);
        AcceptOfS4(scene, 2);

        scene.Pass(10);
        AcceptOfS4(scene, 2);

        Assert.Equal("voters {s1, s2, s3, s4}, outgoing {s1, s2, s3}", scene.Server.Configuration.ToString());
        scene.DiskCatchesUp();
        scene.Accept(S2, 3);
        Assert.True(scene.Server.Configuration.IsJoint);
        AcceptOfS4(scene, 3);
        Assert.Equal("voters {s1, s2, s3, s4}", scene.Server.Configuration.ToString());
    }

    [Fact]
    public void A_learner_is_not_promoted_while_each_round_takes_longer_than_an_election_timeout()
    {
        var scene = LeaderWithLearner();
        for (var index = 3; index < 10; index++)
        {
            AcceptOfS4(scene, index - 1);
            scene.Propose(index);
            scene.DiskCatchesUp();
            foreach (var _ in Enumerable.Range(0, 5))
            {
                Heartbeat(scene, index);
            }
        }

        Assert.Equal(S4, Assert.Single(scene.Server.Configuration.Learners));
    }

    [Fact]
    public void A_learner_is_made_a_voter_on_request_once_it_has_caught_up()
    {
        var scene = LeaderWithLearner(asLearner: true);
        scene.Change(8, new PromoteMember(S4));
        scene.DiskCatchesUp();
        Assert.Contains("apply [3/2] #8", scene.Accept(S2, 3).Select(EffectText.Of));
        Assert.Equal(S4, Assert.Single(scene.Server.Configuration.Promotable));

        AcceptOfS4(scene, 3);
        AcceptOfS4(scene, 3);

        Assert.True(scene.Server.Configuration.IsJoint);
    }

    [Fact]
    public void A_learner_that_is_unaware_of_its_promotion_votes()
    {
        var scene = new Scene(Disk(new ClusterConfiguration([S2, S3], [], [S1], []), 1));

        scene.Receive(new RequestVote(S2, S1, T(2), I(5), T(1), LeadershipTransfer: false));

        scene.DiskCatchesUp().ShouldBe("to s2: vote yes, term 2");
    }

    /// <summary>A leader whose learner s4 is committed and has not answered yet.</summary>
    private static Scene LeaderWithLearner(bool asLearner = false)
    {
        var scene = Scene.ReadyLeader();
        scene.Change(7, AddS4 with { AsLearner = asLearner });
        scene.DiskCatchesUp();
        scene.Accept(S2, 2);
        scene.Accept(S3, 2);
        scene.Receive(new PreVoteReply(S4, S1, T(2), T(1), Granted: false));
        return scene;
    }

    /// <summary>A new member replies to a request that was sent after it was added.</summary>
    private static IReadOnlyList<RaftEffect> AcceptOfS4(Scene scene, long match) => scene.Accept(S4, match, round: 99);

    private static void Heartbeat(Scene scene, long match)
    {
        scene.HeartbeatTimeout();
        scene.Accept(S2, match);
        scene.Accept(S3, match);
    }
}
