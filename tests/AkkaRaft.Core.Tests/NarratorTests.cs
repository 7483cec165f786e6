using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A server says why it decides as it does. It is in term 2, and its log has entries of the terms 1, 1 and 2.</summary>
public sealed class NarratorTests
{
    private const string UpToDate = "s2's last entry 3 (term 2) is at least as up-to-date as its own entry 3 (term 2)";

    [Fact]
    public void A_granted_vote_compares_the_logs() => Says(Server().Receive(Vote(term: 3)), $"grants s2 its vote: {UpToDate}");

    [Fact]
    public void A_granted_pre_vote_compares_the_logs() => Says(Server().Receive(PreVote()), $"grants s2 a pre-vote: {UpToDate}");

    [Fact]
    public void A_candidate_of_an_earlier_term_is_stale()
    {
        Says(Server().Receive(Vote(term: 1)), "refuses s2 its vote: term 1 is stale");
        Says(Server().Receive(PreVote(term: 1)), "refuses s2 a pre-vote: term 1 is stale");
    }

    [Fact]
    public void A_server_that_has_voted_refuses_all_but_its_candidate()
    {
        Says(Server(vote: S3).Receive(Vote(term: 2)), "refuses s2 its vote: s1 has already voted for s3");
        Says(Server(vote: S1).Receive(Vote(term: 2)), "refuses s2 its vote: s1 has already voted for itself");
        Says(Server(vote: S2).Receive(Vote(term: 2)), $"grants s2 its vote: {UpToDate}");
    }

    [Fact]
    public void A_term_with_a_leader_has_no_vote_left() =>
        Says(FollowerOfS3().Receive(Vote(term: 2)), "refuses s2 its vote: s3 has already won this term");

    [Theory]
    [InlineData(2, 2)]
    [InlineData(9, 1)]
    public void An_older_log_is_shown_next_to_the_voters(long index, long term)
    {
        var why = $"s2's last entry {index} (term {term}) is less up-to-date than its own entry 3 (term 2)";

        Says(Server().Receive(Vote(term: 3) with { LastLogIndex = I(index), LastLogTerm = T(term) }), $"refuses s2 its vote: {why}");
        Says(Server().Receive(PreVote() with { LastLogIndex = I(index), LastLogTerm = T(term) }), $"refuses s2 a pre-vote: {why}");
    }

    [Fact]
    public void A_follower_with_a_live_leader_refuses_a_pre_vote_and_ignores_a_candidate()
    {
        const string why = "s1 has recently heard from the leader s3";

        Says(FollowerOfS3().Receive(PreVote()), $"refuses s2 a pre-vote: {why}");
        Says(FollowerOfS3().Receive(Vote(term: 3)), $"ignores s2's RequestVote of term 3: {why}");
    }

    [Fact]
    public void A_leader_with_a_majority_refuses_a_pre_vote()
    {
        var scene = Leader();
        scene.Accept(S3, match: 4);

        Says(scene.Receive(PreVote(term: 3)), "refuses s2 a pre-vote: s1 is the leader, and has recently heard from a majority");
    }

    [Fact]
    public void A_server_that_has_just_started_honors_a_lease()
    {
        var scene = Server(options: Settings with { LeaseReads = true });

        Says(scene.Receive(PreVote()), "refuses s2 a pre-vote: a leader may still hold a read lease");
        Says(scene.Receive(Vote(term: 3)), "ignores s2's RequestVote of term 3: a leader may still hold a read lease");
    }

    [Fact]
    public void A_server_without_data_is_not_a_voter() => Says(
        new Scene(new PersistentState(), explains: true).Receive(Vote(term: 3)),
        "refuses s2 its vote: s1 has no data, so it is not a voter");

    [Fact]
    public void A_server_with_another_data_directory_is_not_a_voter() => Says(
        Server().Receive(Vote(term: 3) with { ToIncarnation = 7 }),
        "refuses s2 its vote: s1 is not a voter, because the list of members names another data directory for it");

    [Fact]
    public void A_restarted_server_names_its_guard() => Says(
        new Scene(Disk(Members(3), term: 2), started: new Started(default) { IsRestart = true }, explains: true).Receive(Vote(term: 3)),
        "refuses s2 its vote: s1 has restarted, and cannot rule out that another member has a later log or term");

