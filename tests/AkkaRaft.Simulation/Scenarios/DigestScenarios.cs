using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>The code gives other results than before, without a new version. What clients were told must stay true.</summary>
internal static class DigestScenarios
{
    private const long Bound = 10 * Duration.Second;
    private const long Interval = 30 * Duration.Second;

    public static IEnumerable<Scenario> All =>
    [
        new("new-rule-on-all-servers-at-once-keeps-the-past", AllAtOnceKeepsThePast),
        new("new-rule-after-a-crash-halts-all-servers", script => CrashHaltsAll(script, accepts: false)),
        new("new-rule-after-a-crash-is-accepted", script => CrashHaltsAll(script, accepts: true)),
        new("new-rule-on-one-server-at-a-time-keeps-the-past", RollingKeepsThePast),
        new("server-with-another-setting-stays-halted", OtherSettingStaysHalted),
        new("follower-with-another-setting-keeps-no-last-snapshot", OtherSettingKeepsNoLastSnapshot),
        new("crashed-server-takes-a-past-that-it-cannot-replay", CrashedServerTakesThePast),
        new("stopping-leader-waits-until-a-slow-digest-is-checked", SuccessorNeverWaitsAtSlowDigest),
    ];

    private static void AllAtOnceKeepsThePast(Script script)
    {
        var stage = LoadedStage(script);
        var random = new SimulationRandom(script.Seed);

        Release(stage);
        foreach (var server in stage.Servers)
        {
            server.BeginStop(restartAfter: 5 * Duration.Second);
            stage.RunFor(random.Pick([0, 2, 20]) * Duration.Millisecond);
        }

        stage.RunFor(Bound);
        RequireAllServe(stage);
    }

    private static void CrashHaltsAll(Script script, bool accepts)
    {
        var stage = LoadedStage(script, checksAnswers: !accepts);
        StopClients(stage);
        stage.RunFor(2 * Interval);

        Release(stage);
        KillAll(stage);
        stage.Await(() => stage.Servers.All(IsDiverged), Bound, "all servers halt");
        stage.StartClients(0, 1, 2);
        stage.RunFor(Bound);
        if (accepts)
        {
            var leader = stage.AwaitLeader();
            stage.World.Developer.Propose(leader, new SkipEntry(leader.Core!.FailedAt));
        }
        else
        {
            stage.World.LatestRule = 0;
            KillAll(stage);
        }

        stage.RunFor(Bound);
        RequireAllServe(stage);
    }

    private static void RollingKeepsThePast(Script script)
    {
        var stage = LoadedStage(script);
        var random = new SimulationRandom(script.Seed);
        var waiting = stage.Servers.ToList();

        Release(stage);
        while (waiting.Count > 0)
        {
            var server = random.Pick(waiting);
            waiting.Remove(server);
            server.BeginStop(restartAfter: 200 * Duration.Millisecond);
            stage.Await(() => server is { Rule: 1, Core.Leader: not null }, Bound, $"{server.Id} is back");
            stage.RunFor(random.Pick([50, 1000, 40_000]) * Duration.Millisecond);
        }

        stage.RunFor(2 * Interval);
        RequireAllServe(stage);
    }

    private static void OtherSettingStaysHalted(Script script)
    {
        var stage = LoadedStage(script);
        var leader = stage.AwaitLeader();
        var odd = stage.Others(leader).First();
        odd.Setting = 7;
        odd.Stop("it gets another setting", restartAfter: 0);
        stage.Await(() => IsDiverged(odd), 2 * Interval, "it halts");

        leader.Stop("it dies", restartAfter: -1);
        stage.RunFor(2 * Interval);
        odd.BeginStop(restartAfter: 0);
        stage.RunFor(2 * Interval);
        stage.Check(IsDiverged(odd) && stage.AwaitLeader() != odd, "neither an election nor a restart forgives it");

        odd.Setting = null;
        leader.RestartAfter(0);
        odd.BeginStop(restartAfter: 0);
        stage.RunFor(Bound);
        RequireAllServe(stage);
    }

