using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>Snapshot transfers.</summary>
internal static class SnapshotScenarios
{
    public static readonly Scenario[] All =
    [
        new("learner-without-the-cut-log-is-promoted", LearnerWithoutTheCutLogIsPromoted),
        new("install-while-the-log-is-cut-converges", InstallWhileTheLogIsCutConverges),
        new("damaged-snapshots-of-a-leader-are-replaced-at-once", DamagedSnapshotsOfALeaderAreReplacedAtOnce),
        new("slow-linked-transfer-under-load-catches-up", script => SlowLinkedTransfer(script, maxLogBytes: 500_000, slowsDown: false)),
        new("slow-linked-transfer-slows-commands-down", script => SlowLinkedTransfer(script, maxLogBytes: 8000, slowsDown: true)),
        new("stalled-linked-transfer-releases-the-log", StalledLinkedTransferReleasesTheLog),
        new("slow-disk-finishes-its-snapshot", SlowDiskFinishesItsSnapshot),
    ];

    /// <summary>Each chunk takes longer than an election timeout to store, while the leader keeps taking newer snapshots.</summary>
    private static void SlowDiskFinishesItsSnapshot(Script script)
    {
        var stage = script.Stage(3, new ProtocolOptions { SnapshotEntries = 3, SnapshotCatchUpEntries = 0, SnapshotChunkBytes = 16 });
        var leader = stage.StartWithLeader();
        var slow = stage.Others(leader).First();
        stage.Isolate(slow);
        stage.StartClients(leader.Index);
        stage.RunFor(2 * Duration.Second);
        slow.MeanSnapshotTime = 10 * Duration.Second;
        stage.Rejoin(slow);
        stage.Await(() => slow.Core!.Snapshot is not null, 60 * Duration.Second, "the follower has a snapshot");
        stage.End();
    }

    /// <summary>A follower has missed more than the log holds. Each chunk of a snapshot will take it about 40 ms.</summary>
    private static (Stage Stage, SimulatedServer Leader, SimulatedServer Follower) WithSlowFollower(Script script, long maxLogBytes)
    {
        var stage = script.Stage(3, new ProtocolOptions
        {
            SnapshotEntries = 10,
            SnapshotCatchUpEntries = 0,
            SnapshotChunkBytes = 8,
            MinSnapshotChunksInFlight = 1,
            MaxTransferLogBytes = maxLogBytes,
        });
        var leader = stage.StartWithLeader();
        var follower = stage.Others(leader).First();
        stage.Isolate(follower);
        stage.RunFor(3 * stage.ElectionTimeout);
        for (var i = 0; i < 50; i++)
        {
            stage.Write(leader, $"key {i}", $"{i}");
        }

        stage.Await(() => leader.Log.LastIncludedIndex > 20, 2 * Duration.Second, "the log is cut");
        follower.MeanSnapshotTime = 400 * Duration.Millisecond;
        stage.Rejoin(follower);
        return (stage, leader, follower);
    }

    /// <summary>Writes once, and returns false if the leader is overloaded.</summary>
    private static bool TryWrite(Stage stage, SimulatedServer leader)
    {
        var attempt = stage.Ask(leader, new WriteRegister("key 0", "again"));
        stage.Await(() => attempt.Answer is not null, 2 * Duration.Second, $"{attempt} is answered");
        var failure = attempt.Answer!.Failure;
        stage.Check(failure is null or Rejection { Reason: RejectionReason.Overloaded }, $"{attempt} failed: {failure}");
        stage.RunFor(5 * Duration.Millisecond);
        return failure is null;
    }

    private static void SlowLinkedTransfer(Script script, long maxLogBytes, bool slowsDown)
    {
        var (stage, leader, follower) = WithSlowFollower(script, maxLogBytes);
        var before = leader.Log.LastIndex;
        var deadline = stage.World.Now + (60 * Duration.Second);
        List<bool> accepted = [];
        while (follower.Log.LastIndex + 5 < leader.Log.LastIndex)
        {
            stage.Check(stage.World.Now < deadline, "the follower catches up under load");
            accepted.Add(TryWrite(stage, leader));
        }

        stage.Check(leader.Log.LastIndex - before > 80, "the leader has taken more than eight snapshots meanwhile");
        stage.Check(stage.World.Statistics.SnapshotsReceived == 1, "one transfer was enough");
        stage.Check(accepted.Contains(false) == slowsDown, "commands were rejected only at the limit");
        stage.Check(!slowsDown || accepted.SkipWhile(each => each).Count(each => each) > 5, "commands went on after the first rejection");
        stage.End();
    }

