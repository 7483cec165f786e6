using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>An unhealthy leader hands over, an unhealthy follower declines, and both send their clients elsewhere.</summary>
public class UnhealthyServerTests
{
    private static readonly ProtocolOptions Impatient = Settings with { MaxApplyDelay = TimeSpan.FromMilliseconds(400) };

    /// <summary>The leader needs 200 ms for each of 20 committed entries, so the follower never has a backlog.</summary>
    [Theory]
    [InlineData(50, HealthLevel.Healthy)]
    [InlineData(150, HealthLevel.Degraded)]
    public void A_follower_that_waits_for_a_slow_leader_is_healthy_only_if_it_is_twice_as_fast(int milliseconds, HealthLevel expected)
    {
        var scene = Scene.Follower(log: [.. Enumerable.Repeat(1L, 20)]);
        var heartbeat = scene.Append(S2, 20, 1, [], commit: 20);
        for (var applied = 1; applied <= 15; applied++)
        {
            scene.Receive(heartbeat with { LeaderApplied = I(applied) });
            scene.Pass(milliseconds);
            scene.Step(new Applied(scene.Now, I(applied)));
            scene.Pass(200 - milliseconds);
        }

        Assert.Equal(expected, scene.Receive(heartbeat).Sent<AppendEntriesReply>().Single().HealthLevel);
    }

    [Fact]
    public void A_leader_whose_entries_wait_hands_over_to_the_follower_that_is_healthy()
    {
        var sent = HeartbeatWhileAnEntryWaits(s2: HealthLevel.Degraded, s3: HealthLevel.Healthy);

        Assert.Equal(S3, sent[0].To);
    }

    [Theory]
    [InlineData(new[] { 10_000, 0, 0 }, null)]
    [InlineData(new[] { 2_900, 100, 100, 100 }, null)]
    [InlineData(new[] { 100, 100, 9_000, 100 }, null)]
    [InlineData(new[] { 60_000 }, 10_500)]
    [InlineData(new[] { 500, 500, 500, 500, 500, 500, 500, 500, 500 }, 3_500)]
    public void A_leader_hands_over_for_a_hang_or_for_many_slow_calls_but_not_for_one(int[] callMilliseconds, int? handsOverAfter)
    {
        var scene = Scene.ReadyLeader();
        var since = scene.Now;
        var applied = scene.Server.LastApplied;
        scene.Propose([.. callMilliseconds.Select((_, request) => (long)request)]);
        scene.DiskCatchesUp();

        foreach (var call in callMilliseconds)
        {
            if (HandsOverWithin(scene, call))
            {
                Assert.Equal(handsOverAfter, (int)(scene.Now - since).TotalMilliseconds);
                return;
            }

            applied = applied.Next;
            scene.Step(new Applied(scene.Now, applied));
        }

        Assert.Null(handsOverAfter);
    }

    /// <summary>The admission lets only one such command into the log at a time, so there is never a backlog.</summary>
    [Theory]
    [InlineData(0, true)]
    [InlineData(3_000, false)]
    public void A_leader_hands_over_if_one_call_after_another_is_slow_only_there(int pauseMilliseconds, bool handsOver)
    {
        var scene = Scene.ReadyLeader();
        var hasHandedOver = false;
        for (var request = 1; request <= 3 && !hasHandedOver; request++)
        {
            scene.Propose(request);
            scene.DiskCatchesUp();
            hasHandedOver = HandsOverWithin(scene, 4_000);
            scene.Apply();
            hasHandedOver |= HandsOverWithin(scene, pauseMilliseconds);
        }

        Assert.Equal(handsOver, hasHandedOver);
    }

    [Fact]
    public void A_slow_leader_stays_if_its_followers_are_slow_too() =>
        Assert.Empty(HeartbeatWhileAnEntryWaits(HealthLevel.Degraded, HealthLevel.Unhealthy));

    [Fact]
    public void A_diverged_leader_hands_over_even_to_a_slow_follower()
    {
        var scene = Scene.ReadyLeader();
        Report(scene, S2, HealthLevel.Unhealthy);
        Report(scene, S3, HealthLevel.Degraded);

        Diverge(scene);
        for (var half = 0; half < 2; half++)
        {
            scene.Pass(scene.Server.Options.ElectionTimeoutMin.TotalMilliseconds / 2);
            Report(scene, S2, HealthLevel.Unhealthy);
            Report(scene, S3, HealthLevel.Degraded);
        }

        var effects = scene.Step(new TimerElapsed(scene.Now, RaftTimer.Heartbeat));

        Assert.Equal(S3, Assert.Single(effects.Sent<TimeoutNow>()).To);
    }

    [Fact]
    public void A_diverged_leader_without_a_successor_refuses_commands()
    {
        var scene = Scene.ReadyLeader();
        Report(scene, S2, HealthLevel.Unhealthy);
        Report(scene, S3, HealthLevel.Unhealthy);
        Diverge(scene);

        scene.Propose(1).ShouldBe("reject #1: Unhealthy, leader s1");
    }

    [Fact]
    public void A_follower_whose_entries_wait_declines_and_recovers_once_they_are_applied()
    {
        var scene = Scene.FollowerOf(S2, log: [1], options: Impatient);
        scene.Receive(scene.Append(S2, 1, 1, Nothing, commit: 1));
        scene.Pass(400);

        var reply = Assert.Single(scene.Receive(scene.Append(S2, 1, 1, Nothing, commit: 1)).Sent<AppendEntriesReply>());
        Assert.Equal(
            (HealthLevel.Unhealthy, UnhealthyReasons.ApplyLagging, false),
            (reply.HealthLevel, scene.Server.UnhealthyReasons, scene.Server.Serves));
        scene.Receive(new TimeoutNow(S2, S1, T(1))).ShouldBe();

        scene.Apply();
        Assert.Equal((UnhealthyReasons.None, true), (scene.Server.UnhealthyReasons, scene.Server.Serves));
    }

