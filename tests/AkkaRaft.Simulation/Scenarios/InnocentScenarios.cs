using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>The events that look most like a fault to a safeguard, although all servers are healthy.</summary>
internal static class InnocentScenarios
{
    private const long LongEnough = 10 * Duration.Second;

    public static readonly Scenario[] All =
    [
        new("wrong-clock-at-one-start-stops-nobody", WrongClockAtOneStartStopsNobody),
        new("late-message-of-a-lost-disk-demotes-nobody", LateMessageOfALostDiskDemotesNobody),
        new("deposed-leader-crashes-with-a-snapshot-and-wrong-entries", DeposedLeaderCrashesWithSnapshotAndWrongEntries),
        new("only-electable-server-waits-for-a-slow-voter", OnlyElectableServerWaitsForSlowVoter),
        new("transfer-on-slow-disks-reaches-its-target", TransferOnSlowDisksReachesItsTarget),
        new("transfer-waits-for-a-target-whose-sync-exceeds-a-timeout", TransferWaitsForTargetWhoseSyncExceedsTimeout),
        new("transfer-to-a-silent-target-holds-writes-for-one-timeout", TransferToSilentTargetHoldsWritesForOneTimeout),
        new("added-member-ignores-a-survivor-of-its-former-cluster", AddedMemberIgnoresSurvivorOfItsFormerCluster),
        new("second-cluster-resumes-after-a-restart-once-the-first-is-gone", SecondClusterResumesOnceTheFirstIsGone),
        new("two-lists-without-a-common-member-form-two-clusters", TwoListsWithoutCommonMemberFormTwoClusters),
    ];

    private static void WrongClockAtOneStartStopsNobody(Script script)
    {
        var stage = script.Stage(3);
        stage.StartWithLeader();
        var (witness, other, accused) = (stage.Servers[0], stage.Servers[1], stage.Servers[2]);
        accused.WallClockError = 3600 * Duration.Second;
        accused.Stop("it restarts with a clock that is an hour ahead", restartAfter: 0);
        stage.RunFor(Duration.Second);

        witness.Pause();
        accused.WallClockError = 0;
        accused.Stop("it restarts with the right clock", restartAfter: 0);
        other.Stop("it is killed", restartAfter: 0);
        stage.Await(() => other.IsLeader || accused.IsLeader, LongEnough, "the two elect a leader");
        stage.Write(other.IsLeader ? other : accused, "x", "1");
        witness.Resume();
        stage.RunFor(Duration.Second);

        stage.Write(stage.AwaitCommonLeader(), "x", "2");
        stage.Check(stage.Servers.All(server => server.IsUp), "all three run");
        stage.End();
    }

    private static void LateMessageOfALostDiskDemotesNobody(Script script)
    {
        var stage = script.Stage(3);
        var leader = stage.StartWithLeader();
        var member = stage.Others(leader).First();
        var none = LogIndex.Zero;
        var reply = new AppendEntriesReply(member.Id, leader.Id, leader.Core!.CurrentTerm, 1, true, none, none, none, Term.Zero);
        var late = SimulatedNetwork.EnvelopeOf(reply, member);
        member.Wipe(restartAfter: 0);
        stage.Await(() => stage.World.Ledger.Configuration.Admits(member.Id, member.Disk.Incarnation), LongEnough, "it is admitted again");
        stage.AwaitVoters(0, 1, 2);
        var changedAt = leader.Log.ConfigurationIndex;

        // The leader would believe the last message before its next heartbeat.
        for (var copy = 0; copy < 20; copy++)
        {
            stage.Inject(late);
            stage.RunFor(7 * Duration.Millisecond);
        }

        stage.Check(leader.Log.ConfigurationIndex == changedAt, "the members stay as they are");
        stage.End();
    }