    [Fact]
    public void A_pre_vote_is_refused_for_a_slow_write_and_then_for_a_stalled_journal()
    {
        var scene = Server();
        scene.Receive(Vote(term: 3) with { From = S3 });
        Says(scene.Receive(PreVote(term: 3)), "refuses s2 a pre-vote: s1 is still writing its vote in the current term");

        scene.Pass(Settings.MaxWriteStall.TotalMilliseconds);

        Says(scene.Receive(PreVote(term: 3)), "refuses s2 a pre-vote: s1's journal has stalled");
    }

    [Fact]
    public void A_candidate_of_another_history_is_ignored()
    {
        var disk = Disk(Members(3) with { History = 7 }, term: 2);
        disk.Replay(new TermAndVote(T(2), null, 7));

        Says(
            new Scene(disk, explains: true).Receive(Vote(term: 3), incarnation: 0, history: 8),
            "ignores s2's RequestVote of term 3: the two are not in the same running cluster");
    }

    [Fact]
    public void A_server_that_has_stopped_ignores_a_candidate()
    {
        var scene = Server();
        scene.Step(new Stopping(scene.Now));

        Says(scene.Receive(PreVote()), "ignores s2's PreVote of term 2: s1 is stopping");
    }

    [Fact]
    public void A_candidate_counts_each_answer_before_it_takes_its_new_role()
    {
        var scene = Server();
        Says(scene.ElectionTimeout(), "asks s2, s3 for pre-votes: its own log ends at entry 3 (term 2)");
        Says(
            scene.Receive(new PreVoteReply(S2, S1, T(2), T(2), Granted: true)),
            "counts s2's pre-vote: 2 of 3 in favor, a majority",
            "asks s2, s3 for votes: its own log ends at entry 3 (term 2)");
        Says(scene.DiskCatchesUp(), "counts its own vote: 1 of 3 in favor, not yet a majority");
        Says(
            scene.Receive(new RequestVoteReply(S3, S1, T(3), Granted: false)),
            "counts s3's refusal of a vote: 1 of 3 in favor, not yet a majority");

        var won = scene.Receive(new RequestVoteReply(S2, S1, T(3), Granted: true));

        Assert.Equal(new Explanation(T(3), ExplanationKind.Tally, "counts s2's vote: 2 of 3 in favor, a majority"), won[0]);
        Assert.Equal(new RoleChanged(RaftRole.Leader, T(3), S1), won[1]);
    }

    [Fact]
    public void A_candidate_says_when_it_has_lost()
    {
        var scene = Server();
        scene.ElectionTimeout();
        scene.Receive(new PreVoteReply(S2, S1, T(2), T(2), Granted: false));

        Says(
            scene.Receive(new PreVoteReply(S3, S1, T(2), T(2), Granted: false)),
            "counts s3's refusal of a pre-vote: 1 of 3 in favor, and a majority is out of reach");
    }

    [Fact]
    public void In_joint_consensus_most_of_all_voters_need_not_be_a_majority()
    {
        var scene = new Scene(Disk(new ClusterConfiguration([S1, S2, S3], [S1, S4, S5], [], []), term: 2), explains: true);
        scene.ElectionTimeout();
        scene.Receive(new PreVoteReply(S2, S1, T(2), T(2), Granted: true));

        Says(
            scene.Receive(new PreVoteReply(S3, S1, T(2), T(2), Granted: true)),
            "counts s3's pre-vote: 3 of 5 in favor, not yet a majority of both the old and the new voters");
    }

    [Fact]
    public void A_rejected_append_names_the_rule_that_it_breaks()
    {
        var scene = Server();

        Says(scene.Receive(scene.Append(S2, 3, 2, Nothing, term: 1)), "rejects s2's heartbeat: term 1 is stale");
        Says(
            scene.Receive(scene.Append(S3, 5, 2, Nothing)),
            "rejects s3's heartbeat after entry 5 (term 2): its own log ends at entry 3 (term 2)");
        Says(
            scene.Receive(scene.Append(S3, 3, 3, LogFrom(4, 3), term: 3)),
            "rejects s3's AppendEntries after entry 3 (term 3): its own entry 3 has term 2");
    }

