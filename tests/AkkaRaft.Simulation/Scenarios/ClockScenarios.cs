namespace AkkaRaft.Simulation;

/// <summary>One wall clock is wrong by a year. The state machine's time must not follow it, in either direction.</summary>
internal static class ClockScenarios
{
    private const long Year = 365 * 24 * 3600 * Duration.Second;
    private const long Bound = 5 * Duration.Second;

    public static IEnumerable<Scenario> All =>
    [
        new("clock-of-the-leader-is-a-year-ahead", script => TimerWaits(script, Year, onLeader: true)),
        new("clock-of-the-leader-is-a-year-behind", script => TimerWaits(script, -Year, onLeader: true)),
        new("clock-of-a-follower-is-a-year-ahead", script => TimerWaits(script, Year, onLeader: false)),
        new("all-clocks-move-a-year-ahead", AllClocksMove),
    ];

    private static void TimerWaits(Script script, long error, bool onLeader)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        var leader = stage.StartWithLeader();
        var wrong = onLeader ? leader : stage.Others(leader).First();

        // A clock that is ahead would fire a timer that has been started. One that is behind would start a timer that is already due.
        wrong.WallClockError = Math.Min(error, 0);
        StartTimer(stage, leader);
        wrong.WallClockError = error;
        stage.RunFor(Bound);
        wrong.WallClockError = 0;
        leader.Stop("it dies", restartAfter: Duration.Second);
        stage.RunFor(Bound);
        stage.Write(stage.AwaitLeader(), "x", "1");

        var facts = stage.AwaitLeader().StateMachine.Facts;
        stage.Check(facts.Timers == 1, "the timer of 30 days waits");
        stage.Check((facts.FirstDue - facts.Now)!.Value.TotalDays is > 29.9 and <= 30, "it is due in 30 days");
        stage.End();
    }

    private static void AllClocksMove(Script script)
    {
        var stage = script.Stage(3, acts: CodeChanges.Never);
        var leader = stage.StartWithLeader();
        StartTimer(stage, leader);

        foreach (var server in stage.Servers)
        {
            server.WallClockError = Year;
        }

        stage.Await(() => leader.StateMachine.Facts.Timers == 0, Bound, "the timer fires");
        stage.End();
    }

    private static void StartTimer(Stage stage, SimulatedServer leader)
    {
        var act = new Act { Timer = TimerUse.Single, TimerName = "hold", Delay = TimeSpan.FromDays(30), Then = new Act() };
        var attempt = stage.World.NewAttempt(number => new Attempt(number, Administrator.Number, null) { Act = act });
        attempt.MakeCommand(padding: 0);
        stage.World.Network.Request(attempt, leader.Index);
        stage.Await(() => leader.StateMachine.Facts.Timers == 1, Bound, "the timer is started");
    }
}
