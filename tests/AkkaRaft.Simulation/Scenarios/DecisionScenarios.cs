using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>Skipped entries and activated rules.</summary>
internal static class DecisionScenarios
{
    public static IEnumerable<Scenario> All =>
    [
        new("decisions-hold-in-replays", script => DecisionsHoldAfterElectionJoinAndRestore(script, snapshotEntries: 0)),
        new("decisions-hold-in-snapshots", script => DecisionsHoldAfterElectionJoinAndRestore(script, snapshotEntries: 2)),
        new("rolling-upgrade", FormatRisesAfterTheLastUpgrade),
    ];

    private static void FormatRisesAfterTheLastUpgrade(Script script)
    {
        var stage = script.Stage(3, new ProtocolOptions { SnapshotEntries = 20, SnapshotCatchUpEntries = 0 });
        var old = stage.World.LatestBuild;
        var upgraded = old.Next with { LatestFormat = ClusterFormat.Latest };
        stage.StartWithLeader();
        stage.StartClients(0, 1, 2);

        Deploy(0, upgraded);
        Deploy(1, upgraded);
        Deploy(0, old);
        Deploy(2, upgraded);
        stage.Check(AllHave(ClusterFormat.Base), "the format stays while a member has gone back");

        Deploy(0, upgraded);
        stage.Await(() => AllHave(ClusterFormat.Latest), 5 * Duration.Second, "the format rises");
        stage.End();

        bool AllHave(int format) => stage.Servers.All(server => server.Core?.Configuration.Format == format);

        void Deploy(int server, Build build)
        {
            stage.World.LatestBuild = build;
            stage.Servers[server].Stop("it gets another build", restartAfter: 100 * Duration.Millisecond);
            stage.RunFor(3 * Duration.Second);
        }
    }

    private static void DecisionsHoldAfterElectionJoinAndRestore(Script script, int snapshotEntries)
    {
        var options = new ProtocolOptions { SnapshotEntries = snapshotEntries, SnapshotCatchUpEntries = 0, MaxBatchEntries = 1 };
        var stage = script.Stage(3, options, spares: 1);
        var (world, first) = (stage.World, stage.StartWithLeader());
        stage.Write(first, "x", "1");
        world.Developer.Poison(first, Remedy.Skip);
        stage.Await(() => world.Running.All(HasFailed), Duration.Second, "all state machines fail");
        world.LatestBuild = world.LatestBuild.Next with { LatestVersion = 2 };

        // An unhealthy follower declines a transfer, so only an election can move the leadership now.
        first.Stop("it is restarted", restartAfter: 2 * Duration.Second);

        // Its new build tries the entry only once the halted leader has handed over to it.
        stage.Await(() => HasFailed(first), 5 * Duration.Second, "it fails again");
        var next = stage.AwaitLeader();
        world.Developer.Propose(next, new SkipEntry(next.Core!.FailedAt));
        stage.Await(() => !world.Running.Any(HasFailed), Duration.Second, "all state machines continue");
        stage.Write(next, "x", "2");
        FixCode(stage);
        stage.Await(() => world.Running.All(server => server.StateMachine.Rules == 2), 5 * Duration.Second, "the new rules are active");

        stage.ChangeWithRetries(stage.Add(3));
        RequireState(stage);
        stage.Check(world.Statistics.SnapshotsReceived > 0 == snapshotEntries > 0, "the new member gets a snapshot if there is one");

        var backup = Backup.Of(stage.Servers[3]);
        foreach (var server in stage.Servers)
        {
            server.Members = [.. stage.Servers.Select(each => each.Id)];
            server.Wipe(restartAfter: Duration.Millisecond);
        }

        first.Replace(backup.RestoreFor(first.Id, first.Members), "a backup is restored", restartAfter: 0);
        stage.Await(() => world.Histories.All.Count == 2, 5 * Duration.Second, "a new history begins");
        RequireState(stage);
        stage.End();
    }

    private static bool HasFailed(SimulatedServer server) => server.Core?.FailedAt > LogIndex.Zero;

    private static void FixCode(Stage stage)
    {
        stage.World.Developer.FixSkipped();
        stage.RunFor(Duration.Second);
        foreach (var server in stage.World.Running)
        {
            server.Stop("it gets the new build", restartAfter: Duration.Millisecond);
        }

        stage.AwaitCommonLeader();
    }

    private static void RequireState(Stage stage)
    {
        stage.AwaitVoters(0, 1, 2, 3);
        stage.AwaitCommonLeader();
        stage.Check(
            stage.Servers.All(server => !HasFailed(server) && server.StateMachine is { Rules: 2 } state && state.Read("x").Value == "2"),
            "all servers have the new rules and the write after the skip");
    }
}