    private static void StalledLinkedTransferReleasesTheLog(Script script)
    {
        var (stage, leader, follower) = WithSlowFollower(script, maxLogBytes: 8000);
        while (TryWrite(stage, leader))
        {
            stage.Check(stage.World.Statistics.SnapshotsReceived == 0, "the limit is reached before the transfer ends");
        }

        // The follower still answers heartbeats.
        stage.World.Network.Drops = message => message is InstallSnapshot;
        var held = leader.Log.LastIncludedIndex;
        var oldest = leader.Disk.Snapshots.Min(file => file.Snapshot.LastIncludedIndex);
        stage.RunFor(11 * stage.ElectionTimeout);
        for (var i = 0; i < 400; i++)
        {
            stage.Check(TryWrite(stage, leader), "a stalled transfer rejects no commands");
        }

        stage.Check(leader.Log.LastIncludedIndex > held + 300, "the log is cut again");
        stage.Check(leader.Disk.Snapshots.All(file => file.Snapshot.LastIncludedIndex > oldest), "the transfer's snapshot is deleted");
        stage.World.Network.Drops = null;
        stage.Await(() => follower.Log.LastIndex == leader.Log.LastIndex, 60 * Duration.Second, "the follower catches up");
        stage.End();
    }

    /// <summary>A learner was added while it was isolated, and the leader has since compacted its log.</summary>
    private static (Stage Stage, SimulatedServer Leader, SimulatedServer Learner) WithLearnerThatLacksACutLog(Script script)
    {
        var stage = script.Stage(3, new ProtocolOptions { SnapshotEntries = 10 }, spares: 1);
        var leader = stage.StartWithLeader();
        var learner = stage.Servers[3];
        stage.Isolate(learner);
        stage.ChangeWithRetries(stage.Add(3));
        for (var i = 0; i < 50; i++)
        {
            stage.Write(leader, "x", $"{i}");
        }

        stage.Await(() => leader.Log.LastIncludedIndex > 20, 2 * Duration.Second, "the log is cut");
        return (stage, leader, learner);
    }

    private static void LearnerWithoutTheCutLogIsPromoted(Script script)
    {
        var (stage, _, learner) = WithLearnerThatLacksACutLog(script);
        stage.Check(learner.Log.LastIndex == 0, "the learner has heard nothing");
        stage.Rejoin(learner);
        stage.AwaitVoters(0, 1, 2, 3);
        stage.Check(stage.World.Statistics.SnapshotsReceived > 0, "it got a snapshot");
        stage.AwaitCommonLeader();
        stage.End();
    }

    private static void DamagedSnapshotsOfALeaderAreReplacedAtOnce(Script script)
    {
        var (stage, leader, learner) = WithLearnerThatLacksACutLog(script);
        var random = new SimulationRandom(1);
        stage.RunFor(100 * Duration.Millisecond);
        foreach (var file in leader.Disk.Snapshots)
        {
            file.FlipBit(random);
        }

        stage.Rejoin(learner);
        stage.AwaitVoters(0, 1, 2, 3);
        stage.Check(stage.World.Statistics.SnapshotsUnreadable > 0, "the leader found them damaged");
        stage.Check(stage.World.Statistics.SnapshotsReceived > 0, "the learner got another, without a further write");
        stage.AwaitCommonLeader();
        stage.End();
    }

    private static void InstallWhileTheLogIsCutConverges(Script script)
    {
        var options = new ProtocolOptions { SnapshotEntries = 5, SnapshotChunkBytes = 16, MinSnapshotChunksInFlight = 1 };
        var stage = script.Stage(3, options);
        var conflicting = stage.Servers[2];
        stage.Journal(0, 3, 1, 2, 2);
        stage.Journal(1, 3, 1, 2, 2);
        stage.Journal(2, 1, [.. Enumerable.Repeat(1L, 60)]);
        foreach (var server in stage.Servers)
        {
            server.MeanSnapshotTime = 3 * Duration.Millisecond;
        }

        // Its own messages arrive, but it gets neither entries nor snapshots.
        stage.World.Network.Drops = message => (message.To == conflicting.Id
            && (message is AppendEntries { Entries.Count: > 0 } or InstallSnapshot))
            || (message.From == conflicting.Id && (message is PreVote or RequestVote));
        stage.Start();
        var leader = stage.AwaitLeader();
        for (var i = 0; i < 40; i++)
        {
            stage.Write(leader, "x", $"{i}");
        }

        stage.Await(() => leader.Log.LastIncludedIndex > 10, 2 * Duration.Second, "the log is cut");
        stage.World.Network.Drops = null;
        for (var i = 0; i < 100; i++)
        {
            // The leader takes a snapshot every few writes while one is in flight, so the log is compacted during the transfer.
            stage.Write(stage.AwaitLeader(), "y", $"{i}");
        }

        stage.AwaitCommonLeader(10 * Duration.Second);
        stage.Check(stage.World.Statistics.SnapshotsReceived > 0, "a snapshot took the place of the entries that were in conflict");
        stage.Check(stage.Servers.Select(server => server.StateMachine.Hash).Distinct().Count() == 1, "all have the same state");
        stage.End();
    }
}
