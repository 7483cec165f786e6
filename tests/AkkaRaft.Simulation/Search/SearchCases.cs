using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Testing.Linearizability;
using static AkkaRaft.Simulation.Choice;
using static AkkaRaft.Simulation.SearchStages;
using HaltReason = AkkaRaft.Core.Engine.HaltReason;

namespace AkkaRaft.Simulation;

/// <summary>The cases of the model checker. docs/internals/testing.md lists their bounds and their numbers of states.</summary>
internal static class SearchCases
{
    private const string N1AndN2 = "n1>n2 n2>n1";
    private const string FromN1 = "n1>n2 n1>n3";

    /// <summary>These run for each change.</summary>
    public static IReadOnlyList<SearchCase> Quick { get; } =
    [
        new("election", script => Elections(script) with { Slow = "n1>n2 n2>n1 n2>n3" }),
        new("replication", script => Replication(script, Crash) with { Duplicates = 1 }),
        new("failover", script => Failover(script)),
        new("check-quorum", script => new(Led(script, Guarded), QuorumCheck.Times(3), Heartbeat, Election.On(2))),
        new("figure-8", script => Figure8(script, Sync.On(1)) with { Slow = "n1>n3 n3>n1" }),
        new("remove-leader", script => RemoveLeader(script, Election.On(2, 3), Crash.On(1))),
        new("replace-voter", script => ReplaceVoter(script, Election.On(2, 3), Crash)),
        new("read-index", script => Reads(script) with { Slow = "n1>n2 n2>n1 n3>n1" }),
        new("lease", Lease),
        new("snapshot", script => Snapshot(script) with { Slow = "n1>n3 n2>n3 n3>n2" }),
        new("forming", script => Forming(script) with { Slow = "n1>n3 n3>n1" }),
        new("lost-disk", script => DiskLoss(script) with { Slow = N1AndN2 }),
        new("throws", script => Throws(script, Election.On(2), Crash.On(3)) with { Slow = N1AndN2 }),
        new("throws-by-setting", script => BySetting(script, Election.On(2), Crash.On(1)) with { Slow = N1AndN2 }),
        new("throws-after-restarts", script =>
            BySetting(script, Crash.Times(3)) with { Slow = FromN1, LosesN1 = true, Repair = RestartIfLeaderUnheard }),
        new("throws-in-old-build", script => Deployment(script, Shutdown.On(1), Apply.On(1)) with { Slow = FromN1 }),
        new("throws-in-new-build", script => BadBuild(script, Election.On(2), Crash.On(1), Restart) with { Slow = N1AndN2, Losses = 1 }),
        new("throws-twice", script => Twice(script) with { Slow = N1AndN2 }),
        new("throws-and-halts", script => Halts(script) with { Slow = N1AndN2 }),
    ];

    public static IReadOnlyList<SearchCase> Nightly { get; } =
    [
        new("election-large", Elections),
        new("replication-large", script => Replication(script, Crash, Heartbeat) with { Losses = 1 }),
        new("failover-large", script => Failover(script, Sync.On(1, 2))),
        new("figure-8-large", script => Figure8(script) with { Slow = "n1>n2 n1>n3 n3>n1 n3>n2" }),
        new("remove-leader-large", script =>
            RemoveLeader(script, Election, Crash.On(1), Restart) with { Slow = "n1>n2 n1>n3 n3>n1", Duplicates = 1 }),
        new("read-index-large", Reads),
        new("snapshot-large", script => Snapshot(script, Crash.On(3), Sync.On(3)) with { Slow = "n1>n3 n2>n3", Losses = 1 }),
        new("forming-large", script => Forming(script) with { Slow = FromN1 }),
        new("throws-large", script => Throws(script, Election.On(2), Election.On(3)) with { Slow = N1AndN2 }),
        new("throws-by-setting-large", script =>
            BySetting(script, Election.On(2), PowerLoss.On(1), Restart, Setting) with { Slow = N1AndN2, Repair = RestartIfLeaderUnheard }),
        new("throws-on-slow-links", script => AnyOrder(SettingOnLeader(script))),
        new("throws-and-retries", script => Retries(script) with { Slow = "n2>n1" }),
        new("throws-in-old-build-large", script =>
            Deployment(script, Shutdown.On(1, 3).Times(2), Restart, Apply.On(1, 3)) with { Slow = "n1>n2" }),
        new("throws-in-new-build-large", script =>
            BadBuild(script, Election.On(2, 3).Times(2), Crash.On(1), Restart) with { Slow = FromN1 }),
    ];

