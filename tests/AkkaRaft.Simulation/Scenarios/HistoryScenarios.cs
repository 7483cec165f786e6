using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>Lost disks, restored backups, and clusters that were formed by mistake.</summary>
internal static class HistoryScenarios
{
    private const long LongEnough = 10 * Duration.Second;

    public static readonly Scenario[] All =
    [
        new("two-lost-disks-do-not-cut-the-third-copy", TwoLostDisksDoNotCutTheThirdCopy),
        new("disks-lost-one-after-the-other-lose-nothing", DisksLostOneAfterTheOtherLoseNothing),
        new("empty-members-wait-for-the-one-with-data", EmptyMembersWaitForTheOneWithData),
        new("empty-members-join-a-restored-backup", EmptyMembersJoinARestoredBackup),
        new("two-restored-backups-form-no-cluster", TwoRestoredBackupsFormNoCluster),
        new("member-formed-alone-keeps-its-data", MemberFormedAloneKeepsItsData),
        new("restore-without-a-member-that-formed-alone", RestoreWithoutAMemberThatFormedAlone),
        new("copy-of-another-disk-does-not-vote", CopyOfAnotherDiskDoesNotVote),
        new("disk-lost-during-catch-up-stops-writes", DiskLostDuringCatchUpStopsWrites),
    ];

    private static void TwoLostDisksDoNotCutTheThirdCopy(Script script)
    {
        foreach (var fate in new[] { "up", "down", "paused" })
        {
            var stage = script.Stage(3, salt: (ulong)fate.Length);
            var survivor = stage.Others(StartWithData(stage)).First();
            var last = survivor.DurableLog.LastIndex;
            if (fate == "down")
            {
                survivor.Stop("it is killed", restartAfter: 3 * Duration.Second);
            }
            else if (fate == "paused")
            {
                survivor.Pause();
            }

            foreach (var lost in stage.Others(survivor))
            {
                lost.Wipe(restartAfter: 50 * Duration.Millisecond);
                stage.RunFor(100 * Duration.Millisecond);
            }

            stage.RunFor(3 * Duration.Second);
            survivor.Resume();
            RequireStandstill(stage, $"two of three disks are lost, and the third server was {fate}");
            stage.Check(survivor.DurableLog.LastIndex >= last, $"the third server was {fate}, and its log was cut");
            RecoverFrom(stage, survivor);
        }
    }

    private static void DisksLostOneAfterTheOtherLoseNothing(Script script)
    {
        var stage = script.Stage(3);
        StartWithData(stage);
        foreach (var lost in stage.Servers)
        {
            lost.Wipe(restartAfter: 50 * Duration.Millisecond);
            stage.Await(
                () => stage.World.Ledger.Configuration.Admits(lost.Id, lost.Disk.Incarnation), LongEnough, $"{lost.Id} is admitted again");
            stage.AwaitVoters(0, 1, 2);
        }

        RequireData(stage);
        stage.Check(stage.World.Histories.All.Count == 1, "there is one history");
        stage.End();
    }

    private static void EmptyMembersWaitForTheOneWithData(Script script)
    {
        var stage = script.Stage(5);
        var survivor = StartWithData(stage);
        survivor.Stop("it is killed", restartAfter: -1);
        foreach (var lost in stage.Others(survivor))
        {
            lost.Wipe(restartAfter: 50 * Duration.Millisecond);
        }

        RequireStandstill(stage, "the only server with data is away");
        stage.Check(
            stage.Others(survivor).All(server => server.Core!.Formation!.Unresponsive.SequenceEqual([survivor.Id])),
            $"all say that they wait for {survivor.Id}");

        survivor.RestartAfter(0);
        RequireStandstill(stage, "one server of five has data");
        stage.Check(
            stage.Others(survivor).All(
                server => server.Core!.Formation!.Found is [{ Member: var member }] && member == survivor.Id),
            $"all say that {survivor.Id} has data");
        RecoverFrom(stage, survivor);
    }

    private static void EmptyMembersJoinARestoredBackup(Script script)
    {
        var stage = script.Stage(3);
        var backup = Backup.Of(StartWithData(stage));
        stage.Write(stage.AwaitLeader(), "x", "written after the backup");
        foreach (var server in stage.Servers.Skip(1))
        {
            server.Wipe(restartAfter: 50 * Duration.Millisecond);
        }

        Restore(stage.Servers[0], backup);
        stage.AwaitVoters(0, 1, 2);
        RequireData(stage);
        stage.End();
    }

    private static void TwoRestoredBackupsFormNoCluster(Script script)
    {
        var stage = script.Stage(3);
        var leader = StartWithData(stage);
        var older = Backup.Of(leader);
        stage.Write(leader, "x", "2");
        var newer = Backup.Of(leader);
        stage.Servers[2].Wipe(restartAfter: 0);
        Restore(stage.Servers[0], older);
        Restore(stage.Servers[1], newer);

        RequireStandstill(stage, "two members have restored data");
        var both = stage.Servers.Take(2).Select(server => server.Id);
        stage.Check(stage.Servers.All(server => server.Core!.Formation!.Restored.SequenceEqual(both)), "all name the two members");

        stage.Servers[1].Wipe(restartAfter: 0);
        stage.AwaitVoters(0, 1, 2);
        RequireData(stage);
        stage.End();
    }

