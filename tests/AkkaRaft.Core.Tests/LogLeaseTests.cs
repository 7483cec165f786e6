using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>
/// The log as the lease (LeaseGuard): 400 ms and a drift of 10% leave a leader 327 ms, and others wait for 400 ms. Without check-quorum, which a
/// lease in the log does not need: else a leader gives up here before the lease ends.
/// </summary>
public class LogLeaseTests
{
    private static readonly RaftOptions Log = Settings with
    {
        LeaseReads = LeaseReads.Log, LeaseDuration = TimeSpan.FromMilliseconds(400), CheckQuorum = false,
    };

    [Fact]
    public void A_leader_with_a_committed_entry_answers_reads_at_once_until_the_entry_is_too_old()
    {
        var scene = Scene.SettledLeader(options: Log);

        scene.Pass(327);
        scene.Read(5).ShouldBe("serve #5 at 1");

        scene.Pass(1);
        Assert.Empty(scene.Read(6).OfType<Serve>());
    }

    [Fact]
    public void The_lease_counts_from_when_the_entry_was_appended_not_from_its_commit()
    {
        var scene = Scene.SettledLeader(options: Log);
        scene.Pass(100);
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Pass(200);
        scene.Accept(S2, 2);

        scene.Pass(127);
        scene.Read(5).ShouldBe("serve #5 at 2");

        scene.Pass(1);
        Assert.Empty(scene.Read(6).OfType<Serve>());
    }

    [Fact]
    public void Heartbeats_give_no_lease()
    {
        var scene = Scene.SettledLeader(options: Log);
        scene.Pass(328);
        scene.Accept(S2, 1, scene.HeartbeatTimeout().Sent<AppendEntries>().First().HeartbeatSequence);

        Assert.Empty(scene.Read(5).OfType<Serve>());
    }

    [Fact]
    public void An_entry_that_no_quorum_has_gives_no_lease()
    {
        var scene = Scene.SettledLeader(members: 5, options: Log);
        scene.Pass(300);
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Accept(S2, 2);
        scene.Pass(28);

        Assert.Empty(scene.Read(5).OfType<Serve>());
    }

    /// <summary>What was in the journal came before the start, 200 ms ahead of the election.</summary>
    [Fact]
    public void A_new_leader_commits_once_the_lease_of_the_former_leaders_last_entry_has_expired()
    {
        var scene = Scene.Leader(log: [1], options: Log);

        Assert.Empty(scene.Accept(S2, 2).Applied());
        scene.Propose(1);
        scene.DiskCatchesUp();
        Assert.Empty(scene.Accept(S2, 3).Applied());

        scene.Pass(199);
        Assert.Empty(scene.Step(new TimerElapsed(scene.Now, RaftTimer.Heartbeat)).Applied());
        scene.Pass(1);
        Assert.Equal([I(1), I(2), I(3)], scene.Step(new TimerElapsed(scene.Now, RaftTimer.Heartbeat)).Applied());
    }

    [Fact]
    public void The_heartbeat_comes_early_when_the_wait_ends_before_it()
    {
        var scene = Scene.Leader(log: [1], options: Log);
        scene.Pass(110);

        var early = Assert.Single(scene.HeartbeatTimeout().OfType<SetTimer>(), timer => timer.Timer == RaftTimer.Heartbeat);
        scene.Pass(40);
        var usual = Assert.Single(scene.HeartbeatTimeout().OfType<SetTimer>(), timer => timer.Timer == RaftTimer.Heartbeat);

        Assert.Equal(TimeSpan.FromMilliseconds(40), early.After);
        Assert.Equal(Log.HeartbeatInterval, usual.After);
    }

    [Fact]
    public void The_wait_counts_from_when_the_last_entry_came_and_elections_take_their_part_of_it()
    {
        var scene = Scene.FollowerOf(S2, log: [1], options: Log with { PreVote = false });
        scene.Pass(150);
        scene.Receive(scene.Append(S2, 1, 1, LogFrom(2, 1)));
        scene.Pass(150);
        Elect(scene);

        // 350 ms after the entry.
        Assert.Empty(scene.Accept(S2, 3).Applied());
        scene.Pass(50);
        Assert.Equal([I(1), I(2), I(3)], scene.Step(new TimerElapsed(scene.Now, RaftTimer.Heartbeat)).Applied());
    }

