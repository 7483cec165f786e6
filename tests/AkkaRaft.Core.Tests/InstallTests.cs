using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>How a snapshot reaches a follower, and what happens to the follower's log (section 7, figure 13).</summary>
public class InstallTests
{
    /// <summary>A snapshot of 100 bytes is sent in chunks of 10, at most two at a time.</summary>
    private static readonly ProtocolOptions SmallParts = Settings with { SnapshotChunkBytes = 10, MinSnapshotChunksInFlight = 2 };

    private static readonly SnapshotMetadata Nine = Snapshot(9, 1, Members(3), size: 30);

    [Fact]
    public void A_follower_that_needs_discarded_entries_is_sent_one_window_of_snapshot_chunks()
    {
        var scene = LeaderBehindSnapshot();

        RefuseAll(scene, S3).ShouldBe("to s3: bytes 0 to 10 of snapshot 9/1", "to s3: bytes 10 to 20 of snapshot 9/1");
    }

    [Fact]
    public void Each_part_that_is_stored_makes_room_for_another()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);

        Stored(scene, S3, 10).ShouldBe("to s3: bytes 20 to 30 of snapshot 9/1");
        Stored(scene, S3, 20).ShouldBe();
        Stored(scene, S3, 30).ShouldBe();
        Assert.Equal((30, Nine), (MemberOf(scene, S3).InstalledBytes, MemberOf(scene, S3).Installing));
    }

    [Fact]
    public void The_window_doubles_while_the_round_trip_stays_the_same()
    {
        var scene = LeaderBehindSnapshot(SmallParts with { SnapshotChunkBytes = 2 });
        RefuseAll(scene, S3);

        scene.Pass(30);
        Assert.Equal(4, Stored(scene, S3, 4).Count);
        scene.Pass(30);
        Assert.Equal(8, Stored(scene, S3, 12).Count);
    }

    [Fact]
    public void When_it_is_installed_entries_follow()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);

        Installed(scene, S3).ShouldBe("to s3: append [10/2] after 9/1, commit 10, term 2");
        Assert.Null(MemberOf(scene, S3).Installing);
    }

    [Fact]
    public void Heartbeats_during_an_install_probe_where_entries_would_resume()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);

        scene.HeartbeatTimeout().ShouldBe(
            "timer Heartbeat",
            "to s2: append [] after 10/2, commit 10, term 2",
            "to s3: append [] after 9/1, commit 10, term 2");
        scene.Refuse(S3, rejected: 9, hint: 0, conflictTerm: 0).ShouldBe();
    }

    [Fact]
    public void An_install_ends_when_the_follower_already_has_the_snapshots_entry()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);

        scene.Accept(S3, 9).ShouldBe("to s3: append [10/2] after 9/1, commit 10, term 2");
    }

    [Fact]
    public void Entries_keep_flowing_to_the_others_meanwhile()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);

        Assert.Equal([S2], scene.Propose(1).Sent<AppendEntries>().Select(append => append.To));
    }

    [Fact]
    public void What_was_lost_is_sent_again_once_nothing_has_moved_for_an_election_timeout()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        Stored(scene, S3, 10);
        for (var heartbeat = 0; heartbeat < 3; heartbeat++)
        {
            Assert.Empty(Heartbeat(scene).OfType<SendSnapshotChunk>());
        }

        Heartbeat(scene).OfType<SendSnapshotChunk>().ToList().ShouldBe("to s3: bytes 10 to 20 of snapshot 9/1");
    }

    [Fact]
    public void A_late_answer_takes_nothing_back()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        Stored(scene, S3, 20);

        Stored(scene, S3, 10).ShouldBe();
        Assert.Equal(20, MemberOf(scene, S3).InstalledBytes);
    }

    [Fact]
    public void A_follower_that_was_restarted_in_the_middle_gets_it_from_the_beginning()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        Stored(scene, S3, 20);

        Stored(scene, S3, 0).ShouldBe("to s3: bytes 0 to 10 of snapshot 9/1", "to s3: bytes 10 to 20 of snapshot 9/1");
    }

    /// <summary>
    /// Regression: the leader stopped sending once all chunks were stored, so a follower that then lost them waited forever.
    /// </summary>
    [Fact]
    public void The_last_chunk_is_resent_when_all_is_stored_and_no_reply_follows()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        Stored(scene, S3, 10);
        Stored(scene, S3, 30);

        var effects = Enumerable.Range(0, 4).SelectMany(_ => Heartbeat(scene)).ToList();
        effects.OfType<SendSnapshotChunk>().ToList().ShouldBe("to s3: bytes 20 to 30 of snapshot 9/1");

        Stored(scene, S3, 0).ShouldBe("to s3: bytes 0 to 10 of snapshot 9/1", "to s3: bytes 10 to 20 of snapshot 9/1");
    }

    /// <summary>Regression: a short last chunk was resent from the wrong offset (simulation seed 340).</summary>
    [Fact]
    public void A_short_last_part_that_was_lost_is_sent_again_from_where_it_begins()
    {
        var scene = LeaderBehindSnapshot(SmallParts with { SnapshotChunkBytes = 12 });
        RefuseAll(scene, S3);
        Stored(scene, S3, 12).ShouldBe("to s3: bytes 24 to 30 of snapshot 9/1");
        Stored(scene, S3, 24);

        var effects = Enumerable.Range(0, 4).SelectMany(_ => Heartbeat(scene)).ToList();
        effects.OfType<SendSnapshotChunk>().ToList().ShouldBe("to s3: bytes 24 to 30 of snapshot 9/1");
    }

    [Fact]
    public void After_a_resend_a_reply_with_less_progress_overrides_a_stale_one()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        Stored(scene, S3, 0);
        Stored(scene, S3, 20);
        Stored(scene, S3, 10).ShouldBe();

        var effects = Enumerable.Range(0, 4).SelectMany(_ => Heartbeat(scene)).ToList();
        effects.OfType<SendSnapshotChunk>().ToList().ShouldBe("to s3: bytes 20 to 30 of snapshot 9/1");
        Stored(scene, S3, 10).ShouldBe("to s3: bytes 10 to 20 of snapshot 9/1", "to s3: bytes 20 to 30 of snapshot 9/1");
    }

    /// <summary>Regression: the leader kept sending a snapshot that was corrupt on its disk, even when it had a newer one.</summary>
    [Fact]
    public void A_follower_that_starts_over_gets_the_newest_snapshot()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        Stored(scene, S3, 10);
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(10, 2, Members(3), size: 20)));
        scene.DiskCatchesUp();

        Stored(scene, S3, 0).ShouldBe("to s3: bytes 0 to 10 of snapshot 10/2", "to s3: bytes 10 to 20 of snapshot 10/2");
    }

    /// <summary>Regression: a returning server was first sent the snapshot from when it left, and only then the newest.</summary>
    [Fact]
    public void A_follower_gets_the_newer_snapshot_taken_during_its_absence()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(10, 2, Members(3), size: 20)));
        scene.DiskCatchesUp();

        var sent = new List<RaftEffect>();
        for (var heartbeats = 0; heartbeats < 2 * (Settings.ElectionTimeoutMax / Settings.HeartbeatInterval) + 6; heartbeats++)
        {
            scene.Accept(S2, 10);
            sent.AddRange(Heartbeat(scene));
        }

        Assert.Equal(Snapshot(10, 2, Members(3), size: 20), MemberOf(scene, S3).Installing);
        Assert.Equal([9L, 10L], sent.OfType<SendSnapshotChunk>().Select(chunk => chunk.Snapshot.LastIncludedIndex.Value).Distinct());
    }

    /// <summary>
    /// Regression: each newer snapshot restarted the transfer. Its chunks queued up after the earlier ones, so they were late too.
    /// </summary>
    [Theory]
    [InlineData(1_000_000, 10)]
    [InlineData(1, 19)]
    public void A_linked_transfer_waits_for_a_slow_first_chunk_and_delays_no_command(long maxLogBytes, long discardedUpTo)
    {
        var scene = LeaderBehindSnapshot(SmallParts with { SnapshotEntries = 1, MaxTransferLogBytes = maxLogBytes });
        TakeLinkedSnapshot(10);
        RefuseAll(scene, S3);

        for (var index = 11; index <= 20; index++)
        {
            scene.Propose(index);
            scene.DiskCatchesUp();
            TakeLinkedSnapshot(index);
            scene.HeartbeatTimeout();
            RefuseAll(scene, S3);
        }

        Assert.Equal(I(10), MemberOf(scene, S3).Installing!.LastIncludedIndex);
        Assert.Equal(I(discardedUpTo), scene.Server.LastIncludedIndex);

        void TakeLinkedSnapshot(long index)
        {
            scene.Accept(S2, index);
            scene.Apply();
            scene.Step(new SnapshotTaken(scene.Now, Snapshot(index, 2, Members(3)) with { LinkedBytes = 50 }));
            scene.DiskCatchesUp();
        }
    }

    [Fact]
    public void A_snapshot_in_transit_and_the_entries_after_it_are_kept()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        foreach (var (request, index) in new[] { (1, 11), (2, 12), (3, 13) })
        {
            scene.Propose(request);
            scene.DiskCatchesUp();
            scene.Accept(S2, index);
            scene.Apply();
        }

        Stored(scene, S3, 10);
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(11, 2, Members(3))));
        scene.DiskCatchesUp();
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(13, 2, Members(3))));

        scene.DiskCatchesUp().ShouldBe("compact up to 9, keep snapshot 11/2, snapshot 13/2, snapshot 9/1");
    }

    [Fact]
    public void An_unresponsive_follower_does_not_block_compaction()
    {
        var scene = LeaderBehindSnapshot();
        RefuseAll(scene, S3);
        scene.Propose(1);
        scene.DiskCatchesUp();
        scene.Accept(S2, 11);
        scene.Apply();
        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            scene.HeartbeatTimeout();
            scene.Accept(S2, 11);
        }

        scene.Step(new SnapshotTaken(scene.Now, Snapshot(10, 2, Members(3))));
        scene.DiskCatchesUp();
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(11, 2, Members(3))));

        scene.DiskCatchesUp().ShouldBe("compact up to 10, keep snapshot 10/2, snapshot 11/2, snapshot 9/1");
    }

    /// <summary>Regression: only the byte limit, which is optional, stopped such a follower from blocking compaction.</summary>
    [Fact]
    public void A_follower_whose_install_spans_several_snapshots_does_not_block_compaction()
    {
        var scene = LeaderBehindSnapshot(SmallParts with { SnapshotEntries = 2 });
        RefuseAll(scene, S3);
        for (var index = 11; index <= 17; index++)
        {
            scene.Propose(index);
            scene.DiskCatchesUp();
            scene.Accept(S2, index);
            scene.Apply();
        }

        Stored(scene, S3, 10);
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(12, 2, Members(3))));
        scene.DiskCatchesUp();
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(16, 2, Members(3))));

        Assert.Equal("compact up to 12, keep snapshot 12/2, snapshot 16/2, snapshot 9/1", EffectText.Of(scene.DiskCatchesUp()[0]));
    }

    [Fact]
    public void A_follower_gets_entries_where_they_cost_less_and_a_snapshot_where_they_cost_more()
    {
        foreach (var (size, isSent) in new[] { (100_000, false), (10, true) })
        {
            var options = SmallParts with { MaxBatchBytes = 40, MaxInFlight = 2 };
            var scene = Scene.Leader(log: [1, 1, 1, 1, 1, 1, 1, 1], options: options);
            scene.Accept(S2, 9);
            scene.Apply();
            scene.Step(new SnapshotTaken(scene.Now, Snapshot(8, 1, Members(3), size)));
            scene.DiskCatchesUp();
            scene.Propose(1);

            var effects = scene.Refuse(S3, rejected: 8, hint: 0, conflictTerm: 0);

            Assert.Equal(isSent, effects.OfType<SendSnapshotChunk>().Any());
            Assert.Equal(isSent, !effects.Sent<AppendEntries>().Any());
        }
    }

    [Fact]
    public void A_server_that_was_away_while_the_log_was_compacted_gets_a_snapshot_and_then_entries()
    {
        foreach (var lost in new[] { 0, 3, 4, 5, 7 })
        {
            var cluster = Lagging(out var leader);
            var sent = 0;
            cluster.Heal();
            cluster.LoseOnTheWay(message => message is InstallSnapshot or InstallSnapshotReply && lost > 0 && ++sent % lost == 0);
            cluster.RunFor(TimeSpan.FromSeconds(10));

            Assert.Equal(cluster.AppliedBy(leader), cluster.AppliedBy(S3));
            Assert.NotEmpty(cluster.SnapshotsOf(S3));
        }
    }

    [Fact]
    public void A_lagging_server_catches_up_despite_repeated_restarts_and_a_leader_restart()
    {
        var cluster = Lagging(out var leader);
        cluster.SnapshotSize = 5000;
        cluster.Heal();
        for (var life = 0; life < 5; life++)
        {
            cluster.HeartbeatTimeout(leader);
            for (var step = 0; step < 20 * life; step++)
            {
                cluster.DeliverNext();
            }

            cluster.Restart(S3);
        }

        cluster.Restart(leader);
        cluster.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal(cluster.AppliedBy(S1), cluster.AppliedBy(S3));
    }

    /// <summary>S3 is so far behind that no other server still has the entries it needs.</summary>
    private static ScriptedCluster Lagging(out ServerId leader)
    {
        var options = new ProtocolOptions { SnapshotEntries = 5, SnapshotChunkBytes = 10, MinSnapshotChunksInFlight = 3 };
        var cluster = new ScriptedCluster(3, id => id == S3 ? options with { Priority = -1 } : options);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Isolate(S3);
        leader = Assert.Single(cluster.Leaders());
        for (var request = 1; request <= 30; request++)
        {
            cluster.Propose(leader, request);
            cluster.Settle();
        }

        Assert.True(cluster[leader].LastIncludedIndex > I(20));
        return cluster;
    }

    /// <summary>A leader in term 2 whose log starts after entry 9 of term 1. S2 has the leader's first entry of term 2.</summary>
    private static Scene LeaderBehindSnapshot(ProtocolOptions? options = null)
    {
        var disk = Disk(Members(3), 1, null, [1]);
        disk.Replay(new SnapshotRecorded(Nine, Installed: true));
        var scene = new Scene(disk, (options ?? SmallParts) with { PreVote = false });
        scene.Apply();
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(2), Granted: true));
        scene.DiskCatchesUp();
        scene.Accept(S2, 10);
        return scene;
    }

    private static MemberStatus MemberOf(Scene scene, ServerId id) => scene.Server.Progress.Single(member => member.Id == id);

    private static IReadOnlyList<RaftEffect> RefuseAll(Scene scene, ServerId follower) =>
        scene.Refuse(follower, rejected: 9, hint: 0, conflictTerm: 0);

    private static IReadOnlyList<RaftEffect> Stored(Scene scene, ServerId follower, long bytes) =>
        scene.Receive(new InstallSnapshotReply(
            follower, S1, scene.Server.CurrentTerm, scene.Server.Progress[1].Installing!.LastIncludedIndex, bytes, false, 1));

    private static IReadOnlyList<RaftEffect> Installed(Scene scene, ServerId follower) =>
        scene.Receive(new InstallSnapshotReply(follower, S1, scene.Server.CurrentTerm, I(9), 0, Installed: true, 1));

    private static List<RaftEffect> Heartbeat(Scene scene) =>
        [.. scene.HeartbeatTimeout(), .. scene.Accept(S2, scene.Server.LastLogIndex.Value)];
}
