using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>
/// A follower whose connection to its leader closes starts a pre-vote right away, and grants those of others. The disconnect is a hint, not
/// proof. All election timeouts are 200 ms, and the heartbeat interval is 50 ms.
/// </summary>
public class DisconnectTests
{
    [Fact]
    public void The_first_of_the_other_voters_asks_within_half_a_heartbeat_interval()
    {
        var scene = Scene.FollowerOf(S2, term: 3, log: [1, 2]);

        var wait = Assert.IsType<SetTimer>(Assert.Single(Disconnect(scene, S2)));
        Assert.InRange(wait.After.TotalMilliseconds, 0, 25);

        scene.Pass(25);
        Elapse(scene).ShouldBe(
            "PreCandidate in term 3, leader none",
            "timer Election",
            "to s2: pre-vote in 3? last 2/2",
            "to s3: pre-vote in 3? last 2/2");
    }

    [Fact]
    public void Each_of_the_others_waits_a_heartbeat_interval_longer_so_that_no_two_ask_together()
    {
        var cluster = ClusterConfiguration.Of([S1, S2, S3, S4, S5]);
        foreach (var (server, before) in new[] { (S1, 0), (S2, 1), (S4, 2), (S5, 3) })
        {
            foreach (var seed in Enumerable.Range(0, 50))
            {
                var follower = new RaftServer(server, [], Disk(cluster, 1, null, []), new ProtocolOptions(), (ulong)seed);
                follower.Step(new Started(TimeSpan.Zero));
                follower.Step(new MessageReceived(TimeSpan.Zero, AppendTo(server)));

                var wait = follower.Step(new PeerDisconnected(TimeSpan.Zero, S3)).OfType<SetTimer>().SingleOrDefault();

                Assert.InRange(wait?.After.TotalMilliseconds ?? 150, 50 * before, (50 * before) + 25);
            }
        }

        AppendEntries AppendTo(ServerId server) => new(S3, server, T(1), LogIndex.Zero, Term.Zero, Nothing, LogIndex.Zero, 1);
    }

    [Fact]
    public void A_follower_that_also_lost_the_leader_grants_the_pre_vote_without_a_write()
    {
        var scene = Scene.FollowerOf(S2, term: 1);
        scene.Receive(new PreVote(S3, S1, T(1), LogIndex.Zero, Term.Zero)).ShouldBe("to s3: pre-vote no for 1, term 1");

        Disconnect(scene, S2);

        scene.Receive(new PreVote(S3, S1, T(1), LogIndex.Zero, Term.Zero)).ShouldBe("to s3: pre-vote yes for 1, term 1");
        scene.Receive(new RequestVote(S3, S1, T(2), LogIndex.Zero, Term.Zero, LeadershipTransfer: false)).ShouldBe(
            "Follower in term 2, leader none", "write 1: term 2 vote s3");
    }

    [Fact]
    public void A_leader_that_reconnects_is_followed_and_protected_as_before()
    {
        var scene = Scene.FollowerOf(S2, term: 1);
        Disconnect(scene, S2);

        scene.Receive(scene.Append(S2, 0, 0, Nothing));

        scene.Receive(new PreVote(S3, S1, T(1), LogIndex.Zero, Term.Zero)).ShouldBe("to s3: pre-vote no for 1, term 1");
        scene.Pass(199);
        Elapse(scene).ShouldBe("timer Election");
        Assert.Equal(RaftRole.Follower, scene.Server.Role);
    }

    [Fact]
    public void Followers_that_are_still_connected_keep_the_leader()
    {
        var scene = Asking();

        scene.Receive(new PreVoteReply(S3, S1, T(1), T(1), false)).ShouldBe();
        scene.Receive(new PreVoteReply(S2, S1, T(1), T(1), false)).ShouldBe("Follower in term 1, leader none");

        scene.Pass(199);
        Elapse(scene).ShouldBe("timer Election");
        Assert.Equal(T(1), scene.Server.CurrentTerm);
    }

    [Fact]
    public void One_that_was_refused_asks_once_more_soon_as_the_other_may_have_lost_the_leader_a_moment_later()
    {
        var scene = Asking();
        scene.Receive(new PreVoteReply(S3, S1, T(1), T(1), false)).ShouldBe();

        scene.Pass(200);
        Elapse(scene).ShouldBe("timer Election", "to s2: pre-vote in 1? last 0/0", "to s3: pre-vote in 1? last 0/0");

        // By now the minimum election timeout has passed, so it goes back to its normal timeout.
        scene.Pass(199);
        Elapse(scene).ShouldBe("timer Election");
    }

    [Fact]
    public void A_server_that_granted_a_pre_vote_lets_the_other_try_first()
    {
        var scene = Scene.FollowerOf(S2, term: 1);
        Disconnect(scene, S2);

        scene.Receive(new PreVote(S3, S1, T(1), LogIndex.Zero, Term.Zero));

        scene.Pass(99);
        Elapse(scene).ShouldBe("timer Election");
        scene.Pass(101);
        Assert.Equal("PreCandidate in term 1, leader none", EffectText.Of(Elapse(scene)[0]));
    }

