using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>Lease reads (dissertation, section 6.4.1). An election timeout of 200 ms and a drift of 10% leave a lease of 163 ms.</summary>
public class LeaseTests
{
    private static readonly ProtocolOptions Leases = Settings with { LeaseReads = true };

    [Fact]
    public void A_leader_that_recently_heard_from_a_quorum_serves_reads_at_once()
    {
        var scene = LeaderWithLease();

        scene.Pass(163);
        scene.Read(5).ShouldBe("serve #5 at 1");
    }

    [Fact]
    public void The_lease_ends_so_early_that_no_allowed_drift_lets_another_lead_meanwhile()
    {
        var scene = LeaderWithLease();
        scene.Pass(164);

        Assert.Empty(scene.Read(5).OfType<Serve>());
    }

    [Fact]
    public void The_lease_counts_from_when_the_heartbeat_was_sent_not_from_its_answer()
    {
        var scene = Scene.SettledLeader(options: Leases);
        var round = scene.HeartbeatTimeout().Sent<AppendEntries>().First().HeartbeatSequence;
        scene.Pass(100);
        scene.Accept(S2, 1, round);
        scene.Pass(63);
        scene.Read(5).ShouldBe("serve #5 at 1");

        scene.Pass(1);
        Assert.Empty(scene.Read(6).OfType<Serve>());
    }

    /// <summary>
    /// A follower serves a read once it has applied up to the read index. Regression: it waited longer for that than for the read index.
    /// </summary>
    [Fact]
    public void A_follower_that_asks_for_the_read_index_learns_at_once_that_it_is_applied()
    {
        var scene = LeaderWithLease(Leases with { CommitNoticeDelay = TimeSpan.FromMilliseconds(10) });
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Accept(S3, 2);
        scene.Apply();

        scene.Receive(new ReadIndexRequest(S3, S1, T(2), 8)).ShouldBe(
            "to s3: append [] after 2/2, commit 2, term 2", "to s3: read index 2, term 2");
        Assert.Empty(scene.Receive(new ReadIndexRequest(S3, S1, T(2), 9)).Sent<AppendEntries>());
    }

    [Fact]
    public void One_follower_of_four_gives_no_lease()
    {
        var scene = Scene.SettledLeader(members: 5, options: Leases);
        var round = scene.HeartbeatTimeout().Sent<AppendEntries>().First().HeartbeatSequence;
        scene.Accept(S2, 1, round);

        Assert.Empty(scene.Read(5).OfType<Serve>());

        scene.Accept(S3, 1, round);
        scene.Read(6).ShouldBe("serve #6 at 1");
    }

    [Fact]
    public void Without_the_setting_there_is_none()
    {
        var scene = Scene.SettledLeader();
        scene.Accept(S2, 1, scene.HeartbeatTimeout().Sent<AppendEntries>().First().HeartbeatSequence);

        Assert.Empty(scene.Read(5).OfType<Serve>());
    }

    [Fact]
    public void There_is_none_before_the_leaders_first_commit()
    {
        var scene = Scene.Leader(log: [1], options: Leases);
        var round = scene.HeartbeatTimeout().Sent<AppendEntries>().First().HeartbeatSequence;
        scene.Accept(S2, 1, round);

        scene.Read(5).ShouldBe();

        scene.Accept(S2, 2, round);
        scene.Read(6).ShouldBe("serve #6 at 2");
    }

    [Fact]
    public void The_lease_ends_once_TimeoutNow_is_sent_even_if_the_transfer_fails()
    {
        var scene = LeaderWithLease();
        scene.Transfer(9, S3).ShouldBe("to s3: timeout now, term 2");
        Assert.Empty(scene.Read(5).OfType<Serve>());

        foreach (var _ in Enumerable.Range(0, 5))
        {
            scene.Accept(S2, 1, scene.HeartbeatTimeout().Sent<AppendEntries>().First().HeartbeatSequence);
        }

        Assert.Empty(scene.Read(6).OfType<Serve>());
    }

    [Fact]
    public void The_next_leadership_starts_without_a_lease()
    {
        var scene = LeaderWithLease();
        scene.Receive(scene.Append(S2, 1, 2, Nothing, term: 3));

        // A transfer takes no time. After an election timeout, the former lease would have expired anyway.
        scene.Receive(new TimeoutNow(S2, S1, T(3)));
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(4), Granted: true));
        scene.DiskCatchesUp();
        scene.Accept(S2, 2);

        Assert.Equal(RaftRole.Leader, scene.Server.Role);
        var effects = scene.Read(5);
        Assert.Empty(effects.OfType<Serve>());

        scene.Accept(S2, 2, effects.Sent<AppendEntries>().First().HeartbeatSequence);
        scene.Read(6).ShouldBe("serve #6 at 2");
    }

    [Fact]
    public void A_voter_honours_a_lease_even_after_it_has_lost_the_leader()
    {
        var scene = Scene.FollowerOf(S2, options: Leases);
        scene.Receive(new AppendEntriesReply(S3, S1, T(2), 1, false, I(0), I(0), I(0), T(0)));
        Assert.Null(scene.Server.Leader);
        scene.DiskCatchesUp();
        scene.Pass(199);

        scene.Receive(new RequestVote(S3, S1, T(3), I(9), T(1), LeadershipTransfer: false)).ShouldBe();
        scene.Receive(new PreVote(S3, S1, T(2), I(9), T(1))).ShouldBe("to s3: pre-vote no for 2, term 2");

        scene.Pass(1);
        scene.Receive(new PreVote(S3, S1, T(2), I(9), T(1))).ShouldBe("to s3: pre-vote yes for 2, term 2");
    }

    [Fact]
    public void A_voter_that_was_restarted_honours_a_lease_that_it_may_have_granted_before()
    {
        var scene = Scene.Follower(log: [1], options: Leases);

        scene.Receive(new RequestVote(S3, S1, T(2), I(1), T(1), LeadershipTransfer: false)).ShouldBe();
        scene.Pass(200);
        scene.Receive(new RequestVote(S3, S1, T(2), I(1), T(1), LeadershipTransfer: false));
        scene.DiskCatchesUp().ShouldBe("to s3: vote yes, term 2");
    }

    [Fact]
    public void Lease_reads_require_check_quorum()
    {
        Assert.Throws<ArgumentException>(() => Scene.Follower(options: Leases with { CheckQuorum = false }));
    }

    /// <summary>A leader whose lease has just started.</summary>
    private static Scene LeaderWithLease(ProtocolOptions? options = null)
    {
        var scene = Scene.ReadyLeader(options: options ?? Leases);
        scene.Accept(S2, 1, scene.HeartbeatTimeout().Sent<AppendEntries>().First().HeartbeatSequence);
        return scene;
    }
}