    /// <summary>An operator restores without a member that is in fact running, and whose file lists only itself.</summary>
    private static void RestoreWithoutAMemberThatFormedAlone(Script script)
    {
        var stage = script.Stage(2);
        var backup = Backup.Of(StartWithData(stage));
        var (alone, restored) = (stage.Servers[0], stage.Servers[1]);
        stage.Isolate(alone);
        restored.Wipe(restartAfter: -1);

        // A late message from the old cluster would stop the new one.
        stage.RunFor(Duration.Second);
        alone.Members = [alone.Id];
        alone.Wipe(restartAfter: 0);
        stage.Await(() => alone.IsLeader, LongEnough, "the empty member forms a cluster and leads it");

        Restore(restored, backup);
        restored.Absent = [alone.Id];
        stage.Await(() => restored.IsLeader, LongEnough, "the restored member leads without it");
        stage.Rejoin(alone);
        stage.RunFor(LongEnough);

        stage.Check(alone.History.IsSecond, "the empty member's cluster is the one that was formed by mistake");
        stage.Check(stage.Servers.All(server => server.Core!.OtherHistories.Count == 1), "both sides report the other's history");
    }

    /// <summary>
    /// One member's configuration file lists only itself, and that member starts first. The others are partitioned from it, and an operator
    /// forms their cluster without it.
    /// </summary>
    private static void MemberFormedAloneKeepsItsData(Script script)
    {
        var stage = script.Stage(3);
        var alone = stage.Servers[0];
        alone.Members = [alone.Id];
        stage.Servers[1].Absent = [alone.Id];
        stage.Isolate(alone);
        alone.Start();
        stage.Await(() => alone.StateMachine.LastIndex > 0, LongEnough, "it forms a cluster and leads it");
        foreach (var other in stage.Others(alone))
        {
            other.Start();
        }

        stage.Await(() => stage.World.Histories.All.Count == 2, LongEnough, "the others form a cluster");
        stage.Write(stage.AwaitLeader(), "x", "1");
        var logs = stage.Servers.Select(server => server.DurableLog.LastIndex).ToArray();

        stage.Rejoin(alone);
        stage.RunFor(LongEnough);

        stage.Check(
            stage.Servers.All(server => server.DurableLog.LastIndex >= logs[server.Index]), "each server keeps what it has");
        stage.Check(
            alone.Core!.OtherHistories.Count > 0 && stage.AwaitLeader().Core!.OtherHistories is [{ Member: var member }]
                && member == alone.Id,
            "both sides report the other's history");
        RequireData(stage);

        alone.Members = [.. stage.Servers.Select(server => server.Id)];
        alone.Wipe(restartAfter: 0);
        stage.AwaitVoters(0, 1, 2);
        stage.End();
    }

    private static void CopyOfAnotherDiskDoesNotVote(Script script)
    {
        var stage = script.Stage(3);
        var leader = StartWithData(stage);
        var (lagging, replaced) = (stage.Others(leader).First(), stage.Others(leader).Last());
        lagging.Stop("it is killed", restartAfter: -1);
        stage.Write(leader, "x", "1");
        replaced.Replace(lagging.Disk.Copy(), $"a copy of {lagging.Id}'s disk takes the place of its own", restartAfter: 0);
        leader.Stop("it is killed", restartAfter: -1);
        lagging.RestartAfter(0);
        RequireStandstill(stage, "only one of the servers has a disk of its own");

        leader.RestartAfter(0);
        stage.AwaitVoters(0, 1, 2);
        RequireData(stage);
        stage.End();
    }

    private static void DiskLostDuringCatchUpStopsWrites(Script script)
    {
        var stage = script.Stage(3);
        var leader = StartWithData(stage);
        var (first, next) = (stage.Others(leader).First(), stage.Others(leader).Last());
        stage.World.Network.Drops = message => message is AppendEntries { Entries.Count: > 0 } && message.To == first.Id;
        first.Wipe(restartAfter: 0);
        stage.Await(() => stage.World.Ledger.Configuration.Learners.Contains(first.Id), LongEnough, "the first is admitted as a learner");
        stage.Write(leader, "x", "1");

        next.Wipe(restartAfter: 0);
        stage.World.Network.Drops = null;

        RequireStandstill(stage, "the second disk is lost, and the first member has not caught up");
        RecoverFrom(stage, leader);
    }

    /// <summary>Starts the cluster and writes x = 1, which must not be lost.</summary>
    private static SimulatedServer StartWithData(Stage stage)
    {
        var leader = stage.StartWithLeader();
        stage.Write(leader, "x", "1");
        return stage.AwaitCommonLeader();
    }

    private static void RequireData(Stage stage) => stage.Await(
        () => stage.World.Leader is { } leader && leader.StateMachine.Read("x").Value == "1", 2 * Duration.Second, "x is 1 at the leader");

    private static void RequireStandstill(Stage stage, string why)
    {
        stage.RunFor(Duration.Second);
        var (committed, histories) = (stage.World.Ledger.LastIndex, stage.World.Histories.All.Count);
        stage.RunFor(LongEnough);
        stage.Check(
            stage.World.Leader is null && stage.World.Ledger.LastIndex == committed && stage.World.Histories.All.Count == histories,
            $"{why}: nobody leads, nothing is committed, and no history begins");
    }

    /// <summary>An operator starts a new history from a survivor's data, and wipes the other members.</summary>
    private static void RecoverFrom(Stage stage, SimulatedServer survivor)
    {
        foreach (var other in stage.Others(survivor))
        {
            other.Wipe(restartAfter: 0);
        }

        Restore(survivor, Backup.Of(survivor));
        stage.AwaitVoters([.. stage.Servers.Select(server => server.Index)]);
        RequireData(stage);
        stage.End();
    }

    private static void Restore(SimulatedServer server, Backup backup) =>
        server.Replace(backup.RestoreFor(server.Id, server.Members), "a backup is restored", restartAfter: 0);
}