    /// <summary>No regular digest is due, and the leader has no majority left when it stops. The builds are the same.</summary>
    private static void OtherSettingKeepsNoLastSnapshot(Script script)
    {
        var stage = LoadedStage(script);
        var leader = stage.AwaitLeader();
        var odd = stage.Others(leader).First();
        var behind = stage.Others(leader).Last();
        odd.Setting = 7;
        odd.Stop("it gets another setting", restartAfter: 0);
        stage.RunFor(Duration.Second);
        behind.Stop("it is killed", restartAfter: Bound);
        stage.RunFor(Duration.Second);

        odd.Setting = null;
        odd.BeginStop(restartAfter: Bound);
        stage.Await(() => !odd.IsUp, Bound, "the follower has stopped");
        leader.BeginStop(restartAfter: 2 * Bound);

        stage.RunFor(3 * Bound);
        RequireAllServe(stage);
    }

    private static void CrashedServerTakesThePast(Script script)
    {
        var stage = LoadedStage(script);
        StopClients(stage);
        stage.RunFor(2 * Interval);

        Release(stage);
        var crashed = stage.Servers[(int)(script.Seed % 3)];
        crashed.Stop("it is killed", restartAfter: 5 * Duration.Second);
        foreach (var server in stage.Others(crashed))
        {
            server.BeginStop(restartAfter: 5 * Duration.Second);
        }

        stage.RunFor(2 * Bound);
        RequireAllServe(stage);
        stage.Check(stage.World.Statistics.StatesReplaced == 1, "it has taken the leader's state");
    }

    /// <summary>The leader has its digest just within the three seconds that it waits for one. Its followers need longer.</summary>
    private static void SuccessorNeverWaitsAtSlowDigest(Script script)
    {
        var stage = LoadedStage(script);
        var leader = stage.AwaitLeader();
        foreach (var server in stage.Servers)
        {
            server.DigestTime = (server == leader ? 2800 : 3800) * Duration.Millisecond;
        }

        leader.BeginStop(restartAfter: 0);
        stage.Await(() => stage.Others(leader).Any(server => server.IsLeader), Bound, "there is a successor");

        var successor = stage.AwaitLeader().Core!;
        var inherited = successor.LastLogIndex;
        stage.Await(() => successor.LastApplied >= inherited, stage.ElectionTimeout, "the successor has applied its log");
        stage.RunFor(Bound);
        RequireAllServe(stage);
    }

    /// <summary>Starts a cluster under load. From then on, each answer must come from a state that continues all earlier ones.</summary>
    private static Stage LoadedStage(Script script, bool checksAnswers = true)
    {
        var stage = script.Stage(3, new ProtocolOptions { SnapshotEntries = 100_000, SnapshotCatchUpEntries = 5000 });
        stage.World.UseDigests(TimeSpan.FromTicks(Interval));
        var told = (Index: LogIndex.Zero, Drift: Drift.None);
        stage.World.OnAnswered = server =>
        {
            var (index, drift) = (server.StateMachine.State.LastApplied, server.StateMachine.Drift);
            var common = LogIndex.Min(index, told.Index);
            stage.Check(!checksAnswers || drift.At(common) == told.Drift.At(common), $"{server.Id} keeps to the answers up to {common}");
            told = index > told.Index ? (index, drift) : told;
        };
        stage.StartWithLeader();
        stage.StartClients(0, 1, 2);
        foreach (var client in stage.World.Clients)
        {
            client.MeanThinkTime = 20 * Duration.Millisecond;
        }

        stage.RunFor(2 * Duration.Second);
        return stage;
    }

    private static void Release(Stage stage)
    {
        stage.World.LatestRule = 1;
        stage.World.LatestBuild = stage.World.LatestBuild.Next;
    }

    private static void StopClients(Stage stage)
    {
        foreach (var client in stage.World.Clients)
        {
            client.IsStopped = true;
        }
    }

    private static void KillAll(Stage stage)
    {
        foreach (var server in stage.Servers)
        {
            server.Stop("it is killed", restartAfter: Duration.Millisecond);
        }
    }

    private static bool IsDiverged(SimulatedServer server) => server.Core?.Halt?.Failure.Divergence is not null;

    private static void RequireAllServe(Stage stage)
    {
        StopClients(stage);
        stage.RunFor(Duration.Second);
        var leader = stage.AwaitLeader();
        stage.Write(leader, "last", "1");
        stage.RunFor(Duration.Second);
        foreach (var server in stage.Servers)
        {
            var isRight = server.Core is { Halt: null } && server.StateMachine.Drift == leader.StateMachine.Drift;
            stage.Check(isRight, $"{server.Id} has the leader's state");
        }

        stage.End();
    }
}