    private static void DeposedLeaderCrashesWithSnapshotAndWrongEntries(Script script)
    {
        var stage = script.Stage(3, new ProtocolOptions { SnapshotEntries = 5 });
        var old = stage.StartWithLeader();
        stage.Isolate(old);
        stage.Ask(old, new WriteRegister("x", "wrong"));
        stage.Await(() => stage.World.Leader is { } next && next != old, LongEnough, "another server leads");
        var leader = stage.World.Leader!;
        var wrong = old.DurableLog[old.DurableLog.LastIndex];

        // Its new term must be on the disk, or it would not answer, and the leader would send it nothing more.
        stage.World.Network.Drops = message => message is AppendEntries { Entries.Count: > 0 } && message.To == old.Id;
        stage.Rejoin(old);
        stage.Await(() => old.DurableTerm == leader.Core!.CurrentTerm, LongEnough, "the old leader learns the term");
        old.Disk.StallUntil(stage.World.Now + LongEnough);
        stage.World.Network.Drops = null;
        var snapshots = stage.World.Statistics.SnapshotsTaken;
        for (var value = 1; value <= 6; value++)
        {
            stage.Write(leader, "x", $"{value}");
        }

        stage.Await(() => stage.World.Statistics.SnapshotsTaken >= snapshots + 3, LongEnough, "all three take a snapshot");
        stage.Check(old.DurableLog[wrong.Index.Value] == wrong, "the wrong entry is still on the old leader's disk");
        old.Stop("its power is lost", restartAfter: Duration.Millisecond, powerLost: true);
        old.EndStall();

        stage.Await(() => old.IsUp && old.StateMachine.Read("x").Value == "6", LongEnough, "the old leader converges");
        stage.End();
    }

    private static void OnlyElectableServerWaitsForSlowVoter(Script script)
    {
        var stage = script.Stage(3);
        var leader = stage.StartWithLeader();
        var (quick, slow) = (stage.Others(leader).First(), stage.Others(leader).Last());
        stage.Isolate(slow);
        stage.Write(leader, "x", "1");
        leader.Stop("it is killed", restartAfter: -1);
        slow.ExtraSyncTime = 2 * Duration.Second;
        stage.Rejoin(slow);

        stage.Await(() => quick.IsLeader, 2 * slow.ExtraSyncTime, "the first vote elects the server with the newer log");
        stage.End();
    }

    /// <summary>The target needs one sync to catch up, and another before it can ask for votes. Together they exceed a timeout.</summary>
    private static void TransferOnSlowDisksReachesItsTarget(Script script)
    {
        var stage = script.Stage(3);
        var leader = stage.StartWithLeader();
        var target = stage.Others(leader).First();
        stage.World.SlowAllDisks(stage.ElectionTimeout * 7 / 10);
        stage.Ask(leader, new WriteRegister("x", "before"));
        stage.RunFor(5 * Duration.Millisecond);

        stage.World.Administrator.Transfer(leader, target.Id);
        stage.RunFor(5 * Duration.Millisecond);
        stage.Ask(leader, new WriteRegister("x", "meanwhile"));

        var term = leader.Core!.CurrentTerm;
        stage.Await(() => target.IsLeader, LongEnough, "the target leads");
        stage.Check(target.Core!.CurrentTerm == term.Next, "one election was enough");
        stage.End();
    }

    private static void TransferWaitsForTargetWhoseSyncExceedsTimeout(Script script)
    {
        var stage = script.Stage(3);
        var leader = stage.StartWithLeader();
        var target = stage.Others(leader).First();
        stage.RunFor(Duration.Second);
        target.ExtraSyncTime = 2 * leader.Options.ElectionTimeoutMax.Ticks;
        var term = leader.Core!.CurrentTerm;

        stage.World.Administrator.Transfer(leader, target.Id);
        stage.Await(() => target.Core!.CurrentTerm == term.Next, LongEnough, "the target begins its term");
        stage.Ask(leader, new WriteRegister("x", "meanwhile"));

        stage.Await(() => target.IsLeader, LongEnough, "the target leads");
        stage.Check(target.Core!.CurrentTerm == term.Next, "one election was enough");
        stage.End();
    }

