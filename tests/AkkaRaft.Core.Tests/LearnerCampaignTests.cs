using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>The log of s1 makes it a learner. An older log has an uncommitted promotion, so its owner asks s1 to vote.</summary>
public class LearnerCampaignTests
{
    private static readonly PreVote FromOlderLog = new(S2, S1, T(2), I(2), T(1));

    [Fact]
    public void A_learner_that_refuses_an_older_log_wins_without_its_own_vote_and_hands_over_after_its_first_commit()
    {
        var scene = Learner();
        Assert.False(scene.Receive(FromOlderLog).Sent<PreVoteReply>().Single().Granted);

        Assert.Equal([S2, S3, S4], scene.ElectionTimeout().Sent<PreVote>().Select(request => request.To));
        scene.Receive(new PreVoteReply(S2, S1, T(2), T(2), Granted: true));
        Assert.Equal(RaftRole.PreCandidate, scene.Server.Role);
        scene.Receive(new PreVoteReply(S3, S1, T(2), T(2), Granted: true));
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(3), Granted: true));
        Assert.Equal(RaftRole.Candidate, scene.Server.Role);
        scene.Receive(new RequestVoteReply(S3, S1, T(3), Granted: true));
        scene.DiskCatchesUp();
        scene.Accept(S2, 3);
        Assert.Equal((RaftRole.Leader, I(0)), (scene.Server.Role, scene.Server.CommitIndex));

        Assert.Single(scene.Accept(S3, 3).Sent<TimeoutNow>());
        Assert.Equal((RaftRole.Follower, I(3)), (scene.Server.Role, scene.Server.CommitIndex));
        scene.ElectionTimeout().ShouldBe("timer Election");
    }

    [Fact]
    public void Without_pre_vote_a_refused_vote_has_the_same_effect()
    {
        var scene = Learner(Settings with { PreVote = false });
        scene.Receive(new RequestVote(S2, S1, T(3), I(2), T(1), LeadershipTransfer: false));

        scene.ElectionTimeout();

        Assert.Equal((RaftRole.Candidate, T(4)), (scene.Server.Role, scene.Server.CurrentTerm));
    }

    [Fact]
    public void A_learner_that_can_vote_for_the_candidate_does_not_campaign()
    {
        var scene = Learner();
        scene.Receive(FromOlderLog with { LastLogTerm = T(2) });

        AssertDoesNotCampaign(scene);
    }

    [Fact]
    public void A_learner_that_has_a_live_leader_when_it_is_asked_does_not_campaign()
    {
        var scene = Learner();
        scene.Receive(scene.Append(S3, 2, 2, Nothing));
        scene.Receive(FromOlderLog);

        AssertDoesNotCampaign(scene);
    }

    [Fact]
    public void A_learner_that_has_had_a_leader_since_it_was_asked_does_not_campaign()
    {
        var scene = Learner();
        scene.Receive(FromOlderLog);
        scene.Receive(scene.Append(S3, 2, 2, Nothing));

        AssertDoesNotCampaign(scene);
    }

    [Fact]
    public void A_learner_that_is_asked_while_it_leads_does_not_campaign_after_it_has_handed_over()
    {
        var scene = Learner(Settings with { PreVote = false, CheckQuorum = false });
        scene.Receive(FromOlderLog);
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(3), Granted: true));
        scene.Receive(new RequestVoteReply(S3, S1, T(3), Granted: true));
        scene.DiskCatchesUp();
        scene.Pass(Settings.ElectionTimeoutMin.TotalMilliseconds);

        scene.Receive(FromOlderLog with { Term = T(3) });
        scene.Accept(S2, 3);

        Assert.Single(scene.Accept(S3, 3).Sent<TimeoutNow>());
        AssertDoesNotCampaign(scene);
    }

    [Fact]
    public void A_learner_does_not_campaign_if_the_candidate_means_another_data_directory()
    {
        var scene = Learner();
        scene.Receive(FromOlderLog with { ToIncarnation = 7 });

        AssertDoesNotCampaign(scene);
    }

    [Fact]
    public void A_server_that_is_not_a_member_does_not_campaign()
    {
        var scene = new Scene(Disk(ClusterConfiguration.Of([S2, S3, S4]), 2, null, 1, 2));
        scene.Receive(FromOlderLog);

        AssertDoesNotCampaign(scene);
    }

    private static Scene Learner(ProtocolOptions? options = null) =>
        new(Disk(new ClusterConfiguration([S2, S3, S4], [], [S1], []), 2, null, 1, 2), options);

    private static void AssertDoesNotCampaign(Scene scene)
    {
        Assert.Empty(scene.ElectionTimeout().Sent<PreVote>());
        Assert.Equal(RaftRole.Follower, scene.Server.Role);
    }
}
