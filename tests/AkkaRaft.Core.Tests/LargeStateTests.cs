using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>How often a large state is written, and what a restart leaves undone.</summary>
public class LargeStateTests
{
    private static readonly ProtocolOptions Paced = Settings with { SnapshotEntries = 1, SnapshotGrowth = 1, SnapshotCatchUpEntries = 0 };

    [Fact]
    public void A_snapshot_waits_until_the_log_has_grown_in_proportion_to_the_last_one()
    {
        const int entries = 4;
        var scene = Scene.Follower(options: Paced);
        Assert.Single(AppendAndApply(scene).OfType<TakeSnapshot>());
        var entryBytes = scene.Server.EntryAt(I(1))!.SizeBytes;
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(1, 1, Members(3), size: entries * entryBytes)));
        scene.DiskCatchesUp();

        for (var entry = 1; entry < entries; entry++)
        {
            Assert.Empty(AppendAndApply(scene).OfType<TakeSnapshot>());
        }

        Assert.Single(AppendAndApply(scene).OfType<TakeSnapshot>());
    }

    [Fact]
    public void No_snapshot_begins_in_the_middle_of_the_replay_after_a_start()
    {
        var disk = Disk(Members(3), 1, null, [1, 1, 1, 1, 1]);
        disk.Replay(new SnapshotRecorded(Snapshot(1, 1, Members(3), size: 1), Installed: false));
        var scene = new Scene(disk, Paced);
        scene.Receive(scene.Append(S2, 5, 1, Nothing, commit: 5));

        Assert.Empty(scene.Step(new Applied(scene.Now, I(4))));
        scene.Step(new Applied(scene.Now, I(5))).ShouldBe("take a snapshot at 5");
    }

    [Theory]
    [InlineData(false, new long[] { 5, 7 })]
    [InlineData(true, new long[] { 3, 5, 7 })]
    public void A_start_decodes_only_the_records_that_its_snapshot_does_not_cover(bool isLastSnapshotDamaged, long[] expected)
    {
        var disk = Disk(Members(3), 1);
        List<long> decoded = [];
        foreach (var first in (long[])[1, 3, 5, 7])
        {
            disk.Replay(new EntriesAppended(new StoredEntries(I(first), count: 2, sizeBytes: 10, () =>
            {
                decoded.Add(first);
                return [new LogEntry(I(first), T(1), NoOp.Instance), new LogEntry(I(first + 1), T(1), NoOp.Instance)];
            })));
        }

        disk.Replay(new SnapshotRecorded(Snapshot(2, 1, Members(3)), Installed: false));
        disk.Replay(new SnapshotRecorded(Snapshot(5, 1, Members(3)), Installed: false));
        if (isLastSnapshotDamaged)
        {
            Assert.True(disk.FallBack());
        }

        var scene = new Scene(disk, Paced);

        Assert.Equal(expected, decoded);
        Assert.Equal(I(8), scene.Server.LastLogIndex);
        Assert.Equal(I(6), scene.Server.EntryAt(I(6))!.Index);
    }

    private static IReadOnlyList<RaftEffect> AppendAndApply(Scene scene)
    {
        var last = scene.Server.LastLogIndex.Value;
        scene.Receive(scene.Append(S2, last, last == 0 ? 0 : 1, [new LogEntry(I(last + 1), T(1), NoOp.Instance)], commit: last + 1));
        scene.DiskCatchesUp();
        return scene.Apply();
    }
}