    [Fact]
    public void A_heartbeat_without_entries_does_not_prolong_the_wait()
    {
        var scene = Scene.FollowerOf(S2, log: [1], options: Log with { PreVote = false });
        scene.Pass(200);
        scene.Receive(scene.Append(S2, 1, 1, Nothing));
        Elect(scene);

        Assert.Equal([I(1), I(2)], scene.Accept(S2, 2).Applied());
    }

    [Fact]
    public void A_snapshot_counts_as_the_entries_that_it_stands_for()
    {
        var scene = Scene.ReadyFollower(options: Log with { PreVote = false });
        var snapshot = Snapshot(9, 1, Members(3), size: 10);
        scene.Pass(190);
        scene.Receive(new InstallSnapshot(S2, S1, T(1), snapshot, 0, new byte[10], HeartbeatSequence: 1));
        scene.Step(new SnapshotReceived(scene.Now, snapshot));
        scene.Step(new Applied(scene.Now, I(9)));
        scene.DiskCatchesUp();
        Elect(scene);

        Assert.Empty(scene.Accept(S2, 10).Applied());
        scene.Pass(200);
        Assert.Equal([I(10)], scene.Step(new TimerElapsed(scene.Now, RaftTimer.Heartbeat)).Applied());
    }

    [Fact]
    public void The_first_leader_of_a_cluster_waits_for_nobody()
    {
        var scene = Scene.Leader(options: Log with { LeaseDuration = TimeSpan.FromDays(1) });

        Assert.Equal([I(1)], scene.Accept(S2, 1).Applied());
    }

    [Fact]
    public void Elections_wait_for_nothing()
    {
        var scene = Scene.Follower(log: [1], options: Log);
        scene.Receive(new RequestVote(S3, S1, T(2), I(1), T(1), LeadershipTransfer: false));
        scene.DiskCatchesUp().ShouldBe("to s3: vote yes, term 2");

        scene = Scene.FollowerOf(S2, options: Log);
        scene.Step(new PeerDisconnected(scene.Now, S2));
        Assert.True(Assert.Single(scene.Receive(new PreVote(S3, S1, T(2), I(9), T(1))).Sent<PreVoteReply>()).Granted);
    }

    [Fact]
    public void A_leader_has_no_lease_once_another_was_told_to_campaign_even_if_nothing_comes_of_it()
    {
        var scene = Scene.ReadyLeader(options: Log);
        scene.Transfer(9, S3).ShouldBe("to s3: campaign now, term 2");
        Assert.Empty(scene.Read(5).OfType<Serve>());

        scene.Pass(200);
        scene.HeartbeatTimeout();
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Accept(S2, 2);
        Assert.Empty(scene.Read(6).OfType<Serve>());
    }

    [Fact]
    public void A_leader_whom_the_one_before_told_to_campaign_commits_at_once()
    {
        var scene = ToldToCampaign(commit: 1);

        Assert.Equal([I(2)], scene.Accept(S2, 2).Applied());
    }

    /// <summary>The one before may have been waiting itself, for another's lease.</summary>
    [Fact]
    public void Not_so_when_it_does_not_know_that_the_one_before_had_committed_anything()
    {
        var scene = ToldToCampaign(commit: 0);

        Assert.Empty(scene.Accept(S2, 2).Applied());
    }

    [Fact]
    public void A_leader_that_waits_and_knows_what_is_committed_answers_reads_with_a_quorum()
    {
        var scene = Scene.ReadyFollower(log: [1], commit: 1, options: Log with { PreVote = false });
        Elect(scene);
        Assert.Empty(scene.Accept(S2, 2).Applied());

        var round = scene.Read(5).Sent<AppendEntries>().First().HeartbeatSequence;

        Assert.Equal([new Serve(R(5), I(1))], scene.Accept(S2, 2, round).OfType<Serve>());
    }

    [Fact]
    public void A_leader_that_waits_and_does_not_know_what_is_committed_answers_no_reads_until_it_commits()
    {
        var scene = Scene.ReadyFollower(log: [1, 1], commit: 1, options: Log with { PreVote = false });
        Elect(scene);
        scene.Accept(S2, 3);
        scene.Read(5).ShouldBe();

        scene.Pass(200);
        var round = scene.HeartbeatTimeout().Sent<AppendEntries>().Last().HeartbeatSequence;

        Assert.Equal([new Serve(R(5), I(3))], scene.Accept(S2, 3, round).OfType<Serve>());
    }

