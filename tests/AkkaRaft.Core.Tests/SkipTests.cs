using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>Entries that the cluster skips. The state machine cannot apply entry 2.</summary>
public class SkipTests
{
    private static readonly SkipEntry Skip = new(I(2));
    private static readonly ProtocolOptions Snapshots = Settings with { SnapshotEntries = 1, SnapshotGrowth = 0, SnapshotCatchUpEntries = 0 };

    [Fact]
    public void A_rebuild_begins_at_the_last_snapshot_and_has_the_committed_decisions()
    {
        var scene = FailedFollower(Snapshots);
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(1, 1, Members(3))));
        Append(scene, commit: 3, new ActivateVersion(2));
        Assert.Contains(new ApplySkip(I(2), Error: null), Append(scene, commit: 4, Skip));

        var rebuild = Assert.Single(Undo(scene, upTo: 3).OfType<RebuildState>());

        Assert.Equal(I(1), rebuild.Snapshot.LastIncludedIndex);
        Assert.Equal([NoOp.Instance, new ActivateVersion(2)], rebuild.Entries.Select(entry => entry.Payload));
    }

    [Theory]
    [InlineData(999, false)]
    [InlineData(1000, true)]
    public void A_long_rebuild_causes_a_snapshot_so_that_the_next_one_is_short(int entries, bool takesSnapshot)
    {
        var log = Enumerable.Repeat(1L, entries).ToArray();
        var scene = Scene.ReadyFollower(log: log, commit: entries, options: Settings with { SnapshotEntries = 100_000 });

        var effects = scene.Step(new RebuildRequested(scene.Now, Number: 1, I(entries), Undone: null));

        Assert.Equal(takesSnapshot, effects.OfType<TakeSnapshot>().Any());
    }

    [Fact]
    public void A_replay_waits_for_an_uncommitted_decision_and_applies_the_entry_if_the_next_leader_drops_it()
    {
        var scene = Scene.Follower(log: [1, 1]);
        Assert.Equal([I(1)], Append(scene, commit: 2, Skip).Applied());

        var effects = scene.Receive(scene.Append(S3, 2, 1, LogFrom(3, 2), commit: 3, term: 2));

        Assert.Equal([Put("2/1"), Put("3/2")], Payloads(effects));
    }

    [Fact]
    public void The_target_of_a_transfer_commits_the_decision_of_the_former_leader()
    {
        var scene = FailedFollower();
        Append(scene, commit: 2, Skip);
        scene.Receive(new TimeoutNow(S2, S1, T(1)));
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(2), Granted: true));
        scene.DiskCatchesUp();

        var effects = scene.Accept(S2, 4);

        Assert.Contains(new ApplySkip(I(2), Error: null), effects);
        Assert.Equal([Skip, NoOp.Instance], Payloads(effects));
    }

    [Fact]
    public void A_member_that_catches_up_may_pass_the_entry_only_with_the_decision()
    {
        var scene = Scene.Leader(options: Settings with { MaxBatchEntries = 1 });
        scene.Propose(1);
        Commit(scene);
        Propose(scene, Skip);
        Commit(scene);
        scene.Apply();

        var sent = scene.Accept(S3, 1).Sent<AppendEntries>().Where(append => append.To == S3);

        Assert.Equal([(I(2), I(1)), (I(3), I(3))], sent.Select(append => (append.Entries[^1].Index, append.LeaderApplied)));
    }

    [Fact]
    public void The_offer_of_a_snapshot_does_not_make_a_follower_apply_entries_that_the_snapshot_may_skip()
    {
        var scene = Scene.Follower(log: [1, 1]);

        var effects = scene.Receive(new InstallSnapshot(S2, S1, T(1), Snapshot(2, 1, Members(3)), 0, new byte[10], 1));

        Assert.Empty(effects.Applied());
        Assert.True(Assert.Single(effects.Sent<InstallSnapshotReply>()).Installed);
    }

    [Fact]
    public void A_repeated_decision_changes_nothing_even_after_a_snapshot()
    {
        var scene = Scene.Follower(log: [1, 1, 1], options: Snapshots);
        Append(scene, commit: 4, Skip);
        Assert.Equal([I(5)], Append(scene, commit: 5, Skip).Applied());
        Append(scene, commit: 6, new SkipEntry(I(3)));
        scene.Apply();
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(6, 1, Members(3))));
        scene.DiskCatchesUp();

        var effects = Append(scene, commit: 7, Skip);

        Assert.Empty(effects.OfType<ApplySkip>());
        Assert.Equal([I(7)], effects.Applied());
    }

    [Fact]
    public void A_snapshot_in_progress_is_dropped_because_it_may_contain_the_skipped_entry()
    {
        var scene = Scene.ReadyFollower(log: [1, 1], commit: 2, options: Snapshots);
        Append(scene, commit: 3, Skip);
        Undo(scene, upTo: 2);

        Assert.Empty(scene.Step(new SnapshotTaken(scene.Now, Snapshot(2, 1, Members(3)))).Written<SnapshotRecorded>());

        Assert.Single(scene.Apply().OfType<TakeSnapshot>());
        Assert.Single(scene.Step(new SnapshotTaken(scene.Now, Snapshot(3, 1, Members(3)))).Written<SnapshotRecorded>());
    }

    [Fact]
    public void A_server_whose_snapshot_contains_the_skipped_entry_stops()
    {
        var scene = Scene.ReadyFollower(log: [1, 1], commit: 2, options: Snapshots);
        scene.Step(new SnapshotTaken(scene.Now, Snapshot(2, 1, Members(3))));
        Append(scene, commit: 3, Skip);

        Assert.Contains("skipped entry 2", Assert.Throws<InvariantViolationException>(() => Undo(scene, upTo: 2)).Message);
    }

    [Fact]
    public void Reads_of_a_follower_need_no_entry_that_waits_for_a_decision()
    {
        var scene = Scene.Follower(log: [1, 1]);
        Append(scene, commit: 2, Skip);
        var stale = new Read(scene.Now, R(1), false) { Consistency = ReadConsistency.Stale, MaxAge = TimeSpan.FromSeconds(1) };
        var asked = Assert.Single(scene.Step(stale).Sent<ReadIndexRequest>());
        scene.Receive(new ReadIndexReply(S2, S1, T(1), asked.ReadContext, I(2)));

        Assert.Empty(scene.Step(stale with { Request = R(2) }).OfType<Serve>());
        Assert.Contains(new Serve(R(3), I(1)), scene.Step(stale with { Request = R(3), Consistency = ReadConsistency.Local }));
    }

    [Fact]
    public void A_leader_rejects_a_read_while_committed_entries_wait_for_a_decision()
    {
        var scene = Scene.ReadyLeader();
        scene.Propose(1);
        Commit(scene);
        scene.Propose(2);
        Propose(scene, Skip);
        scene.DiskCatchesUp();
        scene.Accept(S2, 3);
        var round = scene.Read(3).Sent<AppendEntries>().First().HeartbeatSequence;

        var effects = scene.Accept(S2, 3, round);

        Assert.Empty(effects.OfType<Serve>());
        Assert.Equal(RejectionReason.NotCaughtUp, Assert.IsType<Rejection>(Assert.Single(effects.OfType<Reply>()).Failure).Reason);
    }

    private static Scene FailedFollower(ProtocolOptions? options = null)
    {
        var scene = Scene.Follower(log: [1, 1], options: options);
        scene.Receive(scene.Append(S2, 2, 1, Nothing, commit: 2));
        scene.Step(new Applied(scene.Now, I(1)));
        return scene;
    }

    private static IReadOnlyList<RaftEffect> Append(Scene scene, long commit, EntryPayload payload)
    {
        var last = scene.Server.LastLogIndex;
        return scene.Receive(scene.Append(S2, last.Value, 1, [new LogEntry(last.Next, T(1), payload)], commit));
    }

    private static IReadOnlyList<RaftEffect> Undo(Scene scene, long upTo) =>
        scene.Step(new RebuildRequested(scene.Now, Number: 1, I(upTo), Undone: I(2)));

    private static void Propose(Scene scene, EntryPayload decision) =>
        scene.Step(new Propose(scene.Now, [new Proposal(R(9), decision, Forwarded: false)]));

    private static void Commit(Scene scene)
    {
        scene.DiskCatchesUp();
        scene.Accept(S2, scene.Server.LastLogIndex.Value);
    }

    private static EntryPayload[] Payloads(IEnumerable<RaftEffect> effects) =>
        [.. effects.OfType<Apply>().SelectMany(apply => apply.Entries).Select(entry => entry.Payload)];
}
