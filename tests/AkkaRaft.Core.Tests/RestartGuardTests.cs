using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A restarted server, whose log ends at entry 2 of term 1, may have acknowledged more than that.</summary>
public sealed class RestartGuardTests
{
    private static readonly double ColdStartWait = Settings.ColdStartWait.TotalMilliseconds;

    [Fact]
    public void At_a_cold_start_a_silent_voter_holds_up_the_election_for_ten_timeouts()
    {
        var scene = Restarted();
        Answer(scene, S2, last: 2);

        Assert.Equal([S3], scene.Server.UnheardWitnesses);
        Assert.False(GrantsPreVote(scene, S2, last: 2));
        Assert.False(Campaigns(scene));

        scene.Pass(ColdStartWait);

        Assert.True(GrantsPreVote(scene, S2, last: 2));
        Assert.True(Campaigns(scene));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Once_all_voters_have_answered_nobody_waits(bool hasCutWrite)
    {
        var scene = Restarted(hasCutWrite);
        Answer(scene, S2, last: 2);
        Answer(scene, S3, last: 1);

        Assert.Empty(scene.Server.AwaitedVoters);
        Assert.True(GrantsPreVote(scene, S2, last: 2));
        Assert.True(Campaigns(scene));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_the_latest_log_of_all_voters_gets_a_vote(bool hasCutWrite)
    {
        var scene = Restarted(hasCutWrite);
        Answer(scene, S2, last: 2);
        Answer(scene, S3, last: 3);

        Assert.Equal([S3], scene.Server.AwaitedVoters);
        Assert.False(Campaigns(scene));
        Assert.False(GrantsPreVote(scene, S2, last: 2));
        Assert.False(GrantsVote(scene, S2, term: 2, last: 2));
        Assert.True(GrantsVote(scene, S3, term: 2, last: 3));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_voter_of_an_old_copy_waits_for_a_member_that_may_have_become_one_since(bool isLearner)
    {
        var scene = RestartedAlone(isLearner);
        Assert.Equal([S2], scene.Server.Witnesses);
        Assert.False(LeadsAfterTimeout(scene));

        scene.Pass(ColdStartWait);

        Assert.True(LeadsAfterTimeout(scene));
        Assert.Empty(scene.Server.Witnesses);
    }

    [Fact]
    public void Any_answer_of_a_server_that_does_not_vote_is_enough()
    {
        var scene = RestartedAlone(isLearner: false);

        scene.Step(new StartAnswered(scene.Now, Empty(S2), History: 0));

        Assert.True(LeadsAfterTimeout(scene));
    }

    /// <summary>Regression: an old copy's wait ended before that of its late witness, and it won (region seed 2027010952534).</summary>
    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_server_outwaits_a_late_voter_only_if_that_has_a_later_log(long last, bool campaigns)
    {
        var scene = Restarted();
        scene.Pass(ColdStartWait / 2);
        Answer(scene, S2, last);

        scene.Pass(ColdStartWait);

        Assert.Equal(campaigns, Campaigns(scene));
    }

    [Fact]
    public void A_voter_with_a_later_log_that_cannot_win_holds_up_the_others_only_once()
    {
        var scene = Restarted();
        Answer(scene, S2, last: 3);
        scene.Pass(ColdStartWait);
        Answer(scene, S2, last: 3);

        scene.Pass(ColdStartWait / 2);

        Assert.True(Campaigns(scene));
    }

    [Fact]
    public void A_failover_does_not_wait_for_a_silent_voter()
    {
        var scene = Restarted();

        Answer(scene, S2, last: 2, isCold: false);

        Assert.True(GrantsVote(scene, S2, term: 2, last: 2));
    }

    [Fact]
    public void A_leader_ends_the_cold_start()
    {
        var scene = Restarted();
        Assert.True(scene.Server.Describe(Empty(S2)).IsCold);

        scene.Receive(scene.Append(S3, prevIndex: 2, prevTerm: 1, Nothing));

        Assert.False(scene.Server.Describe(Empty(S2)).IsCold);
        Assert.True(Campaigns(scene));
    }

    [Fact]
    public void After_a_cut_neither_time_nor_a_running_voter_ends_the_wait()
    {
        var scene = Restarted(hasCutWrite: true);
        Answer(scene, S2, last: 2, isCold: false);

        scene.Pass(100 * ColdStartWait);

        Assert.False(GrantsVote(scene, S2, term: 2, last: 2));
        Assert.False(Campaigns(scene));
    }

    [Fact]
    public void A_voter_without_the_data_has_not_answered()
    {
        var scene = Restarted(hasCutWrite: true);
        Answer(scene, S2, last: 2);

        scene.Step(new StartAnswered(scene.Now, Empty(S3), History: 77));

        Assert.Equal([S3], scene.Server.AwaitedVoters);
    }

    [Fact]
    public void No_vote_is_cast_in_a_term_for_which_the_cut_write_may_have_held_one()
    {
        var scene = Restarted(hasCutWrite: true);
        Answer(scene, S2, last: 2);
        Answer(scene, S3, last: 2, term: 4);

        Assert.Equal(T(4), scene.Server.CurrentTerm);
        Assert.False(GrantsVote(scene, S2, term: 4, last: 2));

        // This voter has already joined the next election.
        Answer(scene, S3, last: 2, term: 5);

        Assert.True(GrantsVote(scene, S2, term: 5, last: 2));
    }

    /// <summary>Regression: on slow disks, a write of the term delayed each vote beyond the timeout (seed 2027010917492).</summary>
    [Fact]
    public void The_term_of_an_election_is_written_only_with_the_vote()
    {
        var scene = Restarted(hasCutWrite: true);
        Answer(scene, S2, last: 2);

        Answer(scene, S2, last: 2, term: 2);

        Assert.Equal(T(1), scene.Server.CurrentTerm);
    }

    [Fact]
    public void A_cut_is_made_up_for_only_when_the_committed_entries_are_durable()
    {
        var scene = Restarted(hasCutWrite: true);

        scene.Receive(scene.Append(S3, prevIndex: 2, prevTerm: 1, Nothing, commit: 3));
        scene.Receive(scene.Append(S3, prevIndex: 2, prevTerm: 1, LogFrom(3, 1), commit: 4));
        Assert.True(scene.Server.HasCutWrite);

        scene.DiskCatchesUp();
        Assert.False(scene.Server.HasCutWrite);
    }

    [Fact]
    public void A_new_leader_makes_up_for_a_cut_with_an_entry_of_its_own_term()
    {
        var scene = Restarted(hasCutWrite: true);

        // This leader does not know yet that entry 3 is committed.
        scene.Receive(scene.Append(S3, prevIndex: 2, prevTerm: 1, Nothing, commit: 0, term: 2));
        scene.DiskCatchesUp();
        Assert.True(scene.Server.HasCutWrite);

        scene.Receive(scene.Append(S3, prevIndex: 2, prevTerm: 1, LogFrom(3, 1, 2)));
        scene.DiskCatchesUp();
        Assert.False(scene.Server.HasCutWrite);
    }

    [Fact]
    public void A_single_server_leads_after_a_cut()
    {
        var scene = Restarted(hasCutWrite: true, members: 1);

        scene.ElectionTimeout();
        scene.DiskCatchesUp();

        Assert.Equal(RaftRole.Leader, scene.Server.Role);
        Assert.False(scene.Server.HasCutWrite);
    }

    [Fact]
    public void An_answer_describes_only_what_is_durable()
    {
        var scene = Restarted();
        scene.Receive(scene.Append(S3, prevIndex: 2, prevTerm: 1, LogFrom(3, 2), term: 2));

        var answer = scene.Server.Describe(Empty(S2));

        Assert.Equal((T(2), I(2), T(1)), (answer.CurrentTerm, answer.LastLogIndex, answer.LastLogTerm));
    }

    [Fact]
    public void Nobody_is_made_to_wait_for_a_voter_that_never_campaigns()
    {
        var scene = Scene.Follower(log: [1, 1], options: Settings with { Priority = -1 });

        Assert.Equal(I(0), scene.Server.Describe(Empty(S2)).LastLogIndex);
    }

    private static Scene Restarted(bool hasCutWrite = false, int members = 3) => new(
        Disk(Members(members), term: 1, vote: null, 1, 1),
        started: new Started(Now: default) { IsRestart = true, HasCutWrite = hasCutWrite });

    /// <summary>S1 is the only voter. S2 is a learner, or only the settings have it.</summary>
    private static Scene RestartedAlone(bool isLearner)
    {
        var disk = Disk(new ClusterConfiguration([S1], [], isLearner ? [S2] : [], []) { History = 77 }, term: 1, vote: null, 1, 1);
        disk.Replay(new TermAndVote(T(1), null, 77));
        return new Scene(disk, started: new Started(Now: default) { IsRestart = true, ListedMembers = isLearner ? [S1] : [S1, S2] });
    }

    private static bool LeadsAfterTimeout(Scene scene)
    {
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        return scene.Server.Role == RaftRole.Leader;
    }

    private static StartAcknowledged Empty(ServerId from) => new(from, S1, T(0), Start: 1, Round: 1, Promised: default);

    private static void Answer(Scene scene, ServerId from, long last, long term = 1, bool isCold = true)
    {
        var answer = Empty(from) with { CurrentTerm = T(term), LastLogIndex = I(last), LastLogTerm = T(1), IsCold = isCold };
        scene.Step(new StartAnswered(scene.Now, answer, scene.Server.History));
    }

    private static bool Campaigns(Scene scene) => scene.ElectionTimeout().Sent<PreVote>().Any();

    private static bool GrantsPreVote(Scene scene, ServerId candidate, long last) =>
        scene.Receive(new PreVote(candidate, S1, T(1), I(last), T(1))).Sent<PreVoteReply>().Single().Granted;

    private static bool GrantsVote(Scene scene, ServerId candidate, long term, long last)
    {
        scene.Receive(new RequestVote(candidate, S1, T(term), I(last), T(1), LeadershipTransfer: false));
        return scene.Server.VotedFor == candidate;
    }
}
