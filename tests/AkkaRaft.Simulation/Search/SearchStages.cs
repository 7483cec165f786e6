using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>The first states of the searches. If there is a leader, it is n1.</summary>
internal static class SearchStages
{
    /// <summary>
    /// The paper's protocol: each timeout starts an election. Pre-vote and check-quorum only prevent elections, at the cost of many more
    /// states. Followers learn what to apply from heartbeats and later entries.
    /// </summary>
    public static readonly ProtocolOptions Plain = new()
    {
        PreVote = false,
        CheckQuorum = false,
        ElectionTimeoutMin = TimeSpan.FromMilliseconds(100),
        ElectionTimeoutMax = TimeSpan.FromMilliseconds(100),
        HeartbeatInterval = TimeSpan.FromMilliseconds(45),
        CommitNoticeDelay = TimeSpan.FromMilliseconds(45),
    };

    public static readonly ProtocolOptions Guarded = Plain with { PreVote = true, CheckQuorum = true };

    public static Stage Empty(Script script)
    {
        var stage = script.Stage(3, Plain, clients: 0);
        stage.Start();
        return stage;
    }

    public static Stage Leaderless(Script script) => WithLogs(script, Plain, term: 1, [1], [1], [1]);

    /// <summary>Step (b) of figure 8 in the Raft paper, for three servers: two former leaders each have an entry of their own.</summary>
    public static Stage Diverged(Script script) => WithLogs(script, Plain with { MaxBatchEntries = 1 }, term: 3, [1, 2], [1], [1, 3]);

    public static Stage Led(Script script, ProtocolOptions? options = null) => Elect(script.Stage(3, options ?? Plain, clients: 0));

    /// <summary>Here n3 is a learner.</summary>
    public static Stage WithLearner(Script script)
    {
        var stage = Elect(script.Stage(2, Plain, clients: 0, spares: 1));
        stage.ChangeWithRetries(stage.Add(2, asLearner: true));
        return Settle(stage);
    }

    /// <summary>Here n3 lacks two entries. Only a snapshot in two chunks has them on n1, and n2 has its whole log.</summary>
    public static Stage Lagging(Script script)
    {
        var compacts = Plain with { SnapshotEntries = 4, SnapshotCatchUpEntries = 0, SnapshotChunkBytes = 56 };
        var stage = script.Stage(3, optionsOf: index => index == 0 ? compacts : Plain, clients: 0);
        stage.World.LatestBuild = Build.First with { LatestVersion = 2 };
        var leader = Elect(stage).Servers[0];
        stage.Isolate(stage.Servers[2]);
        stage.World.Developer.Propose(leader, new OpenSession(TimeSpan.FromHours(1), new SessionId(1)));
        stage.World.Network.Request(Command(stage, act: null), leader.Index);
        stage.Await(() => leader.Core!.LastIncludedIndex.Value == 4, Duration.Second, "the leader has compacted its log");
        stage.Check(leader.Core!.Snapshot!.SizeBytes is > 56 and <= 112, "the snapshot has two chunks");
        stage.Rejoin(stage.Servers[2]);
        return stage;
    }

    public static Stage OneBuild(Script script, ProtocolOptions? options = null) => Acting(script, CodeChanges.Never, options);

    /// <summary>All have the same build, but only n1 has the setting.</summary>
    public static Stage SettingOnLeader(Script script, ProtocolOptions? options = null, bool halts = false)
    {
        var stage = Acting(script, CodeChanges.AtRandom, options, halts);
        stage.Servers[0].HasSetting = true;
        return stage;
    }

    /// <summary>Here n2 has the new build, and any other server gets it when it starts.</summary>
    public static Stage TwoBuilds(Script script, CodeChanges code)
    {
        var stage = Acting(script, code, options: null);
        stage.World.LatestBuild = Build.First.Next;
        stage.Servers[1].Stop("it gets the new build", restartAfter: 0);
        stage.RunFor(Duration.Millisecond);
        return Settle(stage);
    }

    /// <summary>Returns a command that is not sent yet. Without an act, it writes a register.</summary>
    public static Attempt Command(Stage stage, Act? act)
    {
        var attempt = stage.World.NewAttempt(
            number => new Attempt(number, Administrator.Number, act is null ? new WriteRegister("x", $"{number}") : null) { Act = act });
        attempt.MakeCommand(padding: 0);
        return attempt;
    }

    private static Stage Acting(Script script, CodeChanges code, ProtocolOptions? options, bool halts = false)
    {
        var stage = script.Stage(3, options ?? Plain, clients: 0, acts: code);
        var acting = stage.World.Acting!;
        acting.IsQuiet = true;
        acting.HasMutableState = true;
        acting.Halts = halts;
        return Elect(stage);
    }

    private static Stage WithLogs(Script script, ProtocolOptions options, long term, params long[][] logs)
    {
        var stage = script.Stage(3, options, clients: 0);
        foreach (var (server, log) in logs.Index())
        {
            stage.Journal(server, term, log);
        }

        stage.Start();
        stage.RunFor(10 * Duration.Millisecond);
        return stage;
    }

    private static Stage Elect(Stage stage)
    {
        stage.World.Network.Drops = message => message is PreVote or RequestVote && message.From != World.IdOf(0);
        stage.StartWithLeader();
        stage.World.Network.Drops = null;
        return Settle(stage);
    }

    private static Stage Settle(Stage stage)
    {
        stage.Check(stage.AwaitCommonLeader() == stage.Servers[0], "n1 leads");

        // The replies to the last heartbeat arrive.
        stage.RunFor(10 * Duration.Millisecond);
        return stage;
    }
}
