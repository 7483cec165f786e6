using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A snapshot from the leader: how its chunks arrive, and what happens to the log (section 7, figure 13).</summary>
public class ReceivedSnapshotTests
{
    private static readonly SnapshotMetadata Nine = Snapshot(9, 1, Members(3), size: 30);

    [Fact]
    public void A_part_is_handed_on_in_order_and_answered_when_it_is_stored()
    {
        var scene = Scene.ReadyFollower();

        Part(scene, 0).ShouldBe("store bytes 0 to 10 of snapshot 9/1");
        Part(scene, 10).ShouldBe("store bytes 10 to 20 of snapshot 9/1");
        scene.Step(new SnapshotChunkStored(scene.Now, Nine, 10)).ShouldBe("to s2: 10 bytes of snapshot 9 stored, term 1");
        scene.Step(new SnapshotChunkStored(scene.Now, Nine, 20)).ShouldBe("to s2: 20 bytes of snapshot 9 stored, term 1");
    }

    [Fact]
    public void A_duplicate_or_early_chunk_is_ignored_and_the_reply_says_where_to_resume()
    {
        var scene = Scene.ReadyFollower();
        Part(scene, 0);
        scene.Step(new SnapshotChunkStored(scene.Now, Nine, 10));

        Part(scene, 0).ShouldBe("to s2: 10 bytes of snapshot 9 stored, term 1");
        Part(scene, 20).ShouldBe("to s2: 10 bytes of snapshot 9 stored, term 1");
        Part(scene, 10).ShouldBe("store bytes 10 to 20 of snapshot 9/1");
    }

    /// <summary>A reply of 0 bytes would make the leader switch to a newer snapshot, and a slow follower would never finish.</summary>
    [Fact]
    public void A_resent_chunk_is_answered_only_once_the_first_chunk_is_stored()
    {
        var scene = Scene.ReadyFollower();
        Part(scene, 0);

        Part(scene, 0).ShouldBe();
        scene.Step(new SnapshotChunkStored(scene.Now, Nine, 10)).ShouldBe("to s2: 10 bytes of snapshot 9 stored, term 1");
    }

    [Fact]
    public void A_part_of_an_earlier_term_is_refused()
    {
        var scene = Scene.ReadyFollower(term: 3);

        scene.Receive(new InstallSnapshot(S2, S1, T(2), Nine, 0, new byte[10], HeartbeatSequence: 1)).ShouldBe(
            "to s2: 0 bytes of snapshot 0 stored, term 3");
    }

    [Fact]
    public void A_chunk_postpones_the_election_like_a_heartbeat()
    {
        var scene = Scene.ReadyFollower();
        scene.Pass(150);
        Part(scene, 0);
        scene.Pass(100);

        scene.Step(new TimerElapsed(scene.Now, RaftTimer.Election)).ShouldBe("timer Election");
        Assert.Equal(RaftRole.Follower, scene.Server.Role);
    }

    [Fact]
    public void A_candidate_follows_the_sender_of_a_snapshot_in_its_term()
    {
        var scene = Scene.Candidate(term: 1);

        Part(scene, 0).ShouldBe("Follower in term 1, leader s2", "store bytes 0 to 10 of snapshot 9/1");
    }

    [Fact]
    public void Another_snapshot_replaces_a_partially_received_one()
    {
        var scene = Scene.ReadyFollower();
        Part(scene, 0);
        var newer = Snapshot(12, 1, Members(3), size: 30);

        scene.Receive(new InstallSnapshot(S2, S1, T(1), newer, 0, new byte[10], HeartbeatSequence: 1)).ShouldBe(
            "store bytes 0 to 10 of snapshot 12/1");
        scene.Step(new SnapshotChunkStored(scene.Now, Nine, 10)).ShouldBe();
    }

