using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>An idle group stops its heartbeats and timers, and relies on the links between its nodes.</summary>
public class SleepTests
{
    private static readonly ProtocolOptions Sleeping = Settings with { Sleeps = true };

    [Fact]
    public void A_leader_sleeps_once_its_followers_have_confirmed_the_commit_index()
    {
        var scene = LinkedLeader(S2, S3);
        var round = RoundOf(scene.HeartbeatTimeout());
        scene.Accept(S2, 1, round);

        Assert.NotEmpty(scene.HeartbeatTimeout());
        scene.Accept(S3, 1, round);

        scene.HeartbeatTimeout().ShouldBe();
        scene.ElectionTimeout().ShouldBe();
        Assert.True(scene.Server is { IsAsleep: true, Role: RaftRole.Leader });
    }

    [Fact]
    public void A_follower_that_has_just_installed_a_snapshot_gets_a_heartbeat_before_the_leader_sleeps()
    {
        var scene = LinkedLeader(S2, S3);
        var round = RoundOf(scene.HeartbeatTimeout());
        scene.Accept(S2, 1, round);

        scene.Receive(new InstallSnapshotReply(S3, S1, scene.Server.CurrentTerm, I(1), 0, Installed: true, round));

        Assert.Contains(scene.HeartbeatTimeout().Sent<AppendEntries>(), heartbeat => heartbeat.To == S3);
    }

    [Fact]
    public void A_proposal_after_a_long_sleep_finds_the_leader_in_office()
    {
        var scene = SleepingLeader(S2, S3);
        scene.ElectionTimeout();
        scene.Pass(3_600_000);

        var effects = scene.Propose(1);

        Assert.Equal(2, effects.OfType<Send>().Count());
        Assert.Equal([RaftTimer.Heartbeat, RaftTimer.Election], effects.OfType<SetTimer>().Select(timer => timer.Timer));
        Assert.True(scene.Server is { IsAsleep: false, Role: RaftRole.Leader });
    }

    [Fact]
    public void A_sleeping_leader_confirms_its_leadership_before_a_read()
    {
        var scene = SleepingLeader(S2, S3);

        var effects = scene.Read(1);

        Assert.Empty(effects.OfType<Serve>());
        scene.Accept(S2, 1, RoundOf(effects)).ShouldBe("serve #1 at 1");
    }

    [Fact]
    public void The_loss_of_one_follower_wakes_nobody_and_the_loss_of_the_quorum_ends_the_leadership()
    {
        var scene = SleepingLeader(S2, S3);

        Link(scene, S2).ShouldBe();
        Link(scene);
        scene.ElectionTimeout();

        Assert.Equal(RaftRole.Follower, scene.Server.Role);
    }

    [Fact]
    public void A_group_sleeps_without_an_absent_member_and_wakes_when_it_returns()
    {
        var scene = SleepingLeader(S2);

        Assert.Contains(Link(scene, S2, S3), effect => effect is Send { Message: AppendEntries append } && append.To == S3);
        Assert.False(scene.Server.IsAsleep);
    }

    [Fact]
    public void A_linked_follower_without_any_message_keeps_its_leader_and_refuses_a_rival()
    {
        var scene = LinkedFollower(Sleeping);

        scene.ElectionTimeout().ShouldBe();
        scene.Pass(3_600_000);

        scene.Receive(new PreVote(S3, S1, T(1), I(0), T(0))).ShouldBe("to s3: pre-vote no for 1, term 1");
        Assert.True(scene.Server is { IsAsleep: true, ReliesOnLink: true });
    }

