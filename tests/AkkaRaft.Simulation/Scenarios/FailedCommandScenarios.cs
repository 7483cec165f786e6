using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>Commands that throw, with no operator to help.</summary>
internal static class FailedCommandScenarios
{
    private const long Bound = 5 * Duration.Second;

    public static IEnumerable<Scenario> All =>
    [
        new("command-fails-with-a-minority-down", FailsWithMinorityDown),
        new("command-fails-after-its-leader-dies", FailsAfterItsLeaderDies),
        new("minority-undoes-a-failed-command", MinorityUndoesFailedCommand),
        new("success-survives-a-bad-deployment", SuccessSurvivesBadDeployment),
    ];

    private static void FailsWithMinorityDown(Script script)
    {
        var stage = script.Stage(3, acts: true);
        var down = stage.Others(stage.StartWithLeader()).First();
        down.Stop("it is down", restartAfter: -1);

        var client = Send(stage, Bug.Everywhere);

        RequireFailure(stage, client);
        down.RestartAfter(0);
        stage.Await(() => down.StateMachine.LastIndex == stage.World.Ledger.LastIndex, Bound, "the third server catches up");
        stage.End();
    }

    private static void FailsAfterItsLeaderDies(Script script)
    {
        var stage = script.Stage(3, acts: true);
        var leader = stage.StartWithLeader();
        var client = Send(stage, Bug.Everywhere);
        leader.HangStateMachine();
        stage.Await(() => stage.Others(leader).All(server => server.Held is not null), Bound, "the followers fail");

        leader.Stop("it dies", restartAfter: -1);
        stage.RunFor(Duration.Second);

        stage.Check(stage.World.Ledger.Skips.Count == 0, "the new leader cannot know what the client was told");
        RequireFailure(stage, client);
        stage.End();
    }

    private static void MinorityUndoesFailedCommand(Script script)
    {
        var stage = script.Stage(3, acts: true);
        var lucky = stage.Others(stage.StartWithLeader()).First();
        var client = Send(stage, Bug.Everywhere);
        var act = stage.World.Attempts[^1].Act!;
        lucky.HangStateMachine();
        stage.Await(() => lucky.EntriesWaitSince is not null, Bound, "a follower learns that the command is committed");
        stage.CutOff(lucky);
        RequireFailure(stage, client);

        act.Bug = Bug.None;
        lucky.ReleaseStateMachine();
        stage.Await(() => lucky.StateMachine.Acts!.Events.Last == 1, Bound, "that follower applies it");
        stage.Rejoin(lucky);

        stage.Await(() => lucky.StateMachine.Read("x").Value == "1", Bound, "it catches up");
        stage.Check(lucky.StateMachine.Acts is { Timers.Count: 0, Events.Last: 0 }, "it has undone the command");
        stage.End();
    }

    private static void SuccessSurvivesBadDeployment(Script script)
    {
        var stage = script.Stage(3, acts: true);
        stage.StartWithLeader();
        stage.Check(AwaitAnswer(stage, Send(stage, Bug.AfterRestart)).Failure is null, "the command succeeds");

        foreach (var server in stage.Servers)
        {
            server.Stop("it gets code with a bug", restartAfter: Duration.Millisecond);
        }

        stage.RunFor(Bound);
        stage.Check(stage.Servers.All(server => server.Held is not null), "all servers halt at the command");
        stage.End();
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
                return new Act { Timer = TimerUse.Single, Then = new Act(), Events = 1, Bug = bug, SentAt = stage.World.Now };
            });
        }

        stage.Check(isSent, "the client gets a session");
        return client;
    }

    private static Answer AwaitAnswer(Stage stage, ActingClient client)
    {
        for (var turn = 0; turn < 100 && client.LastAnswer is null; turn++)
        {
            client.TakeTurn(() => null);
            stage.RunFor(50 * Duration.Millisecond);
        }

        stage.Check(client.LastAnswer is not null, "the client gets an answer");
        return client.LastAnswer!;
    }

    private static void RequireFailure(Stage stage, ActingClient client)
    {
        stage.Check(AwaitAnswer(stage, client).Failure is Rejection { Reason: RejectionReason.CommandFailed }, "the command fails");
        var leader = stage.AwaitLeader();
        stage.Write(leader, "x", "1");
        stage.Check(leader.StateMachine.Acts is { Timers.Count: 0, Events.Last: 0 }, "its timer and its event are discarded");
    }
}