    [Fact]
    public void A_snapshot_that_could_not_be_stored_starts_over()
    {
        var scene = Scene.ReadyFollower();
        Part(scene, 0);
        Part(scene, 10);

        scene.Step(new SnapshotReceptionFailed(scene.Now, Nine)).ShouldBe("to s2: 0 bytes of snapshot 9 stored, term 1");
        scene.Step(new SnapshotChunkStored(scene.Now, Nine, 10)).ShouldBe();
        Part(scene, 20).ShouldBe("to s2: 0 bytes of snapshot 9 stored, term 1");
        Part(scene, 0).ShouldBe("store bytes 0 to 10 of snapshot 9/1");
    }

    [Fact]
    public void A_whole_snapshot_replaces_a_log_that_does_not_reach_it_and_is_answered_once_that_is_durable()
    {
        var scene = Scene.ReadyFollower(log: [1, 1]);
        PartsOf(scene);

        scene.Step(new SnapshotReceived(scene.Now, Nine)).ShouldBe(
            "write 1: term 1 vote none; snapshot 9/1 in place of the log", "restore snapshot 9/1");
        Assert.Equal((I(9), I(9), I(9)), (scene.Server.LastIncludedIndex, scene.Server.CommitIndex, scene.Server.LastLogIndex));
        scene.DiskCatchesUp().ShouldBe("to s2: installed 9, term 1", "compact up to 0, keep snapshot 9/1");
    }

    [Fact]
    public void A_conflicting_entry_at_the_snapshots_index_takes_the_whole_log_with_it()
    {
        var scene = Scene.ReadyFollower(term: 3, log: [1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2]);
        PartsOf(scene);

        scene.Step(new SnapshotReceived(scene.Now, Nine));

        Assert.Equal((I(9), null), (scene.Server.LastLogIndex, scene.Server.EntryAt(I(10))));
    }

    [Fact]
    public void A_log_that_holds_the_snapshots_entry_by_then_keeps_what_follows_it()
    {
        var scene = Scene.ReadyFollower(log: [1, 1]);
        PartsOf(scene);
        scene.Receive(scene.Append(S2, 2, 1, LogFrom(3, 1, 1, 1, 1, 1, 1, 1, 1, 1)));

        scene.Step(new SnapshotReceived(scene.Now, Nine)).ShouldBe(
            "write 2: term 1 vote none; snapshot 9/1", "restore snapshot 9/1");

        Assert.Equal((I(9), I(11)), (scene.Server.CommitIndex, scene.Server.LastLogIndex));
        scene.Receive(scene.Append(S2, 11, 1, Nothing, commit: 11)).ShouldBe("apply [10/1 11/1]", "to s2: match 2, term 1");
    }

    [Fact]
    public void A_snapshot_of_what_is_committed_already_is_answered_at_once_and_never_takes_the_state_back()
    {
        var scene = Scene.ReadyFollower(log: [1, 1, 1, 1, 1, 1, 1, 1, 1, 1], commit: 10);

        Part(scene, 0).ShouldBe("to s2: installed 9, term 1");
        scene.Step(new SnapshotReceived(scene.Now, Nine)).ShouldBe("compact up to 0, keep ");
        Assert.Equal(I(10), scene.Server.CommitIndex);
    }

    [Fact]
    public void A_snapshot_whose_entry_the_log_holds_needs_no_bytes_and_the_next_heartbeat_commits_it()
    {
        var scene = Scene.ReadyFollower(log: [1, 1, 1, 1, 1, 1, 1, 1, 1, 1]);

        Part(scene, 0).ShouldBe("to s2: installed 9, term 1");
        Assert.Equal(9, scene.Receive(scene.Append(S2, 9, 1, Nothing, commit: 9)).Applied().Count());
    }

    [Fact]
    public void The_members_are_those_of_the_snapshot_from_then_on()
    {
        var scene = Scene.ReadyFollower();
        var snapshot = Snapshot(9, 1, Members(5), size: 10);
        scene.Receive(new InstallSnapshot(S2, S1, T(1), snapshot, 0, new byte[10], HeartbeatSequence: 1));

        scene.Step(new SnapshotReceived(scene.Now, snapshot));

        Assert.Equal(Members(5), scene.Server.Configuration);
    }