    public static IEnumerable<SearchCase> All => Quick.Concat(Nightly);

    public static SearchCase Named(string name) => All.FirstOrDefault(each => each.Name == name)
        ?? throw new ArgumentException($"There is no case '{name}'; there are:{string.Concat(All.Select(each => $"\n  {each.Name}"))}");

    private static SearchBounds Elections(Script script) =>
        new(Leaderless(script), Election.On(1), Election.On(2), Crash.On(3), Restart, Sync.On(3));

    private static SearchBounds Figure8(Script script, params Choice[] delays) =>
        new(Diverged(script), [Election.On(1), Election.On(3).Times(2), Crash.On(1), .. delays]);

    private static SearchBounds Replication(Script script, params Choice[] faults)
    {
        var stage = Led(script);
        return new(stage, [Write(stage), Write(stage, "other command"), Sync, .. faults]);
    }

    private static SearchBounds Failover(Script script, params Choice[] delays)
    {
        var stage = Led(script, Guarded);
        return new(stage, [Write(stage).On(1), Crash.On(1), Election.On(2), Election.On(3), .. delays]) { LosesN1 = true };
    }

    private static SearchBounds RemoveLeader(Script script, params Choice[] faults)
    {
        var stage = Led(script);
        return new(stage, [Change(stage, "removal", stage.Remove(0)).On(1), .. faults]);
    }

    private static SearchBounds ReplaceVoter(Script script, params Choice[] faults)
    {
        var stage = WithLearner(script);
        var swap = Change(stage, "swap of voter n2 for learner n3", stage.Remove(1), new PromoteMember(World.IdOf(2)));
        return new(stage, [swap, .. faults]);
    }

    /// <summary>A leader serves this kind of read like any other, and a follower asks it for the read index.</summary>
    private static SearchBounds Reads(Script script)
    {
        var stage = Led(script);
        return new(stage, Write(stage), Query(stage, ReadConsistency.LinearizableLocal), Election.On(2));
    }

    /// <summary>There are no timeouts, because a lease needs clocks that advance together.</summary>
    private static SearchBounds Lease(Script script)
    {
        var stage = Led(script, Guarded with { LeaseReads = true });
        return new(stage, Transfer(stage), Query(stage, ReadConsistency.Linearizable).On(1), Heartbeat.On(1));
    }

    private static SearchBounds Snapshot(Script script, params Choice[] faults) =>
        new(Lagging(script), [Heartbeat.Times(2), Election.On(2), StoreChunk, .. faults]);

    private static SearchBounds Forming(Script script) => new(Empty(script), Election.On(1), LostDisk);

    private static SearchBounds DiskLoss(Script script)
    {
        var stage = Led(script);
        return new(stage, Write(stage).On(1), LostDisk.On(2), Heartbeat.On(1), Election.On(3));
    }

    /// <summary>The cluster must get past the command without an operator, and without the leader that has crashed.</summary>
    private static SearchBounds Throws(Script script, params Choice[] faults)
    {
        var stage = OneBuild(script, Plain with { SnapshotEntries = 1 });
        stage.World.Acting!.HasMutableState = false;
        return new(stage, [Risky(stage, Bug.Everywhere).On(1), .. faults, Crash.On(1), Alarm, Apply.On(1, 2)])
        {
            LosesN1 = true,
            Repair = SkipIfLeaderUnheard,
        };
    }

    private static SearchBounds BySetting(Script script, params Choice[] faults)
    {
        var stage = SettingOnLeader(script, Plain with { MaxBatchEntries = 1 });
        Choice[] commands = [Risky(stage, Bug.WithoutSetting), Write(stage).On(1)];
        return new(stage, [.. commands, .. faults, Alarm.On(2), Apply.On(1)]) { Repair = AddSetting };
    }

    private static SearchBounds AnyOrder(Stage stage) =>
        new(stage, Risky(stage, Bug.WithoutSetting).On(1), Election.On(2), Alarm.On(2), Apply.On(1)) { Repair = AddSetting };

    /// <summary>Both builds throw at one command, and only the new one at the other.</summary>
    private static SearchBounds Twice(Script script)
    {
        var stage = TwoBuilds(script, CodeChanges.WithBuilds);
        Choice[] commands = [Risky(stage, Bug.Everywhere).On(1), Risky(stage, Bug.InLaterBuilds, "other risky command").On(1)];
        return new(stage, [.. commands, Election.On(2), Apply.On(1)]) { Repair = server => RollBack(stage, server) };
    }

