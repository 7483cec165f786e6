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
        new("command-fails-after-its-leader-and-client-die", FailsAfterItsLeaderAndClientDie),
        new("command-fails-after-an-upgrade-once-its-leader-is-back", FailsAfterUpgradeOnceItsLeaderIsBack),
        new("command-fails-during-a-transfer", FailsDuringTransfer),
        new("command-fails-while-its-leader-hangs", FailsWhileItsLeaderHangs),
        new("minority-undoes-a-failed-command", MinorityUndoesFailedCommand),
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

    private static void FailsAfterItsLeaderAndClientDie(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        FailOnFollowers(stage, stage.StartWithLeader());

        foreach (var server in stage.Servers)
        {
            server.Stop("it dies", restartAfter: server.IsLeader ? -1 : Duration.Millisecond);
        }

        stage.Await(() => stage.World.Ledger.Skips.Count == 1, 2 * Bound, "the next leader skips the command");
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
        var client = FailOnFollowers(stage, leader);

        stage.World.Administrator.Transfer(leader, down.Id);
        stage.RunFor(20 * Duration.Millisecond);
        leader.ReleaseStateMachine();

        RequireFailure(stage, client);
        stage.Check(stage.World.Statistics.RepeatedDecisions == 0, "the leader logs its decision once");
        stage.End();
    }

    private static void FailsWhileItsLeaderHangs(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        var leader = stage.StartWithLeader();

        FailOnFollowers(stage, leader);

        stage.Await(() => stage.World.Ledger.Skips.Count == 1, Bound, "a follower takes over, and skips the command");
        RequireNoTrace(stage);
        stage.End();
    }

    private static void MinorityUndoesFailedCommand(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.AtRandom);
        var lucky = stage.Others(stage.StartWithLeader()).First();
        var client = Send(stage, Bug.Everywhere);
        stage.World.Attempts[^1].Act!.SucceedsOn = lucky;
        lucky.HangStateMachine();
        stage.Await(() => lucky.EntriesWaitSince is not null, Bound, "a follower learns that the command is committed");
        stage.CutOff(lucky);
        RequireFailure(stage, client);

        lucky.ReleaseStateMachine();
        stage.Await(() => lucky.StateMachine.Facts.LastEvent == 1, Bound, "that follower applies it");
        stage.Rejoin(lucky);

        stage.Await(() => lucky.StateMachine.Read("x").Value == "1", Bound, "it catches up");
        stage.Check(lucky.StateMachine.Facts is { Tally: 0, Timers: 0, LastEvent: 0 }, "it has undone the command");
        stage.End();
    }

    private static void FollowerWithTheFixWaitsForItsLeader(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.InOrder);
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

    private static void Upgrade(Stage stage, SimulatedServer follower)
    {
        stage.World.LatestBuild = Build.First.Next;
        follower.Stop("it gets a new build", restartAfter: Duration.Millisecond);
        stage.RunFor(100 * Duration.Millisecond);
    }

    /// <summary>Sends a command that throws, and holds the leader's state machine before it.</summary>
    private static ActingClient FailOnFollowers(Stage stage, SimulatedServer leader)
    {
        var client = Send(stage, Bug.Everywhere);
        leader.HangStateMachine();
        stage.Await(() => stage.Others(leader).All(server => server.Core?.AwaitsDecision != false), Bound, "the followers fail");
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
