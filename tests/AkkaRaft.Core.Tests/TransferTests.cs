using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>Leadership transfer (dissertation, section 3.10).</summary>
public class TransferTests
{
    private static readonly PreVote StillSyncing = new(S3, S1, T(2), I(1), T(2)) { LeadershipTransfer = true };

    [Fact]
    public void A_named_server_that_has_all_entries_is_told_to_campaign_at_once()
    {
        var scene = Scene.ReadyLeader();

        scene.Transfer(9, S3).ShouldBe("to s3: timeout now, term 2");
    }

    [Fact]
    public void One_that_lags_behind_is_caught_up_first()
    {
        var scene = Scene.ReadyLeader();
        scene.Propose(1, 2);
        scene.DiskCatchesUp();

        scene.Transfer(9, S3).ShouldBe();
        Assert.Empty(scene.Accept(S3, 2).Sent<TimeoutNow>());
        Assert.Equal(S3, Assert.Single(scene.Accept(S3, 3).Sent<TimeoutNow>()).To);
        Assert.Empty(scene.Accept(S3, 3).Sent<TimeoutNow>());
    }

    [Fact]
    public void Without_a_name_it_is_the_voter_with_the_most_of_the_log()
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Accept(S3, 2);

        scene.Transfer(9).ShouldBe("to s3: timeout now, term 2");
    }

    [Fact]
    public void A_higher_priority_comes_before_more_of_the_log()
    {
        var scene = Scene.ReadyLeader(members: 3);
        AcceptWithPriority(scene, S2, match: 1, priority: 5);
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Accept(S3, 2);

        scene.Transfer(9).ShouldBe();
        Assert.Equal(S2, Assert.Single(AcceptWithPriority(scene, S2, match: 2, priority: 5).Sent<TimeoutNow>()).To);
    }

    [Fact]
    public void One_with_a_priority_below_zero_is_not_chosen_and_may_be_named()
    {
        var scene = Scene.ReadyLeader(members: 3);
        AcceptWithPriority(scene, S2, match: 1, priority: -1);
        AcceptWithPriority(scene, S3, match: 1, priority: -1);

        scene.Transfer(8).ShouldBe("reject #8: TransferFailed, leader s1");
        scene.Transfer(9, S2).ShouldBe("to s2: timeout now, term 2");
    }

    [Theory]
    [InlineData("s2")]
    [InlineData("s3")]
    public void A_server_that_has_not_replied_recently_is_not_chosen(string responder)
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Pass(150);
        scene.Accept(new ServerId(responder), 1);
        scene.Pass(100);

        scene.Transfer(9).ShouldBe($"to {responder}: timeout now, term 2");
    }

    [Fact]
    public void The_leader_itself_leads_already()
    {
        Scene.ReadyLeader().Transfer(9, S1).ShouldBe("done #9");
    }

    [Fact]
    public void A_server_that_does_not_vote_cannot_lead()
    {
        var scene = Scene.ReadyLeader();

        scene.Transfer(9, new ServerId("s9")).ShouldBe("reject #9: TransferFailed, leader s1");
    }

    [Fact]
    public void There_is_one_transfer_at_a_time()
    {
        var scene = Scene.ReadyLeader();
        scene.Transfer(8, S2);

        scene.Transfer(9, S3).ShouldBe("reject #9: TransferFailed, leader s1");
    }

    [Fact]
    public void A_follower_forwards_a_transfer_request()
    {
        Scene.ReadyFollower().Transfer(9, S3).ShouldBe("forward #9 to s2");
    }

    [Fact]
    public void Proposals_wait_and_enter_the_log_when_the_transfer_is_given_up()
    {
        var scene = Scene.ReadyLeader();
        scene.Transfer(9, S3);

        scene.Propose(1, 2).ShouldBe();

        Assert.Equal([I(2), I(3)], Assert.Single(GiveUp(scene).Written<EntriesAppended>()).Entries.Select(entry => entry.Index));
    }

    [Fact]
    public void A_transfer_is_given_up_after_an_election_timeout_and_says_why()
    {
        var scene = Scene.ReadyLeader();
        scene.Transfer(9, S3);

        var failure = Assert.IsType<Rejection>(Assert.Single(GiveUp(scene).OfType<Reply>()).Failure);

        Assert.Equal(RejectionReason.TransferFailed, failure.Reason);
        Assert.Equal("s3 has not become leader within an election timeout", failure.Detail);
        Assert.Equal(RaftRole.Leader, scene.Server.Role);
    }

    /// <summary>Regression: silence was taken for a slow sync, so a dead target held the writes back for three seconds.</summary>
    [Fact]
    public void A_target_that_falls_silent_is_given_up_after_one_election_timeout() =>
        Assert.Equal(Settings.ElectionTimeoutMax, TimeUntilGivenUp(fromTarget: _ => null));

    [Fact]
    public void A_target_that_says_it_is_syncing_its_term_is_awaited_until_that_would_be_a_stall() =>
        Assert.Equal(Settings.MaxWriteStall, TimeUntilGivenUp(fromTarget: _ => StillSyncing));

    [Fact]
    public void A_target_that_dies_while_it_syncs_its_term_is_given_up_one_election_timeout_later()
    {
        var diesAt = 3 * Settings.HeartbeatInterval;

        Assert.Equal(diesAt + Settings.ElectionTimeoutMax, TimeUntilGivenUp(fromTarget: time => time <= diesAt ? StillSyncing : null));
    }

    [Fact]
    public void A_target_that_campaigns_because_it_cannot_hear_the_leader_gets_no_more_time() =>
        Assert.Equal(Settings.ElectionTimeoutMax, TimeUntilGivenUp(fromTarget: _ => StillSyncing with { LeadershipTransfer = false }));

    [Fact]
    public void A_target_answers_its_former_leader_in_the_former_term_until_its_new_term_is_durable()
    {
        var scene = Scene.ReadyFollower();
        var heartbeat = new AppendEntries(S2, S1, T(1), I(0), T(0), [], I(0), 2);
        scene.Receive(new TimeoutNow(S2, S1, T(1)));

        var sent = Assert.Single(scene.Receive(heartbeat).OfType<Send>()).Message;

        Assert.True(sent is PreVote { LeadershipTransfer: true } && sent.Term == T(1) && sent.To == S2, $"It sent {sent}.");
        scene.DiskCatchesUp();
        Assert.IsType<AppendEntriesReply>(Assert.Single(scene.Receive(heartbeat).OfType<Send>()).Message);
    }

    [Fact]
    public void What_waits_is_bounded_in_number()
    {
        var scene = Scene.ReadyLeader(options: Settings with { MaxUncommittedEntries = 2 });
        scene.Transfer(9, S3);

        scene.Propose(1, 2, 3).ShouldBe("reject #3: Overloaded, leader s1");
    }

    /// <summary>Regression: only the count was limited, so large commands could exhaust memory.</summary>
    [Fact]
    public void What_waits_is_bounded_in_bytes()
    {
        var scene = Scene.ReadyLeader(options: Settings with { MaxUncommittedBytes = 30 });
        scene.Transfer(9, S3);

        scene.Propose(1, 2, 3).ShouldBe("reject #2: Overloaded, leader s1", "reject #3: Overloaded, leader s1");
    }

    /// <summary>
    /// Regression: any later term was reported to the caller as success, and the waiting proposals were rejected because no leader was
    /// known.
    /// </summary>
    [Fact]
    public void When_the_target_wins_the_caller_is_notified_and_waiting_proposals_are_forwarded()
    {
        var scene = Scene.ReadyLeader();
        scene.Transfer(9, S3);
        scene.Propose(1);

        scene.Receive(new RequestVote(S3, S1, T(3), I(1), T(2), LeadershipTransfer: true)).ShouldBe(
            "Follower in term 3, leader none", "write 3: term 3 vote s3");
        scene.DiskCatchesUp();
        scene.Receive(scene.Append(S3, 1, 2, LogFrom(2, 3))).ShouldBe(
            "Follower in term 3, leader s3", "write 4: entries [2/3]", "done #9", "forward #1 to s3");
    }

    [Fact]
    public void When_another_server_wins_the_caller_is_told_which()
    {
        var scene = Scene.ReadyLeader();
        scene.Transfer(9, S3);
        scene.Propose(1);

        var effects = scene.Receive(scene.Append(S2, 1, 2, Nothing, term: 3));

        Assert.Contains(new Forward(R(1), S2), effects);
        var failure = Assert.IsType<Rejection>(Assert.Single(effects.OfType<Reply>()).Failure);
        Assert.Equal("s2 became leader instead of s3", failure.Detail);
    }

    [Fact]
    public void When_no_server_wins_in_time_the_caller_is_notified()
    {
        var scene = Scene.ReadyLeader();
        scene.Transfer(9, S3);
        scene.Propose(1);
        scene.Receive(new RequestVote(S3, S1, T(3), I(1), T(2), LeadershipTransfer: true));
        scene.DiskCatchesUp();

        scene.ElectionTimeout().OfType<Reply>().ToList().ShouldBe(
            "reject #9: TransferFailed, leader none", "reject #1: NoLeaderKnown, leader none");
    }

    [Fact]
    public void A_transfer_target_skips_the_pre_vote()
    {
        var scene = Scene.ReadyFollower(log: [1]);

        scene.Receive(new TimeoutNow(S2, S1, T(1))).ShouldBe(
            "Candidate in term 2, leader none", "write 1: term 2 vote s1");
        scene.DiskCatchesUp().ShouldBe(
            "to s2: vote in 2? last 1/1, for a transfer", "to s3: vote in 2? last 1/1, for a transfer");
    }

    [Fact]
    public void Voters_with_an_active_leader_answer_only_a_transfer_target()
    {
        var scene = Scene.ReadyFollower(members: 3, log: [1]);

        scene.Receive(new RequestVote(S3, S1, T(2), I(1), T(1), LeadershipTransfer: false)).ShouldBe();
        scene.Receive(new RequestVote(S3, S1, T(2), I(1), T(1), LeadershipTransfer: true));
        scene.DiskCatchesUp().ShouldBe("to s3: vote yes, term 2");
    }

    [Fact]
    public void A_TimeoutNow_from_an_earlier_term_is_ignored()
    {
        Scene.ReadyFollower(term: 3).Receive(new TimeoutNow(S2, S1, T(2))).ShouldBe();
    }

    [Fact]
    public void A_learner_a_full_disk_and_a_stalled_one_do_not_campaign()
    {
        var learner = new Scene(Disk(new ClusterConfiguration([S2, S3], [], [S1], []), 1));
        learner.Receive(new TimeoutNow(S2, S1, T(1))).ShouldBe();

        var full = Scene.ReadyFollower(log: [1]);
        full.DiskIsFull();
        full.Receive(new TimeoutNow(S2, S1, T(1))).ShouldBe();

        var stalled = Scene.ReadyFollower(log: [1]);
        stalled.Receive(stalled.Append(S2, 1, 1, LogFrom(2, 1)));
        stalled.Pass(3000);
        stalled.Receive(new TimeoutNow(S2, S1, T(1))).ShouldBe();
    }

    [Fact]
    public void A_leader_hands_over_to_a_voter_of_a_higher_priority_once_it_has_led_for_a_while()
    {
        var scene = Scene.ReadyLeader();
        for (var heartbeat = 0; heartbeat < 36; heartbeat++)
        {
            Assert.Empty(Heartbeat(scene, priority: 1).Sent<TimeoutNow>());
        }

        Assert.Contains(Enumerable.Range(0, 5).SelectMany(_ => Heartbeat(scene, priority: 1)).Sent<TimeoutNow>(), now => now.To == S3);
    }

    [Fact]
    public void A_leader_whose_disk_has_stopped_hands_over_to_a_server_with_all_of_the_log()
    {
        var scene = Scene.ReadyLeader();
        scene.Propose(1);
        for (var waited = 0; scene.Server.Role == RaftRole.Leader; waited += 50)
        {
            Assert.True(waited < 5000, "still leads");
            AcceptWithPriority(scene, S2, match: 1, priority: 5);
            var effects = scene.Accept(S3, 2).Concat(scene.HeartbeatTimeout()).ToList();
            if (scene.Server.Role != RaftRole.Leader)
            {
                Assert.Equal(S3, Assert.Single(effects.Sent<TimeoutNow>()).To);
            }
        }
    }

    [Fact]
    public void No_transfer_starts_if_the_servers_with_all_committed_entries_are_unresponsive()
    {
        var scene = Scene.ReadyLeader(members: 3);
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Accept(S3, 2);
        scene.Propose(2);
        List<RaftEffect> effects = [];
        while (scene.Server.Role == RaftRole.Leader)
        {
            scene.Accept(S2, 1);
            effects.AddRange(scene.HeartbeatTimeout());
        }

        Assert.Empty(effects.Sent<TimeoutNow>());
    }

    [Fact]
    public void A_refusal_does_not_say_how_much_a_server_is_wanted()
    {
        var scene = Scene.ReadyLeader();
        AcceptWithPriority(scene, S2, match: 1, priority: -1);
        AcceptWithPriority(scene, S3, match: 1, priority: -1);
        scene.Propose(1);
        scene.Refuse(S2, rejected: 1, hint: 1, conflictTerm: 2);

        scene.Transfer(9).ShouldBe("reject #9: TransferFailed, leader s1");
    }

    [Fact]
    public void Leadership_rotates_under_load_and_no_proposal_is_lost()
    {
        var cluster = new ScriptedCluster(3);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        for (var turn = 0; turn < 9; turn++)
        {
            var leader = Assert.Single(cluster.Leaders());
            var target = S(((leader.Value[1] - '0') % 3) + 1);
            cluster.Propose(leader, (turn * 10) + 1, (turn * 10) + 2);
            cluster.Transfer(leader, 1000 + turn, target);
            cluster.Settle();
            cluster.RunFor(TimeSpan.FromMilliseconds(100));

            Assert.Equal(target, Assert.Single(cluster.Leaders()));
            Assert.Contains(new Done(R(1000 + turn)), cluster.AnswersOf(leader));
        }

        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(Members(3).Voters, id => Assert.Equal(18, cluster.AppliedBy(id).Count(entry => entry.Payload is Command)));
    }

    private static IReadOnlyList<RaftEffect> AcceptWithPriority(Scene scene, ServerId follower, long match, int priority) =>
        scene.Receive(new AppendEntriesReply(follower, S1, scene.Server.CurrentTerm, 1, true, I(match), I(0), I(0), T(0))
        {
            Priority = priority,
        });

    private static List<RaftEffect> Heartbeat(Scene scene, int priority) =>
        [.. scene.HeartbeatTimeout(), .. scene.Accept(S2, 1), .. AcceptWithPriority(scene, S3, match: 1, priority)];

    private static List<RaftEffect> GiveUp(Scene scene)
    {
        List<RaftEffect> effects = [];
        for (var heartbeat = 0; heartbeat < 4; heartbeat++)
        {
            scene.Accept(S2, scene.Server.LastLogIndex.Value);
            scene.Accept(S3, 1);
            effects.AddRange(scene.HeartbeatTimeout());
        }

        return effects;
    }

    /// <summary>Transfers to s3, and returns when the leader gives up. After each heartbeat, s3 may send a message.</summary>
    private static TimeSpan TimeUntilGivenUp(Func<TimeSpan, RaftMessage?> fromTarget)
    {
        var scene = Scene.ReadyLeader();
        var askedAt = scene.Now;
        scene.Transfer(9, S3);
        while (!scene.HeartbeatTimeout().OfType<Reply>().Any() && scene.Now - askedAt < 2 * Settings.MaxWriteStall)
        {
            scene.Accept(S2, 1);
            if (fromTarget(scene.Now - askedAt) is { } message)
            {
                scene.Receive(message);
            }
        }

        return scene.Now - askedAt;
    }
}