    [Fact]
    public void Of_two_that_ask_together_the_second_in_the_order_of_names_steps_back()
    {
        var first = Asking();
        first.Receive(new PreVote(S3, S1, T(1), LogIndex.Zero, Term.Zero)).ShouldBe("to s3: pre-vote yes for 1, term 1");
        Assert.Equal(RaftRole.PreCandidate, first.Server.Role);

        var second = Asking(lost: S3);
        second.Receive(new PreVote(new ServerId("s0"), S1, T(1), LogIndex.Zero, Term.Zero)).ShouldBe(
            "Follower in term 1, leader none", "to s0: pre-vote yes for 1, term 1", "timer Election");

        second.Pass(200);
        Assert.Equal("PreCandidate in term 1, leader none", EffectText.Of(Elapse(second)[0]));
    }

    [Fact]
    public void A_pre_candidate_also_yields_after_an_election_timeout()
    {
        var scene = Scene.PreCandidate();

        scene.Receive(new PreVote(new ServerId("s0"), S1, T(1), LogIndex.Zero, Term.Zero));
        scene.Receive(new PreVoteReply(S3, S1, T(1), T(1), true)).ShouldBe();

        Assert.Equal((RaftRole.Follower, T(1)), (scene.Server.Role, scene.Server.CurrentTerm));
    }

    [Fact]
    public void A_candidate_waits_for_votes_that_take_longer_than_its_hurried_timeout()
    {
        var scene = Asking(Settings with { ElectionTimeoutMin = TimeSpan.FromSeconds(1), ElectionTimeoutMax = TimeSpan.FromSeconds(1) });
        scene.Receive(new PreVoteReply(S3, S1, T(1), T(1), true));
        scene.DiskCatchesUp();

        scene.Pass(300);
        Elapse(scene);
        scene.Receive(new RequestVoteReply(S3, S1, T(2), true));

        Assert.Equal((RaftRole.Leader, T(2)), (scene.Server.Role, scene.Server.CurrentTerm));
    }

    [Fact]
    public void A_vote_that_was_split_costs_no_election_timeout()
    {
        var scene = Asking(Settings with { ElectionTimeoutMin = TimeSpan.FromSeconds(1), ElectionTimeoutMax = TimeSpan.FromSeconds(1) });
        scene.Receive(new PreVoteReply(S3, S1, T(1), T(1), true)).ShouldBe(
            "Candidate in term 2, leader none", "write 1: term 2 vote s1");
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S3, S1, T(2), false));

        scene.Pass(200);

        Assert.Equal("PreCandidate in term 2, leader none", EffectText.Of(Elapse(scene)[0]));
    }

    [Fact]
    public void A_disconnect_from_a_server_other_than_the_leader_is_ignored()
    {
        Disconnect(Scene.FollowerOf(S2), S3).ShouldBe();
        Disconnect(Scene.Follower(), S2).ShouldBe();
        Disconnect(Scene.PreCandidate(), S2).ShouldBe();
        Disconnect(Scene.Candidate(), S2).ShouldBe();
        Disconnect(Scene.SettledLeader(), S2).ShouldBe();
    }

    /// <summary>Without pre-vote, the other servers could not protect a leader that is still alive.</summary>
    [Fact]
    public void Without_pre_vote_a_disconnect_is_ignored() =>
        Disconnect(Scene.FollowerOf(S2, options: Settings with { PreVote = false }), S2).ShouldBe();

    /// <summary>
    /// A leader relies on its lease for as long as a quorum has promised not to vote for another server (dissertation, section 6.4.1). That
    /// promise also rules out a follower's own campaign.
    /// </summary>
    [Fact]
    public void With_lease_reads_a_disconnect_is_ignored()
    {
        var scene = Scene.FollowerOf(S2, options: Settings with { LeaseReads = true });
        scene.Pass(300);
        scene.Receive(scene.Append(S2, 0, 0, Nothing));

        Disconnect(scene, S2).ShouldBe();

        scene.Receive(new PreVote(S3, S1, T(1), LogIndex.Zero, Term.Zero)).ShouldBe("to s3: pre-vote no for 1, term 1");
        scene.Receive(new RequestVote(S3, S1, T(2), LogIndex.Zero, Term.Zero, LeadershipTransfer: false)).ShouldBe();
    }

    [Fact]
    public void A_server_that_does_not_campaign_grants_pre_votes_and_keeps_its_own_timeout()
    {
        var scene = Scene.FollowerOf(S2, options: Settings with { Priority = -1 });

        Disconnect(scene, S2).ShouldBe();

        scene.Receive(new PreVote(S3, S1, T(1), LogIndex.Zero, Term.Zero)).ShouldBe("to s3: pre-vote yes for 1, term 1");
    }

    /// <summary>A timeout that would expire sooner anyway is left unchanged.</summary>
    [Fact]
    public void It_never_makes_a_wait_longer()
    {
        var scene = Scene.FollowerOf(S2);
        scene.Pass(200);

        Disconnect(scene, S2).ShouldBe();

        Assert.Equal("PreCandidate in term 1, leader none", EffectText.Of(Elapse(scene)[0]));
    }

    private static IReadOnlyList<RaftEffect> Disconnect(Scene scene, ServerId peer) => scene.Step(new PeerDisconnected(scene.Now, peer));

    private static IReadOnlyList<RaftEffect> Elapse(Scene scene) => scene.Step(new TimerElapsed(scene.Now, RaftTimer.Election));

    /// <summary>A follower that has lost the connection to its leader (s2 by default) and has started a pre-vote.</summary>
    private static Scene Asking(ProtocolOptions? options = null, ServerId? lost = null)
    {
        var scene = Scene.FollowerOf(lost ?? S2, term: 1, options: options);
        Disconnect(scene, lost ?? S2);
        scene.Pass(25);
        Elapse(scene);
        return scene;
    }
}