    private static void TransferToSilentTargetHoldsWritesForOneTimeout(Script script)
    {
        var stage = script.Stage(3);
        var leader = stage.StartWithLeader();
        var target = stage.Others(leader).First();
        stage.RunFor(Duration.Second);
        target.Pause();

        stage.World.Administrator.Transfer(leader, target.Id);
        stage.RunFor(5 * Duration.Millisecond);
        stage.Ask(leader, new WriteRegister("x", "meanwhile"));

        var limit = leader.Options.ElectionTimeoutMax + (2 * leader.Options.HeartbeatInterval);
        stage.Await(() => leader.StateMachine.Read("x").Value == "meanwhile", limit.Ticks, "the write is applied");
        target.Resume();
        stage.End();
    }

    /// <summary>An operator has formed a new cluster, and adds an emptied server. A survivor of its old cluster calls it.</summary>
    private static void AddedMemberIgnoresSurvivorOfItsFormerCluster(Script script)
    {
        var stage = script.Stage(2, spares: 1);
        stage.StartWithLeader();
        var (added, survivor, founder) = (stage.Servers[0], stage.Servers[1], stage.Servers[2]);
        survivor.Stop("it is switched off", restartAfter: -1);
        added.Members = [];
        added.Wipe(restartAfter: 0);
        founder.Members = [founder.Id];
        stage.RunFor(Duration.Second);
        founder.Start();
        stage.Await(() => founder.StateMachine.LastIndex > 0, LongEnough, "the new cluster forms");
        stage.World.Histories.Choose(founder.History);
        stage.Change(founder, stage.Add(added.Index));
        stage.Await(() => added.DurableLog.Configuration.IsVoter(added.Id), LongEnough, "the emptied server is added");

        survivor.RestartAfter(0);
        stage.Await(() => added.Core!.OtherHistories.Count > 0, LongEnough, "the survivor calls it");
        stage.RunFor(Duration.Second);

        stage.Check(added.Core!.Leader == founder.Id && added.Core.Serves, "it still follows its leader, and serves");
    }

    private static void SecondClusterResumesOnceTheFirstIsGone(Script script)
    {
        var stage = script.Stage(2);
        stage.StartWithLeader();
        var (founder, survivor) = (stage.Servers[0], stage.Servers[1]);
        survivor.Stop("it is switched off", restartAfter: -1);
        stage.RunFor(Duration.Second);
        founder.Members = [founder.Id];
        founder.Wipe(restartAfter: 0);
        stage.Await(() => founder.IsLeader, LongEnough, "the empty server forms a second cluster");
        survivor.RestartAfter(0);
        stage.Await(() => founder.Core!.OlderHistory is not null, LongEnough, "the survivor stops it");

        survivor.Stop("it is no longer needed", restartAfter: -1);
        stage.RunFor(LongEnough);
        stage.Check(!founder.IsLeader, "silence does not prove that the first cluster is gone");

        founder.Stop("an operator restarts it", restartAfter: 0);
        stage.Await(() => founder.IsLeader, LongEnough, "it leads again");
    }

    /// <summary>Both form at the same moment, so that neither history is on a disk when the other begins.</summary>
    private static void TwoListsWithoutCommonMemberFormTwoClusters(Script script)
    {
        var stage = script.Stage(2);
        foreach (var server in stage.Servers)
        {
            server.Members = [server.Id];
        }

        // The server that has formed first commits last.
        stage.Servers[0].ExtraSyncTime = 100 * Duration.Millisecond;
        stage.Start();

        stage.Await(() => stage.Servers.All(server => server.StateMachine.LastIndex > 0), LongEnough, "each leads its own cluster");
        stage.Check(stage.Servers.All(server => server.Core!.OtherHistories.Count == 0), "neither knows of the other");
    }
}
