using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>Commands that throw, with no operator to help.</summary>
internal static class FailedCommandScenarios
{
    private const long Bound = 5 * Duration.Second;

    public static IEnumerable<Scenario> All =>
    [
        new("command-fails-with-a-minority-down", FailsWithMinorityDown),
        new("command-fails-once-its-dead-leader-is-back", FailsOnceItsDeadLeaderIsBack),
        new("command-fails-after-an-upgrade-once-its-leader-is-back", FailsAfterUpgradeOnceItsLeaderIsBack),
        new("command-fails-during-a-transfer", FailsDuringTransfer),
        new("command-fails-once-its-leader-no-longer-hangs", FailsOnceItsLeaderNoLongerHangs),
        new("success-of-a-leader-that-is-away-stays", SuccessOfLeaderThatIsAwayStays),
        new("follower-never-snapshots-a-failed-command", FollowerNeverSnapshotsFailedCommand),
        new("success-of-a-slow-leader-stays", SuccessOfSlowLeaderStays),
        new("former-leader-passes-two-failed-commands", FormerLeaderPassesTwoFailedCommands),
        new("leader-that-fails-all-commands-hands-over", script => AllCommandsFail(script, Bug.WithoutSetting)),
        new("commands-that-fail-everywhere-change-the-leader-once", script => AllCommandsFail(script, Bug.Everywhere)),
        new("priority-waits-until-a-command-succeeds", PriorityWaitsUntilACommandSucceeds),
        new("halted-follower-catches-up-from-a-snapshot", HaltedFollowerCatchesUpFromSnapshot),
        new("halted-follower-takes-entries-once-a-new-quorum-needs-it", HaltedFollowerJoinsNewQuorum),
        new("follower-with-the-fix-waits-for-its-leader", FollowerWithTheFixWaitsForItsLeader),
        new("success-survives-a-bad-deployment", SuccessSurvivesBadDeployment),
    ];

    private static void FailsWithMinorityDown(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        var down = stage.Others(stage.StartWithLeader()).First();
        down.Stop("it is down", restartAfter: -1);

        var client = Send(stage, Bug.Everywhere);

        RequireFailure(stage, client);
        down.RestartAfter(0);
        stage.Await(() => down.StateMachine.LastIndex == stage.World.Ledger.LastIndex, Bound, "the third server catches up");
        stage.End();
    }

    private static void FailsOnceItsDeadLeaderIsBack(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        var leader = stage.StartWithLeader();
        CommitWhileLeaderHangs(stage, leader);

        // A follower with a torn write would wait for the dead leader.
        stage.Await(() => !stage.Servers.Any(server => server.Disk.IsSyncing), Bound, "all writes are durable");
        foreach (var server in stage.Servers)
        {
            server.Stop("it dies", restartAfter: server.IsLeader ? -1 : Duration.Millisecond);
        }

        stage.Await(() => stage.World.Leader?.HaltedAt is not null, 3 * Bound, "the next leader halts");
        stage.Check(stage.World.Ledger.Skips.Count == 0, "nothing is skipped on a presumption");
        leader.ReleaseStateMachine();
        leader.RestartAfter(0);
        stage.Await(() => stage.World.Ledger.Skips.Count == 1, Bound, "the command is skipped");
        stage.RunFor(Bound);
        RequireNoTrace(stage);
        stage.End();
    }

    private static void FailsAfterUpgradeOnceItsLeaderIsBack(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.WithBuilds);
        var leader = stage.StartWithLeader();
        foreach (var follower in stage.Others(leader))
        {
            Upgrade(stage, follower);
        }

        var client = Send(stage, Bug.Everywhere);
        leader.HangStateMachine();
        stage.Await(() => leader.EntriesWaitSince is not null, Bound, "the command is committed");
        leader.Stop("it dies", restartAfter: -1);
        leader.ReleaseStateMachine();
        stage.RunFor(3 * Bound);

