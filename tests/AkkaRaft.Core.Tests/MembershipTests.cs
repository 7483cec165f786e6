using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>Membership changes, as seen by one server (dissertation, chapter 4).</summary>
public class MembershipTests
{
    private static readonly AddMember AddS4 = new(S4, "there", 0, AsLearner: false);

    [Fact]
    public void The_configuration_is_in_force_from_the_moment_it_is_in_the_log()
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Change(7, new RemoveMember(S3));

        Assert.Equal("voters {s1, s2}, outgoing {s1, s2, s3}", scene.Server.Configuration.ToString());
        Assert.True(scene.Server.IsChangingMembers);
    }

    [Fact]
    public void A_joint_configuration_is_left_when_it_is_committed_and_only_then_the_client_is_told()
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Change(7, new RemoveMember(S3));
        scene.DiskCatchesUp();

        scene.Accept(S2, 2).ShouldBe(
            "write 4: entries [3/2]",
            "apply [2/2]",
            "to s2: append [3/2] after 2/2, commit 2, term 2",
            "to s3: append [3/2] after 2/2, commit 2, term 2");
        Assert.Equal("voters {s1, s2}", scene.Server.Configuration.ToString());

        scene.DiskCatchesUp();
        Assert.Contains("apply [3/2] #7", scene.Accept(S2, 3).Select(EffectText.Of));
        Assert.False(scene.Server.IsChangingMembers);
    }

    [Fact]
    public void A_joint_configuration_needs_both_majorities()
    {
        var scene = Scene.ReadyLeader(members: 5);
        scene.Change(7, new RemoveMember(S3), new RemoveMember(S4), new RemoveMember(S5));
        scene.DiskCatchesUp();

        Assert.Empty(scene.Accept(S3, 2).Applied());
        Assert.Empty(AcceptOfS4(scene, 2).Applied());
        Assert.Equal([I(2)], scene.Accept(S2, 2).Applied());
    }

    [Fact]
    public void And_so_does_an_election_under_one()
    {
        var disk = Disk(Members(5), 1);
        disk.Replay(new EntriesAppended([Changed(1, 1, Joint([S1, S2], [S1, S2, S3, S4, S5]))]));
        var scene = new Scene(disk, Settings with { PreVote = false });
        scene.ElectionTimeout();
        scene.DiskCatchesUp();

        Vote(scene, S3);
        Vote(scene, S4);
        Assert.Equal(RaftRole.Candidate, scene.Server.Role);
        Vote(scene, S2);
        Assert.Equal(RaftRole.Leader, scene.Server.Role);
    }

    [Fact]
    public void A_change_waits_for_the_leaders_first_commit_in_its_term()
    {
        var scene = Scene.Leader();

        scene.Change(7, AddS4).ShouldBe("reject #7: LeaderNotReady, leader s1");
    }

    [Fact]
    public void There_is_one_change_at_a_time()
    {
        var scene = Scene.ReadyLeader();
        scene.Change(7, AddS4);

        scene.Change(8, new RemoveMember(S3)).ShouldBe("reject #8: ChangeInProgress, leader s1");
    }

    [Fact]
    public void And_none_while_leadership_is_handed_over()
    {
        var scene = Scene.ReadyLeader();
        scene.Transfer(7, S2);

        scene.Change(8, AddS4).ShouldBe("reject #8: ChangeInProgress, leader s1");
    }

    [Fact]
    public void A_change_that_makes_no_sense_is_refused_and_nothing_is_written()
    {
        var scene = Scene.ReadyLeader();

        var effects = scene.Change(7, new RemoveMember(S5));

        effects.ShouldBe("reject #7: InvalidChange, leader s1");
        Assert.Equal(
            "s5 is not a member; the members are s1, s2, s3",
            Assert.IsType<Rejection>(Assert.Single(effects.OfType<Reply>()).Failure).Detail);
    }

    /// <summary>Regression: such a change was started, could never commit, and blocked all other commits.</summary>
    [Fact]
    public void A_change_that_leaves_a_majority_of_voters_who_cannot_be_reached_is_refused()
    {
        var scene = Scene.ReadyLeader();
        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            scene.HeartbeatTimeout();
            scene.Accept(S2, 1);
        }

        var effects = scene.Change(7, new RemoveMember(S2));

        effects.ShouldBe("reject #7: InvalidChange, leader s1");
        var failure = Assert.IsType<Rejection>(Assert.Single(effects.OfType<Reply>()).Failure);
        Assert.StartsWith("the new configuration would have no quorum, because s3 cannot be reached", failure.Detail);
        Assert.NotEmpty(scene.Change(8, new RemoveMember(S3)).Written<EntriesAppended>());
    }

    [Fact]
    public void A_follower_passes_a_change_on_once()
    {
        var scene = Scene.ReadyFollower();

        scene.Change(7, AddS4).ShouldBe("forward #7 to s2");
        scene.Step(new ChangeMembers(scene.Now, R(8), [AddS4], Forwarded: true)).ShouldBe("reject #8: NotLeader, leader s2");
    }

    [Fact]
    public void A_removed_follower_is_notified_and_then_sent_nothing_more()
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Change(7, new RemoveMember(S3));
        scene.DiskCatchesUp();
        scene.Accept(S2, 2);
        scene.DiskCatchesUp();

        Assert.Contains("to s3: append [] after 3/2, commit 3, term 2", scene.Accept(S2, 3).Select(EffectText.Of));

        scene.Accept(S3, 3).ShouldBe();
        Assert.DoesNotContain(scene.HeartbeatTimeout().Sent<AppendEntries>(), append => append.To == S3);
        Assert.Equal([S2], scene.Server.Progress.Select(member => member.Id));
    }

    [Fact]
    public void A_leader_that_is_removed_leads_until_it_is_committed_without_counting_itself_then_hands_over_and_leaves()
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Change(7, new RemoveMember(S1));
        scene.DiskCatchesUp();
        scene.Accept(S2, 2);
        scene.Accept(S3, 2);
        scene.DiskCatchesUp();

        Assert.Empty(scene.Accept(S3, 3).Applied());
        Assert.Equal(RaftRole.Leader, scene.Server.Role);
        scene.Accept(S2, 3).ShouldBe(
            "Follower in term 2, leader none", "apply [3/2] #7", "to s2: timeout now, term 2");

        scene.Propose(9).ShouldBe("reject #9: NotAMember, leader none");
        scene.ElectionTimeout().ShouldBe("timer Election");
    }

    /// <summary>Regression: the leader chose the server with the highest priority, even if that server could not be elected.</summary>
    [Fact]
    public void A_leader_that_leaves_asks_a_server_with_all_of_the_log()
    {
        var scene = Scene.ReadyLeader(members: 4);
        scene.Change(7, new RemoveMember(S1));
        scene.DiskCatchesUp();
        scene.Accept(S2, 2);
        scene.Accept(S3, 2);

        scene.DiskCatchesUp();
        scene.Receive(new AppendEntriesReply(S4, S1, T(2), 1, true, I(1), I(0), I(0), T(0)) { Priority = 9 });
        scene.Accept(S3, 3);

        Assert.Equal(S2, Assert.Single(scene.Accept(S2, 3).Sent<TimeoutNow>()).To);
    }

    /// <summary>Regression: such a server waited forever, and so did the cluster, because no other server could be elected.</summary>
    [Fact]
    public void A_server_whose_removal_may_not_be_committed_campaigns_as_it_may_be_the_only_one_that_has_the_change()
    {
        var disk = Disk(Members(1), 1);
        var joint = Joint([S2], [S1]);
        disk.Replay(new EntriesAppended([Changed(1, 1, joint), Changed(2, 1, ConfigurationChanger.Leave(joint))]));
        var scene = new Scene(disk);

        scene.ElectionTimeout().ShouldBe("PreCandidate in term 1, leader none", "timer Election", "to s2: pre-vote in 1? last 2/1");
        scene.Receive(new PreVoteReply(S2, S1, T(1), T(1), Granted: true));
        scene.DiskCatchesUp();
        Vote(scene, S2);
        Assert.Equal(RaftRole.Leader, scene.Server.Role);

        scene.DiskCatchesUp();
        scene.Accept(S2, 3);
        Assert.Equal((RaftRole.Follower, I(3)), (scene.Server.Role, scene.Server.CommitIndex));
        scene.ElectionTimeout().ShouldBe("timer Election");
    }

    /// <summary>
    /// Regression: a server that restarted from a snapshot taken before its promotion waited forever if it had since been removed
    /// (simulation seed 26037).
    /// </summary>
    [Fact]
    public void A_server_campaigns_if_neither_its_removal_nor_its_promotion_is_known_to_be_committed()
    {
        var disk = Disk(ClusterConfiguration.Of([S2]), 1);
        var joint = Joint([S2], [S1, S2]);
        disk.Replay(new EntriesAppended(
        [
            Changed(1, 1, ClusterConfiguration.Of([S1, S2])), Changed(2, 1, joint), Changed(3, 1, ConfigurationChanger.Leave(joint)),
        ]));
        var scene = new Scene(disk);

        scene.ElectionTimeout().ShouldBe("PreCandidate in term 1, leader none", "timer Election", "to s2: pre-vote in 1? last 3/1");
    }

    [Fact]
    public void A_new_leader_finishes_the_change_that_it_finds()
    {
        var disk = Disk(Members(3), 1);
        disk.Replay(new EntriesAppended([Changed(1, 1, Joint([S1, S2], [S1, S2, S3]))]));
        var scene = new Scene(disk, Settings with { PreVote = false });
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        Vote(scene, S2);
        scene.DiskCatchesUp();

        scene.Accept(S2, 2);

        Assert.Equal("voters {s1, s2}", scene.Server.Configuration.ToString());
    }

    [Fact]
    public void A_joint_configuration_is_left_on_a_full_disk_too()
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Change(7, new RemoveMember(S3));
        scene.DiskCatchesUp();
        scene.DiskIsFull();

        scene.Accept(S2, 2);

        Assert.Equal("voters {s1, s2}", scene.Server.Configuration.ToString());
    }

    [Fact]
    public void When_leadership_is_lost_the_client_cannot_know_the_fate_of_its_change()
    {
        var scene = Scene.ReadyLeader();
        scene.Change(7, new RemoveMember(S3));

        Assert.Contains(
            "indeterminate #7: LeadershipLost",
            scene.Receive(scene.Append(S2, 1, 2, Nothing, term: 3)).Select(EffectText.Of));
    }

    [Fact]
    public void A_truncated_configuration_reverts_to_the_previous_one()
    {
        var scene = Scene.ReadyFollower(log: [1]);
        scene.Receive(scene.Append(S2, 1, 1, [Changed(2, 1, Members(5))]));
        Assert.Equal(Members(5), scene.Server.Configuration);

        scene.Receive(scene.Append(S3, 1, 1, LogFrom(2, 2), term: 2));

        Assert.Equal(Members(3), scene.Server.Configuration);
    }

    [Fact]
    public void A_server_that_is_restarted_in_a_joint_configuration_is_in_it_again()
    {
        var joint = Joint([S1, S2], [S1, S2, S3]);
        var disk = Disk(Members(3), 1);
        disk.Replay(new EntriesAppended([Changed(1, 1, joint)]));

        Assert.Equal(joint, new Scene(disk).Server.Configuration);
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

    private static void Vote(Scene scene, ServerId voter) =>
        scene.Receive(new RequestVoteReply(voter, S1, scene.Server.CurrentTerm, Granted: true));

    private static ClusterConfiguration Joint(ServerId[] voters, ServerId[] outgoing) => new(voters, outgoing, [], []);

    private static LogEntry Changed(long index, long term, ClusterConfiguration configuration) =>
        new(I(index), T(term), new ConfigurationChange(configuration));
}