    [Fact]
    public void A_reply_that_waited_for_a_stalled_journal_reports_the_strain()
    {
        var scene = Scene.FollowerOf(S2, log: [1]);
        scene.Receive(scene.Append(S2, 1, 1, LogFrom(2, 1), commit: 0));
        scene.Pass(Settings.MaxWriteStall.TotalMilliseconds);

        var reply = Assert.Single(scene.DiskCatchesUp().Sent<AppendEntriesReply>());

        Assert.Equal(I(2), reply.MatchIndex);
        Assert.Equal(HealthLevel.Degraded, reply.HealthLevel);
    }

    [Fact]
    public void A_long_apply_delay_does_not_prolong_the_strain_of_a_stalled_journal()
    {
        var scene = Scene.FollowerOf(S2, log: [1], options: Settings with { MaxApplyDelay = TimeSpan.FromMinutes(1) });
        scene.Receive(scene.Append(S2, 1, 1, LogFrom(2, 1), commit: 0));
        scene.Pass(Settings.MaxWriteStall.TotalMilliseconds);
        scene.DiskCatchesUp();

        scene.Pass(Settings.MaxWriteStall.TotalMilliseconds);

        var reply = Assert.Single(scene.Receive(scene.Append(S2, 2, 1, Nothing, commit: 0)).Sent<AppendEntriesReply>());
        Assert.Equal(HealthLevel.Healthy, reply.HealthLevel);
    }

    [Fact]
    public void The_reply_to_a_request_of_an_earlier_term_does_not_call_an_unhealthy_follower_healthy()
    {
        var scene = Scene.FollowerOf(S2, term: 2, log: [1]);
        scene.DiskIsFull();

        var effects = scene.Receive(scene.Append(S2, 1, 1, Nothing, commit: 1) with { Term = T(1) });

        Assert.Equal(HealthLevel.Unhealthy, Assert.Single(effects.Sent<AppendEntriesReply>()).HealthLevel);
    }

    [Fact]
    public void An_unhealthy_follower_campaigns_one_timeout_later_than_a_healthy_one()
    {
        var scene = Scene.ReadyFollower(log: [1]);
        scene.DiskIsFull();

        Assert.Empty(scene.ElectionTimeout().Sent<PreVote>());
        Assert.NotEmpty(scene.ElectionTimeout().Sent<PreVote>());
    }

    [Fact]
    public void A_follower_bounds_its_unapplied_entries_unless_it_needs_the_entry_that_skips_a_failed_one()
    {
        var scene = Scene.FollowerOf(S2, log: [1, 1, 1, 1], options: Settings with { MaxUnappliedEntries = 2 });
        scene.Receive(scene.Append(S2, 4, 1, Nothing, commit: 4));

        scene.Receive(scene.Append(S2, 4, 1, LogFrom(5, 1), commit: 4)).ShouldBe();

        scene.Step(new ApplyThrew(scene.Now, Failure(1)));
        Assert.Single(scene.Receive(scene.Append(S2, 4, 1, LogFrom(5, 1), commit: 4)).Written<EntriesAppended>());
    }

    [Fact]
    public void A_server_that_was_removed_while_it_was_down_learns_so_when_it_campaigns()
    {
        var cluster = new ScriptedCluster(3);
        cluster.Elect(S1);
        cluster.Crash(S3);
        cluster.Change(S1, 1, new RemoveMember(S3));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        cluster.Restart(S3);
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal((UnhealthyReasons.Removed, false), (cluster[S3].UnhealthyReasons, cluster[S3].Serves));
    }

    private static List<TimeoutNow> HeartbeatWhileAnEntryWaits(HealthLevel s2, HealthLevel s3)
    {
        var scene = Scene.ReadyLeader(options: Impatient);
        scene.Propose(1);
        scene.DiskCatchesUp();
        List<TimeoutNow> sent = [];
        for (var end = scene.Now + (4 * Impatient.MaxApplyDelay); scene.Now < end;)
        {
            Report(scene, S2, s2);
            Report(scene, S3, s3);
            sent.AddRange(scene.HeartbeatTimeout().Sent<TimeoutNow>());
        }

        Assert.Equal((RaftRole.Leader, UnhealthyReasons.ApplyLagging), (scene.Server.Role, scene.Server.UnhealthyReasons));
        return sent;
    }

    private static bool HandsOverWithin(Scene scene, int milliseconds)
    {
        for (var end = scene.Now + TimeSpan.FromMilliseconds(milliseconds); scene.Now < end;)
        {
            Report(scene, S2, HealthLevel.Healthy);
            if (scene.HeartbeatTimeout().Sent<TimeoutNow>().Any())
            {
                return true;
            }
        }

        return false;
    }

    private static void Report(Scene scene, ServerId follower, HealthLevel health) => scene.Receive(
        new AppendEntriesReply(follower, S1, scene.Server.CurrentTerm, 1, true, scene.Server.LastLogIndex, I(0), I(0), T(0))
        {
            HealthLevel = health,
        });

    private static void Diverge(Scene scene) =>
        scene.Step(new ApplyThrew(scene.Now, Failure(scene.Server.LastApplied.Next.Value) with { Divergence = new(I(0), I(1), I(1)) }));
}