    [Fact]
    public void Reads_that_keep_coming_have_an_entry_appended_when_half_of_the_lease_is_over()
    {
        var scene = Scene.SettledLeader(options: Log);
        scene.Pass(163);
        scene.Read(5).ShouldBe("serve #5 at 1");
        scene.Read(6).ShouldBe("serve #6 at 1");

        scene.Pass(1);
        scene.Read(7).ShouldBe(
            "write 3: entries [2/2]",
            "serve #7 at 1",
            "to s2: append [2/2] behind 1/2, commit 1, term 2",
            "to s3: append [2/2] behind 1/2, commit 1, term 2");
        scene.Pass(160);
        scene.Read(8).ShouldBe("serve #8 at 1");

        scene.DiskCatchesUp();
        scene.Accept(S2, 2);
        scene.Pass(160);
        Assert.Equal([new Serve(R(9), I(2))], scene.Read(9).OfType<Serve>());
    }

    [Fact]
    public void A_read_that_comes_alone_has_a_quorum_asked_and_no_entry_appended()
    {
        var scene = Scene.SettledLeader(options: Log);
        foreach (var request in Enumerable.Range(5, 3))
        {
            scene.Pass(1000);
            var effects = scene.Read(request);

            Assert.Equal(2, effects.Sent<AppendEntries>().Count());
            Assert.Empty(effects.OfType<Persist>());
            scene.Accept(S2, 1, effects.Sent<AppendEntries>().First().HeartbeatSequence);
        }
    }

    [Fact]
    public void No_entry_is_appended_for_reads_while_a_leader_cannot_use_it()
    {
        Assert.Empty(LastOfTwoReads(scene => scene.DiskIsFull()).OfType<Persist>());
        Assert.Empty(LastOfTwoReads(scene => scene.Transfer(9, S3)).OfType<Persist>());
        Assert.NotEmpty(LastOfTwoReads(_ => { }).OfType<Persist>());

        static IReadOnlyList<RaftEffect> LastOfTwoReads(Action<Scene> between)
        {
            var scene = Scene.ReadyLeader(options: Log);
            scene.Pass(100);
            scene.Read(5);
            scene.Pass(100);
            between(scene);
            return scene.Read(6);
        }
    }

    [Fact]
    public void A_follower_with_a_full_disk_takes_a_leaders_first_entry_and_none_that_renews_its_lease()
    {
        var scene = Scene.FollowerOf(S2, term: 2, log: [1], options: Log);
        scene.DiskIsFull();

        Assert.Single(scene.Receive(scene.Append(S2, 1, 1, [Empty(2)])).OfType<Persist>());
        Assert.Empty(scene.Receive(scene.Append(S2, 2, 2, [Empty(3)])).OfType<Persist>());
        scene.DiskCatchesUp();
        scene.Receive(scene.Append(S2, 1, 1, [Empty(2)])).ShouldBe("to s2: match 2, term 2");

        static LogEntry Empty(long index) => new(I(index), T(2), NoOp.Instance);
    }

    [Fact]
    public void A_lease_without_a_duration_is_refused()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => Scene.Follower(options: Log with { LeaseDuration = TimeSpan.Zero }));
    }

    /// <summary>Without pre-vote, 200 ms after it heard its leader last, with the vote of s3.</summary>
    private static void Elect(Scene scene)
    {
        scene.ElectionTimeout();
        Win(scene);
    }

    private static void Win(Scene scene)
    {
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S3, S1, scene.Server.CurrentTerm, Granted: true));
        scene.DiskCatchesUp();
        Assert.Equal(RaftRole.Leader, scene.Server.Role);
    }

    /// <summary>A leader that has taken over from s2, which told it to.</summary>
    private static Scene ToldToCampaign(long commit)
    {
        var scene = Scene.ReadyFollower(log: [1], commit: commit, options: Log);
        scene.Receive(new TimeoutNow(S2, S1, T(1)));
        Win(scene);
        return scene;
    }
}