        stage.Check(stage.World.Ledger.Skips.Count == 0, "the new leader cannot know what the old build told the client");
        leader.RestartAfter(0);
        RequireFailure(stage, client);
        stage.End();
    }

    private static void FailsDuringTransfer(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        var leader = stage.StartWithLeader();
        var down = stage.Others(leader).First();
        down.Stop("it is down", restartAfter: -1);
        var client = CommitWhileLeaderHangs(stage, leader);

        stage.World.Administrator.Transfer(leader, down.Id);
        stage.RunFor(20 * Duration.Millisecond);
        leader.ReleaseStateMachine();

        RequireFailure(stage, client);
        stage.Check(stage.World.Statistics.RepeatedDecisions == 0, "the leader logs its decision once");
        stage.End();
    }

    private static void FailsOnceItsLeaderNoLongerHangs(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        var leader = stage.StartWithLeader();

        CommitWhileLeaderHangs(stage, leader);

        var bound = HandOverBound(leader) + leader.Options.HangTimeout.Ticks;
        stage.Await(() => stage.World.Leader?.HaltedAt is not null, bound + Bound, "a follower takes over, and halts");
        stage.Check(stage.World.Ledger.Skips.Count == 0, "the former leader may still answer");
        leader.ReleaseStateMachine();
        stage.Await(() => stage.World.Ledger.Skips.Count == 1, Bound, "the command is skipped");
        stage.RunFor(Bound);
        RequireNoTrace(stage);
        stage.End();
    }

    /// <summary>All servers run one build, and only the leader has the setting that the command needs.</summary>
    private static void SuccessOfLeaderThatIsAwayStays(Script script)
    {
        var stage = QuietStage(script, CodeChanges.AtRandom);
        var away = stage.StartWithLeader();
        away.HasSetting = true;
        away.HangStateMachine();
        Commit(stage, away, Bug.WithoutSetting);
        stage.Isolate(away);
        away.ReleaseStateMachine();

        stage.Await(() => stage.Others(away).Any(server => server.HaltedAt is not null), 3 * Bound, "the next leader halts");
        stage.Check(away.StateMachine.Facts.LastEvent == 1, "the former leader has applied the command");
        stage.Rejoin(away);
        stage.Await(() => stage.World.Leader == away && away.Core!.IsStateCurrent, 2 * Bound, "the former leader leads again");
        stage.Check(stage.World.Ledger.Skips.Count == 0, "the command stays");
        stage.End();
    }

    /// <summary>
    /// Regression for seed 88001000863: the command would succeed on one follower, which takes a snapshot after each entry, and whose
    /// messages take longer than the other follower's.
    /// </summary>
    private static void FollowerNeverSnapshotsFailedCommand(Script script)
    {
        var stage = QuietStage(script, CodeChanges.AtRandom, new ProtocolOptions { SnapshotEntries = 1 });
        var leader = stage.StartWithLeader();
        var follower = stage.Others(leader).First();
        follower.HasSetting = true;
        stage.World.Network[follower.Index, leader.Index].MinDelay = 20 * Duration.Millisecond;
        var client = CommitWhileLeaderHangs(stage, leader, Bug.WithoutSetting);
        stage.RunFor(Duration.Second);
        leader.ReleaseStateMachine();
        RequireFailure(stage, client);
        stage.AwaitCommonLeader();
        stage.Check(stage.World.Histories.Successes.Count == 0, "no server has applied the command");
        stage.End();
    }

    private static void SuccessOfSlowLeaderStays(Script script)
    {
        var stage = QuietStage(script, CodeChanges.AtRandom);
        var slow = stage.StartWithLeader();
        slow.HasSetting = true;
        slow.HangStateMachine();
        var index = Commit(stage, slow, Bug.WithoutSetting);
        stage.Await(() => stage.World.Leader?.Core!.FailedAt == index, HandOverBound(slow), "the next leader throws");
        stage.RunFor(2 * Bound);
        slow.ReleaseStateMachine();
        stage.Await(() => stage.Others(slow).All(server => server.Core!.Halt is not null), Bound, "the others halt");
        stage.Await(() => slow.IsLeader, Bound, "the first leader takes over again");
        stage.Write(slow, "x", "1");

        foreach (var server in stage.Servers)
        {
            server.HasSetting = true;
        }

        stage.AwaitCommonLeader();
        stage.Check(stage.Servers.All(server => server.StateMachine.Facts.LastEvent == 1), "a retry has applied the command everywhere");
        stage.End();
    }

    /// <summary>The new leader needs its answer about the second command, which it reaches only with the skip of the first.</summary>
    private static void FormerLeaderPassesTwoFailedCommands(Script script)
    {
        var stage = QuietStage(script, CodeChanges.RollingUpgrade);
        var former = stage.StartWithLeader();
        foreach (var follower in stage.Others(former))
        {
            Upgrade(stage, follower);
        }

        former.HangStateMachine();
        Commit(stage, former, Bug.Everywhere);
        Commit(stage, former, Bug.Everywhere);
        stage.Await(() => !former.IsLeader, HandOverBound(former), "the leader hands over");
        former.ReleaseStateMachine();
        stage.Await(() => stage.World.Ledger.Skips.Count == 2, Bound, "both commands are skipped");
        stage.AwaitCommonLeader();
        RequireNoTrace(stage);
        stage.End();
    }

    private static void AllCommandsFail(Script script, Bug bug)
    {
        var stage = QuietStage(script, CodeChanges.AtRandom);
        foreach (var follower in stage.Others(stage.StartWithLeader()))
        {
            follower.HasSetting = true;
        }

        var leaders = stage.LeadersElected;
        for (var i = 0; i < 100; i++)
        {
            Commit(stage, stage.AwaitLeader(), bug);
            stage.RunFor(200 * Duration.Millisecond);
        }

        stage.Check(stage.LeadersElected == leaders + 1, "the leader has changed once");
        stage.Check(bug == Bug.Everywhere || stage.World.Ledger.Skips.Count < 20, "commands succeed again within four seconds");
        stage.End();
    }

    /// <summary>Regression: with few commands, the faulty member regained leadership before its successor had tried one.</summary>
    private static void PriorityWaitsUntilACommandSucceeds(Script script)
    {
        var stage = script.Stage(3, optionsOf: index => new ProtocolOptions { Priority = index == 0 ? 1 : 0 }, acts: CodeChanges.AtRandom);
        stage.World.Acting!.IsQuiet = true;
        var preferred = stage.Servers[0];
        stage.StartWithLeader();
        stage.Await(() => preferred.IsLeader, 10 * Duration.Second, "the preferred member leads");
        for (var i = 0; i < 10; i++)
        {
            Commit(stage, preferred, Bug.Everywhere);
            stage.RunFor(Duration.Second);
        }

        stage.RunFor(20 * Duration.Second);
        stage.Check(!preferred.IsLeader, "its successor stays");

        Commit(stage, stage.AwaitLeader(), Bug.None);
        stage.Await(() => preferred.IsLeader, 10 * Duration.Second, "the preferred member leads again");
        stage.End();
    }

    private static void HaltedFollowerCatchesUpFromSnapshot(Script script)
    {
        var options = new ProtocolOptions { MaxUnappliedEntries = 10, SnapshotEntries = 50, SnapshotCatchUpEntries = 0 };
        var stage = QuietStage(script, CodeChanges.AtRandom, options);
        var halted = LeaveHaltedFollowerBehind(stage);

        stage.AwaitCommonLeader();
        stage.Check(halted.Core!.Halt is null, "the snapshot has ended the halt");
        stage.End();
    }

    private static void HaltedFollowerJoinsNewQuorum(Script script)
    {
        var stage = QuietStage(script, CodeChanges.AtRandom, new ProtocolOptions { MaxUnappliedEntries = 10 });
        var halted = LeaveHaltedFollowerBehind(stage);
        var leader = stage.AwaitLeader();

        stage.Change(leader, stage.Remove(stage.Others(leader).Last().Index));

        stage.AwaitVoters(leader.Index, halted.Index);
        stage.Write(leader, "x", "last");
        stage.End();
    }

    /// <summary>Returns a follower that has halted, and then refused most of 60 commands.</summary>
    private static SimulatedServer LeaveHaltedFollowerBehind(Stage stage)
    {
        var leader = stage.StartWithLeader();
        var halted = stage.Others(leader).First();
        foreach (var server in stage.Others(halted))
        {
            server.HasSetting = true;
        }

        Commit(stage, leader, Bug.WithoutSetting);
        stage.Await(() => halted.Core!.Halt is { AppliedBy.Count: 2 }, Bound, "the follower halts");
        for (var i = 0; i < 60; i++)
        {
            stage.Write(leader, "x", $"{i}");
            stage.Check(halted.Core!.UnappliedEntries < 30, "its unapplied entries stay bounded");
        }

        return halted;
    }

    private static void FollowerWithTheFixWaitsForItsLeader(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.RollingUpgrade);
        var leader = stage.StartWithLeader();
        var first = stage.Others(leader).First();
        Upgrade(stage, first);
        var client = Send(stage, Bug.Everywhere);
        stage.World.Attempts[^1].Act!.FixedInBuild = first.Build.Number;
        leader.HangStateMachine();
        stage.RunFor(Duration.Second);

        stage.Check(first.StateMachine.Facts.LastEvent == 0, "the follower has not applied the command");
        leader.ReleaseStateMachine();
        RequireFailure(stage, client);
        stage.Check(stage.World.Statistics.Undone == 0, "nothing has to be undone");
        stage.End();
    }

    private static void SuccessSurvivesBadDeployment(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.WithBuilds);
        stage.StartWithLeader();
        stage.Check(AwaitAnswer(stage, Send(stage, Bug.InLaterBuilds)).Failure is null, "the command succeeds");

        stage.World.LatestBuild = stage.World.LatestBuild.Next;
        foreach (var server in stage.Servers)
        {
            server.Stop("it gets code with a bug", restartAfter: Duration.Millisecond);
        }

        stage.RunFor(Bound);
        stage.Check(stage.Servers.All(server => server.Core!.Halt is { Reason: HaltReason.WasApplied }), "all servers halt at the command");
        stage.End();
    }

    private static Stage QuietStage(Script script, CodeChanges code, ProtocolOptions? options = null)
    {
        var stage = script.Stage(3, options, acts: code);
        stage.World.Acting!.IsQuiet = true;
        return stage;
    }

    /// <summary>Commits a command that publishes an event, and returns its index.</summary>
    private static LogIndex Commit(Stage stage, SimulatedServer leader, Bug bug)
    {
        var act = new Act { Events = 1, Bug = bug };
        var attempt = stage.World.NewAttempt(number => new Attempt(number, Administrator.Number, null) { Act = act });
        attempt.MakeCommand(padding: 0);
        stage.World.Network.Request(attempt, leader.Index);
        stage.Await(() => attempt.CommittedAt > 0, Bound, "the command is committed");
        return new LogIndex(attempt.CommittedAt);
    }

    private static void Upgrade(Stage stage, SimulatedServer follower)
    {
        stage.World.LatestBuild = Build.First.Next;
        follower.Stop("it gets a new build", restartAfter: Duration.Millisecond);
        stage.RunFor(100 * Duration.Millisecond);
    }

    /// <summary>A leader whose state machine hangs first waits as long as one slow call may take.</summary>
    private static long HandOverBound(SimulatedServer hung) => hung.Options.MaxCallTime.Ticks + Bound;

    /// <summary>Sends a command that throws, and holds the leader's state machine before it.</summary>
    private static ActingClient CommitWhileLeaderHangs(Stage stage, SimulatedServer leader, Bug bug = Bug.Everywhere)
    {
        var client = Send(stage, bug);
        leader.HangStateMachine();
        stage.Await(() => leader.EntriesWaitSince is not null, Bound, "the command is committed");
        return client;
    }

    /// <summary>Returns once a client has opened a session and sent a command that starts a timer and publishes an event.</summary>
    private static ActingClient Send(Stage stage, Bug bug)
    {
        var client = new ActingClient(stage.World, new SimulationRandom(1), usesSession: true);
        var isSent = false;
        for (var turn = 0; turn < 100 && !isSent; turn++)
        {
            stage.RunFor(50 * Duration.Millisecond);
            client.TakeTurn(() =>
            {
                isSent = true;
                return [new Act { Timer = TimerUse.Single, Then = new Act(), Events = 1, Bug = bug, SentInBuild = Build.First.Number }];
            });
        }

        stage.Check(isSent, "the client gets a session");
        return client;
    }

    private static Answer AwaitAnswer(Stage stage, ActingClient client)
    {
        for (var turn = 0; turn < 100 && client.LastAnswer is null; turn++)
        {
            client.TakeTurn(() => []);
            stage.RunFor(50 * Duration.Millisecond);
        }

        stage.Check(client.LastAnswer is not null, "the client gets an answer");
        return client.LastAnswer!;
    }

    private static void RequireFailure(Stage stage, ActingClient client)
    {
        stage.Check(AwaitAnswer(stage, client).Failure is Rejection { Reason: RejectionReason.CommandFailed }, "the command fails");
        RequireNoTrace(stage);
    }

    private static void RequireNoTrace(Stage stage)
    {
        var leader = stage.AwaitLeader();
        stage.Write(leader, "x", "1");
        stage.Check(leader.StateMachine.Facts is { Tally: 0, Timers: 0, LastEvent: 0 }, "its change, timer and event are discarded");
    }
}