    [Fact]
    public void A_follower_whose_state_machine_hangs_stays_awake_and_reports_that()
    {
        var scene = Scene.FollowerOf(S2, log: [1], options: Sleeping);
        Link(scene, S2, S3);
        scene.Receive(scene.Append(S2, 1, 1, Nothing, commit: 1));

        scene.ElectionTimeout();
        Assert.False(scene.Server.IsAsleep);
        scene.Pass(Sleeping.MaxApplyDelay.TotalMilliseconds);
        scene.ElectionTimeout();
        Assert.Equal(UnhealthyReasons.ApplyLagging, scene.Server.UnhealthyReasons);

        scene.Apply();
        scene.ElectionTimeout();
        Assert.True(scene.Server.IsAsleep);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_sleeping_follower_campaigns_soon_after_its_leader_is_gone(bool isLinkDown)
    {
        var scene = LinkedFollower(Sleeping);
        scene.ElectionTimeout();

        var effects = isLinkDown ? Link(scene, S3) : scene.Step(new LeaderGone(scene.Now, T(1)));

        Assert.InRange(effects.OfType<SetTimer>().Last().After, TimeSpan.Zero, Sleeping.HeartbeatInterval);
        scene.ElectionTimeout();
        Assert.Equal(RaftRole.PreCandidate, scene.Server.Role);
    }

    [Fact]
    public void News_of_an_earlier_term_does_not_wake_a_follower()
    {
        var scene = LinkedFollower(Sleeping);
        scene.ElectionTimeout();

        scene.Step(new LeaderGone(scene.Now, T(0))).ShouldBe();
    }

    [Fact]
    public void Each_survivor_is_the_first_successor_in_about_half_of_the_groups()
    {
        var first = Enumerable.Range(1, 1000).Count(group =>
        {
            var scene = LinkedFollower(Sleeping with { SuccessionSeed = group });
            return Link(scene, S3).OfType<SetTimer>().Last().After < Sleeping.HeartbeatInterval;
        });

        Assert.InRange(first, 450, 550);
    }

    [Fact]
    public void A_group_that_sleeps_cannot_have_a_lease() =>
        Assert.Throws<ArgumentException>(() => Scene.Follower(options: Sleeping with { LeaseReads = true }));

    private static IReadOnlyList<RaftEffect> Link(Scene scene, params ServerId[] linked) =>
        scene.Step(new LinksChanged(scene.Now, linked.ToHashSet()));

    private static long RoundOf(IReadOnlyList<RaftEffect> effects) =>
        effects.OfType<Send>().Select(send => send.Message).OfType<AppendEntries>().First().HeartbeatSequence;

    [Theory]
    [InlineData(60_000, true, RaftRole.Leader)]
    [InlineData(60_000, false, RaftRole.Follower)]
    [InlineData(10, true, RaftRole.Follower)]
    public void A_leader_waits_longer_for_a_receipt_from_a_linked_node_but_not_forever(int bytes, bool isLinked, RaftRole role)
    {
        var scene = LinkedLeader(isLinked ? [S2, S3] : []);
        var reply = new AppendEntriesReply(S2, S1, T(2), 1, Success: true, I(1), I(0), I(0), T(0));
        scene.Step(new MessageReceived(scene.Now, reply) { LatestFormat = ClusterFormat.Parts });
        scene.Step(new Propose(scene.Now, [new Proposal(R(1), Put(new string('x', bytes)), Forwarded: false)]));

        scene.ElectionTimeout();
        Assert.Equal(role, scene.Server.Role);

        scene.Pass(Sleeping.MaxWriteStall.TotalMilliseconds);
        scene.Step(new TimerElapsed(scene.Now, RaftTimer.Heartbeat));
        Assert.Equal(RaftRole.Follower, scene.Server.Role);
    }

    private static Scene LinkedFollower(ProtocolOptions options)
    {
        var scene = Scene.FollowerOf(S2, options: options);
        Link(scene, S2, S3);
        return scene;
    }

    private static Scene LinkedLeader(params ServerId[] linked)
    {
        // Scene.ReadyLeader turns pre-vote off, which a group that sleeps does not allow.
        var scene = Scene.PreCandidate(options: Sleeping);
        scene.Receive(new PreVoteReply(S2, S1, T(1), T(1), Granted: true));
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(2), Granted: true));
        scene.DiskCatchesUp();
        scene.Accept(S2, 1);
        scene.Accept(S3, 1);
        scene.Apply();
        Link(scene, linked);
        return scene;
    }

    private static Scene SleepingLeader(params ServerId[] linked)
    {
        var scene = LinkedLeader(linked);
        var round = RoundOf(scene.HeartbeatTimeout());
        Array.ForEach(linked, follower => scene.Accept(follower, 1, round));
        scene.HeartbeatTimeout();
        Assert.True(scene.Server.IsAsleep);
        return scene;
    }
}