    /// <summary>A former leader halts at one command and retries it, while its successor decides about the next one.</summary>
    private static SearchBounds Retries(Script script)
    {
        var stage = TwoBuilds(script, CodeChanges.AtRandomWithBuilds);
        stage.Servers[1].HasSetting = true;
        Choice[] commands = [Risky(stage, Bug.WithoutSetting).On(1), Risky(stage, Bug.InLaterBuilds, "other risky command").On(1)];
        return new(stage, [.. commands, Election.On(2), Setting.On(1), Alarm.On(1).Times(2), Apply.On(1)]) { Repair = FixBoth };

        void FixBoth(SimulatedServer server)
        {
            AddSetting(server);
            RollBack(stage, server);
        }
    }

    /// <summary>The new build has the fix. If an old build halts, the deployment goes on with that server.</summary>
    private static SearchBounds Deployment(Script script, params Choice[] faults)
    {
        var stage = TwoBuilds(script, CodeChanges.RollingUpgrade);
        var command = Command(stage, new Act { Bug = Bug.Everywhere, FixedInBuild = stage.World.LatestBuild.Number });
        return new(stage, [Request("risky command", command), Election.On(2), .. faults]) { Repair = Upgrade };

        void Upgrade(SimulatedServer server)
        {
            stage.Check(server.Build == Build.First, "only an old build halts");
            server.BeginStop(restartAfter: 0);
        }
    }

    private static SearchBounds BadBuild(Script script, params Choice[] faults)
    {
        var stage = TwoBuilds(script, CodeChanges.WithBuilds);
        var command = Risky(stage, Bug.InLaterBuilds).On(1);
        return new(stage, [command, .. faults, Alarm.On(2), Apply.On(1), Progress.On(1)]) { Repair = server => RollBack(stage, server) };
    }

    /// <summary>With <c>on-exception = halt</c>, a leader that throws must hand over until n1 has applied the command.</summary>
    private static SearchBounds Halts(Script script)
    {
        var stage = SettingOnLeader(script, halts: true);
        var command = Risky(stage, Bug.WithoutSetting);
        return new(stage, command, Election.On(2), PowerLoss.On(1), Alarm.On(2), Apply.On(1)) { Repair = AddSetting };
    }

    /// <summary>The server must then continue without a restart.</summary>
    private static void AddSetting(SimulatedServer server) => server.HasSetting = true;

    /// <summary>Only a known success is retried. Otherwise the fix needs a start, like new code.</summary>
    private static void RestartIfLeaderUnheard(SimulatedServer server)
    {
        AddSetting(server);
        if (server.Core?.Halt?.Reason == HaltReason.LeaderUnheard)
        {
            server.Stop("it gets the setting", restartAfter: 0);
        }
    }

    /// <summary>Stands for the removal of the former leader, and the operator's skip after it.</summary>
    private static void SkipIfLeaderUnheard(SimulatedServer server)
    {
        if (server is { IsLeader: true, Core.Halt: { Reason: HaltReason.LeaderUnheard } halt })
        {
            server.ProposeUnchecked(new SkipEntry(halt.Failure.Index));
        }
    }

    private static void RollBack(Stage stage, SimulatedServer server)
    {
        stage.World.LatestBuild = Build.First;
        if (server.Build != Build.First)
        {
            server.Stop("it gets the old build", restartAfter: 0);
        }
    }

    private static Choice Risky(Stage stage, Bug bug, string name = "risky command") =>
        Request(name, Command(stage, new Act { Bug = bug, Events = 1, SentInBuild = Build.First.Number }));

    private static Choice Write(Stage stage, string name = "command") => Request(name, Command(stage, act: null));

    private static Choice Query(Stage stage, ReadConsistency consistency) => Read("read", stage.World.NewAttempt(
        number => new Attempt(number, Administrator.Number, new ReadRegister("x")) { Consistency = consistency }));

    private static Choice Change(Stage stage, string name, params MemberChange[] changes) =>
        Administer(stage, name, new Administration { Changes = changes });

    private static Choice Transfer(Stage stage) =>
        Administer(stage, "transfer to n2", new Administration { IsTransfer = true, Target = World.IdOf(1) });

    private static Choice Administer(Stage stage, string name, Administration request) =>
        Request(name, stage.World.NewAttempt(number => new Attempt(number, Administrator.Number, null) { Administration = request }));
}
