using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>How many entries before the last snapshot stay in memory, while the journal reaches back to the previous snapshot.</summary>
public class SnapshotCatchUpTests
{
    private static readonly ProtocolOptions EachThreeEntries = WithoutNotices with { SnapshotEntries = 3, SnapshotCatchUpEntries = 1 };
    private static readonly ProtocolOptions BySize = EachThreeEntries with { SnapshotCatchUpEntries = 4, SnapshotCatchUpBytes = 0 };

    [Fact]
    public void After_the_first_snapshot_memory_releases_entries_that_the_journal_keeps()
    {
        var scene = Scene.ReadyLeader(options: EachThreeEntries);

        CommitAndTake(scene, 2, 3).ShouldBe("compact up to 0, keep snapshot 3/2");

        Assert.Equal(I(2), scene.Server.LastIncludedIndex);
    }

    [Fact]
    public void After_the_second_snapshot_the_journal_still_reaches_back_to_the_first()
    {
        var scene = LeaderWithTwoSnapshots();

        Assert.Equal(I(5), scene.Server.LastIncludedIndex);
        Assert.Null(scene.Server.EntryAt(I(5)));
        Assert.NotNull(scene.Server.EntryAt(I(6)));
    }

    [Fact]
    public void A_server_that_starts_again_holds_no_more_than_before()
    {
        var disk = Disk(Members(3), 2, null, [1, 1, 1, 2, 2, 2, 2, 2]);
        disk.Replay(new SnapshotRecorded(Snapshot(3, 1, Members(3)), Installed: false));
        disk.Replay(new SnapshotRecorded(Snapshot(6, 2, Members(3)), Installed: false));

        var scene = new Scene(disk, EachThreeEntries);

        Assert.Equal((I(5), I(6), I(8)), (scene.Server.LastIncludedIndex, scene.Server.CommitIndex, scene.Server.LastLogIndex));
        scene.Receive(scene.Append(S2, 8, 2, Nothing, commit: 8)).ShouldBe(
            "Follower in term 2, leader s2", "apply [7/2 8/2]", "to s2: match 8, term 2");
    }

    [Fact]
    public void A_follower_that_lacks_no_more_than_is_held_gets_entries()
    {
        var scene = LeaderWithTwoSnapshots();

        scene.Refuse(S3, rejected: 6, hint: 5, conflictTerm: 2).ShouldBe("to s3: append [6/2] after 5/2, commit 6, term 2");
    }

    [Fact]
    public void One_that_lacks_more_gets_the_snapshot()
    {
        var scene = LeaderWithTwoSnapshots();

        scene.Refuse(S3, rejected: 6, hint: 4, conflictTerm: 2).ShouldBe("to s3: bytes 0 to 100 of snapshot 6/2");
    }

    [Fact]
    public void The_previous_snapshot_is_not_sent_if_the_log_does_not_continue_from_it()
    {
        var scene = LeaderWithTwoSnapshots();
        scene.Refuse(S3, rejected: 6, hint: 4, conflictTerm: 2);

        scene.Step(new SnapshotUnreadable(scene.Now, Snapshot(6, 2, Members(3)))).ShouldBe("take a snapshot at 6");
        Assert.Empty(Heartbeat(scene).OfType<SendSnapshotChunk>());

        scene.Step(new SnapshotTaken(scene.Now, Snapshot(6, 2, Members(3)) with { SizeBytes = 31 }));
        scene.DiskCatchesUp();
        Assert.Contains(Heartbeat(scene), effect => effect is SendSnapshotChunk { Snapshot.SizeBytes: 31 } chunk && chunk.To == S3);
    }

    /// <summary>Regression: with large commands, the count alone kept the entries of two whole snapshots in memory.</summary>
    [Theory]
    [InlineData(0, 0, 6)]
    [InlineData(2, 0, 4)]
    [InlineData(0, 12, 3)]
    public void The_entries_are_limited_by_their_size_or_by_a_quarter_of_the_snapshot(
        int limitInEntries, int snapshotInEntries, long discardedUpTo)
    {
        var entryBytes = new LogEntry(I(1), T(1), Put("value 7")).SizeBytes;
        var scene = Scene.ReadyLeader(options: BySize with { SnapshotCatchUpBytes = limitInEntries * entryBytes });
        scene.Propose(1, 2, 3, 4, 5);
        Commit(scene, 6);

        TakeAt(scene, 6, sizeBytes: snapshotInEntries * entryBytes);

        Assert.Equal(I(discardedUpTo), scene.Server.LastIncludedIndex);
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(2500, 6)]
    public void The_size_does_not_limit_the_entries_that_a_follower_needs_while_it_responds(int silentMs, long discardedUpTo)
    {
        var scene = Scene.ReadyLeader(options: BySize);
        scene.Propose(1, 2, 3, 4, 5);
        scene.Accept(S3, match: 3);
        Commit(scene, 6);
        for (var passedMs = 0; passedMs < silentMs; passedMs += 100)
        {
            scene.Pass(100);
            Heartbeat(scene);
        }

        TakeAt(scene, 6, sizeBytes: 1);

        Assert.Equal(RaftRole.Leader, scene.Server.Role);
        Assert.Equal(I(discardedUpTo), scene.Server.LastIncludedIndex);
    }

    private static void Commit(Scene scene, long index)
    {
        scene.DiskCatchesUp();
        scene.Accept(S2, index);
        scene.Apply();
    }

    private static void TakeAt(Scene scene, long index, long sizeBytes)
    {
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(index, 2, scene.Server.Configuration, sizeBytes)));
        scene.DiskCatchesUp();
    }

    private static Scene LeaderWithTwoSnapshots()
    {
        var scene = Scene.ReadyLeader(options: EachThreeEntries);
        CommitAndTake(scene, 2, 3);
        CommitAndTake(scene, 3, 6).ShouldBe("compact up to 3, keep snapshot 3/2, snapshot 6/2");
        return scene;
    }

    /// <summary>Commits and applies proposals, takes a snapshot, and returns the effects of its record becoming durable.</summary>
    private static IReadOnlyList<RaftEffect> CommitAndTake(Scene scene, int proposals, long index)
    {
        scene.Propose([.. Enumerable.Range(1, proposals).Select(request => index + request)]);
        scene.DiskCatchesUp();
        scene.Accept(S2, scene.Server.LastLogIndex.Value);
        scene.Apply().ShouldBe($"take a snapshot at {index}");
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(index, 2, scene.Server.Configuration)));
        return scene.DiskCatchesUp();
    }

    private static List<RaftEffect> Heartbeat(Scene scene) =>
        [.. scene.HeartbeatTimeout(), .. scene.Accept(S2, scene.Server.LastLogIndex.Value)];
}