    /// <summary>Regression: a snapshot's file was deleted if two more snapshots arrived before the state machine had read it.</summary>
    [Fact]
    public void A_snapshot_stays_until_the_state_machine_has_restored_it()
    {
        var scene = Scene.ReadyFollower();
        foreach (var index in new[] { 9, 12, 15 })
        {
            scene.Step(new SnapshotReceived(scene.Now, Snapshot(index, 1, Members(3))));
        }

        scene.DiskCatchesUp().ShouldBe("compact up to 12, keep snapshot 12/1, snapshot 15/1, snapshot 9/1");

        scene.Step(new Applied(scene.Now, I(9)));
        scene.Step(new SnapshotReceived(scene.Now, Snapshot(18, 1, Members(3))));
        scene.DiskCatchesUp().ShouldBe("compact up to 15, keep snapshot 15/1, snapshot 18/1, snapshot 12/1");
    }

    [Fact]
    public void A_leader_installs_nothing_that_was_on_its_way_when_it_was_elected()
    {
        var scene = Scene.ReadyFollower(log: [1]);
        PartsOf(scene);
        scene.Receive(new TimeoutNow(S2, S1, T(1)));
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(2), Granted: true));

        scene.Step(new SnapshotReceived(scene.Now, Nine)).ShouldBe("compact up to 0, keep ");
        Assert.Equal(I(2), scene.Server.LastLogIndex);
    }

    /// <summary>
    /// Regression: the reply went to the new leader with the old leader's round number, and the new leader counted it as confirming a read
    /// (simulation seed 5829).
    /// </summary>
    [Fact]
    public void Chunks_from_the_previous_leader_are_not_acknowledged_to_the_next_until_it_asks()
    {
        var scene = UnderTheNextLeader();

        scene.Step(new SnapshotChunkStored(scene.Now, Nine, 10)).ShouldBe();
        scene.Step(new SnapshotReceptionFailed(scene.Now, Nine)).ShouldBe();
        scene.Receive(new InstallSnapshot(S3, S1, T(2), Nine, 10, new byte[10], HeartbeatSequence: 2)).ShouldBe(
            "to s3: 0 bytes of snapshot 9 stored, term 2");
    }

    [Fact]
    public void An_install_from_the_previous_leader_is_not_reported_to_the_next()
    {
        var scene = UnderTheNextLeader();

        scene.Step(new SnapshotReceived(scene.Now, Nine));

        Assert.Empty(scene.DiskCatchesUp().Sent<InstallSnapshotReply>());
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(9000, false)]
    public void A_follower_with_a_full_disk_does_not_serve_from_a_snapshot_that_it_knows_to_be_old(long leaderCommit, bool serves)
    {
        var scene = Scene.ReadyFollower();
        scene.Receive(new AppendEntries(S2, S1, T(1), I(9), T(1), [], I(leaderCommit), HeartbeatSequence: 1));
        PartsOf(scene);
        scene.DiskIsFull();

        scene.Step(new SnapshotReceived(scene.Now, Nine));

        Assert.Equal((I(9), serves), (scene.Server.CommitIndex, scene.Server.Serves));
    }

    private static IReadOnlyList<RaftEffect> Part(Scene scene, long offset) =>
        scene.Receive(new InstallSnapshot(S2, S1, T(1), Nine, offset, new byte[10], HeartbeatSequence: 1));

    /// <summary>All chunks have arrived from S2, and S3 becomes leader before they are stored.</summary>
    private static Scene UnderTheNextLeader()
    {
        var scene = Scene.ReadyFollower();
        PartsOf(scene);
        scene.Receive(new AppendEntries(S3, S1, T(2), I(0), T(0), [], I(0), HeartbeatSequence: 1));
        scene.DiskCatchesUp();
        return scene;
    }

    private static void PartsOf(Scene scene)
    {
        var term = scene.Server.CurrentTerm;
        foreach (var offset in new[] { 0, 10, 20 })
        {
            scene.Receive(new InstallSnapshot(S2, S1, term, Nine, offset, new byte[10], HeartbeatSequence: 1));
        }
    }
}