    [Fact]
    public void A_follower_with_a_full_disk_says_which_entries_it_drops()
    {
        var scene = Server();
        scene.DiskIsFull();

        Says(scene.Receive(scene.Append(S3, 3, 2, LogFrom(4, 2, 2))), "drops s3's entries 4 to 5: its own disk is full");
    }

    [Fact]
    public void A_leader_says_how_far_it_backs_up_but_not_for_a_stale_rejection()
    {
        var scene = Leader();

        Says(
            scene.Refuse(S2, rejected: 3, hint: 1, conflictTerm: 1),
            "backs up nextIndex of s2 from 4 to 2: their logs do not match at entry 3");
        Says(scene.Refuse(S2, rejected: 3, hint: 1, conflictTerm: 1));
    }

    [Fact]
    public void A_truncation_names_the_lost_entries_and_their_terms()
    {
        var scene = Server();

        Says(
            scene.Receive(scene.Append(S3, 0, 0, LogFrom(1, 1, 3), commit: 2, term: 3)),
            "truncates entries 2 to 3 (terms 1 to 2): s3's entry 2 (term 3) overwrites the log from there",
            "commits entries 1 to 2: learned from the leader s3");
    }

    [Fact]
    public void A_snapshot_that_replaces_the_log_truncates_and_commits()
    {
        var scene = Server();
        scene.Receive(scene.Append(S3, 2, 1, Nothing, commit: 2, term: 3));
        var snapshot = Snapshot(9, 3, Members(3), size: 1);
        scene.Receive(new InstallSnapshot(S3, S1, T(3), snapshot, 0, new byte[1], 1));

        Says(
            scene.Step(new SnapshotReceived(scene.Now, snapshot)),
            "truncates entry 3 (term 2): a snapshot up to entry 9 (term 3) replaces the log",
            "commits entries 3 to 9: covered by a snapshot");
    }

    [Fact]
    public void A_leader_commits_earlier_terms_only_with_an_entry_of_its_own()
    {
        var scene = Leader();

        Says(scene.Accept(S2, match: 3));
        Says(scene.Accept(S2, match: 4), "commits entries 1 to 4: stored on a majority");
        Says(scene.Accept(S3, match: 4));
    }

    [Fact]
    public void Heartbeats_and_accepted_or_repeated_entries_need_no_words()
    {
        var follower = Server();
        Says(follower.Receive(follower.Append(S3, 3, 2, Nothing)));
        Says(follower.Receive(follower.Append(S3, 3, 2, LogFrom(4, 2))));
        Says(follower.Receive(follower.Append(S3, 1, 1, LogFrom(2, 1))));
        Says(Leader().HeartbeatTimeout());
    }

    [Fact]
    public void A_server_that_nobody_watches_says_nothing()
    {
        var scene = Scene.Follower(term: 2, log: [1, 1, 2]);

        Says(scene.Receive(Vote(term: 3)));
        Says(scene.Receive(scene.Append(S2, 0, 0, LogFrom(1, 3), commit: 1)));
    }

    private static Scene Server(ServerId? vote = null, ProtocolOptions? options = null) =>
        new(Disk(Members(3), term: 2, vote, 1, 1, 2), options, explains: true);

    private static Scene FollowerOfS3()
    {
        var scene = Server();
        scene.Receive(scene.Append(S3, 3, 2, Nothing));
        return scene;
    }

    /// <summary>The leader of term 3, whose entry 4 is only on its own disk.</summary>
    private static Scene Leader()
    {
        var scene = Server(options: Settings with { PreVote = false });
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(3), Granted: true));
        scene.DiskCatchesUp();
        return scene;
    }

    private static RequestVote Vote(long term) => new(S2, S1, T(term), I(3), T(2), LeadershipTransfer: false);

    private static PreVote PreVote(long term = 2) => new(S2, S1, T(term), I(3), T(2));

    private static void Says(IReadOnlyList<RaftEffect> effects, params string[] lines) => Assert.Equal(
        string.Join('\n', lines),
        string.Join('\n', effects.Select(effect => (effect as Explanation)?.Text ?? (effect as CommitAdvanced)?.Text).OfType<string>()));
}
