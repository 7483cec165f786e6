using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>The result of a run.</summary>
/// <param name="Settings">Which run it was.</param>
/// <param name="Broken">The invariant that did not hold, or null.</param>
/// <param name="EndedAt">The virtual time at its end.</param>
/// <param name="Servers">How many servers there were.</param>
/// <param name="Begun">The faults that began, by number.</param>
/// <param name="Statistics">Counts.</param>
internal sealed record RunReport(
    RunSettings Settings, InvariantBrokenException? Broken, long EndedAt, int Servers, IReadOnlyList<Fault> Begun, Statistics Statistics);

/// <summary>
/// One run of a seed. A cluster runs under load and faults, and its invariants must hold at every step. Then a random majority is healed,
/// and must serve its clients within a time limit and keep one leader.
/// </summary>
internal sealed class Run
{
    private readonly RunSettings _settings;
    private readonly SimulationRandom _random;
    private readonly World _world;
    private readonly FaultInjector _faults;
    private readonly IReadOnlyList<Fault> _plan;

    private Run(RunSettings settings, Trace? trace)
    {
        _settings = settings;
        _random = new SimulationRandom(settings.Seed);
        var planned = FaultPlan.Draw(_random.Fork(), settings.SafetyTime, FavoredBy(settings));
        var drawnServers = _random.Pick([3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 7]);
        var acts = ActsOf(settings);
        var mayGrow = settings is { Servers: null, Mutation: CoreMutation.None } && acts != CodeChanges.RollingUpgrade;
        var grows = IsOfGrowth(settings.Mutation) || (mayGrow && _random.Chance(0.25));
        var servers = settings.Servers ?? (grows ? _random.Pick([1, 1, 2, 3]) : drawnServers);
        if (grows)
        {
            planned = FaultPlan.WithGrowth(planned, _random.Fork(), settings.SafetyTime);
        }

        var options = DrawOptions(_random.Fork(), settings.Mutation);
        if (acts is not null)
        {
            planned = FaultPlan.WithRestarts(planned, _random.Fork(), settings.SafetyTime);
        }

        if (options(0).LeaseReads || IsOfSnapshots(settings.Mutation) || settings.Mutation == CoreMutation.UnhealthyFollowerTakesOver)
        {
            planned = FaultPlan.WithTransfers(planned, _random.Fork(), settings.SafetyTime);
        }

        if (settings.Mutation == CoreMutation.None ? settings.Seed % 4 == 2 : IsOfDigests(settings.Mutation))
        {
            planned = FaultPlan.WithOtherRules(planned, _random.Fork(), settings.SafetyTime);
        }

        if (acts == CodeChanges.RollingUpgrade)
        {
            planned = FaultPlan.DrawMild(_random.Fork(), settings.SafetyTime);
        }

        _plan = [.. planned.Where(fault => settings.OnlyFaults?.Contains(fault.Number) != false)];
        var spares = _plan.Any(fault => fault.Kind is FaultKind.ChangeMembers or FaultKind.Grow) ? 1 + _random.Below(2) : 0;
        _world = new World(new WorldSettings
        {
            Seed = _random.NextULong(),
            Servers = servers,
            Spares = grows ? servers + 1 : spares,
            Clients = 3 + _random.Below(4),
            OptionsOf = options,
            Mutation = settings.Mutation,
            Acts = acts,
            Trace = trace,
        });
        if (settings.Mutation == CoreMutation.None ? settings.Seed % 5 != 0 : IsOfDigests(settings.Mutation))
        {
            _world.UseDigests(TimeSpan.FromMilliseconds(_random.Pick([200, 1000, 5000])));
        }

        var first = _world.Servers[0].Options;
        _world.MaxClockDrift = first.LeaseReads ? first.MaxClockDrift : null;
        _faults = new FaultInjector(_world, _plan);
        SetPace(_random.Fork());
    }

    /// <summary>Runs a seed to its end, or to where an invariant breaks.</summary>
    public static RunReport Of(RunSettings settings, Trace? trace = null)
    {
        Run run;
        try
        {
            run = new Run(settings, trace);
        }
        catch (Exception unexpected)
        {
            return new RunReport(settings, Unexpected(unexpected), EndedAt: 0, Servers: 0, [], new Statistics());
        }

        InvariantBrokenException? broken = null;
        try
        {
            run.SafetyPhase();
            new Healing(run._world, run._faults, run._random).Check();
            run._world.CheckAtEnd();
        }
        catch (InvariantBrokenException exception)
        {
            broken = exception;
            trace?.Note($"BROKEN {exception.Message}");
        }
        catch (Exception unexpected)
        {
            broken = Unexpected(unexpected);
        }

        var world = run._world;
        return new RunReport(
            settings, broken, world.Now, world.InitialServers, [.. run._plan.Where(fault => fault.At <= world.Now)], world.Statistics);
    }

    /// <summary>Wraps an unexpected exception in the simulator itself. That is a finding like any other, and needs its seed.</summary>
    public static InvariantBrokenException Unexpected(Exception cause) => new("Unexpected", cause.ToString());

    /// <summary>
    /// Draws the settings that all servers share, including small limits. In some clusters, the servers differ in pre-vote.
    /// </summary>
    private static Func<int, ProtocolOptions> DrawOptions(SimulationRandom random, CoreMutation mutation)
    {
        var checkQuorum = random.Chance(0.9) || IsOfLeases(mutation);
        var common = new ProtocolOptions
        {
            PreVote = random.Chance(0.85) && mutation != CoreMutation.ForgetVoteAtRestart,
            CheckQuorum = checkQuorum,
            LeaseReads = (checkQuorum && random.Chance(0.3)) || IsOfLeases(mutation),
            ForwardToLeader = random.Chance(0.8),
            MaxBatchEntries = random.Pick([1, 3, 64, 1024]),
            MaxBatchBytes = random.Pick([100, 1000, 64 * 1024]),
            MaxInFlight = random.Pick([1, 2, 16]),
            MaxUncommittedEntries = random.Pick([3, 100, 16 * 1024]),
            MaxUncommittedBytes = random.Pick([500, 16 * 1024 * 1024]),
            MaxPendingReads = random.Pick([1, 64 * 1024]),
            MaxHeldMessages = random.Pick([4, 1024]),
            SnapshotEntries = IsOfSnapshots(mutation) ? 20 : random.Pick([0, 3, 20, 20, 100, 500]),
            SnapshotBytes = random.Pick([0, 0, 2000]),
            SnapshotChunkBytes = IsOfSnapshots(mutation) ? 64 : random.Pick([64, 300, 64 * 1024]),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(random.Pick([300, 300, 600])),
            MinSnapshotChunksInFlight = random.Pick([1, 2, 4]),
            MaxWriteStall = TimeSpan.FromMilliseconds(random.Pick([600, 2000])),
            MaxApplyDelay = TimeSpan.FromMilliseconds(random.Pick([400, 400, 3000])),
            MaxUnappliedEntries = random.Pick([50, 64 * 1024]),
            ListenBeforeForming = TimeSpan.FromMilliseconds(600),
        };
        var mixed = random.Chance(0.1);
        var differing = random.NextULong();
        var hasPriorities = random.Chance(0.15);
        var haveDifferentSnapshots = random.Chance(0.25) || IsOfSnapshots(mutation);
        return index => common with
        {
            CommitNoticeDelay = IsSet(60) ? TimeSpan.FromMilliseconds(10) : TimeSpan.Zero,
            SnapshotCatchUpEntries = IsSet(61) ? int.MaxValue : IsSet(62) ? 10 : 0,
            SnapshotGrowth = IsSet(59) && mutation == CoreMutation.None ? 0.25 : 0,
            MaxTransferLogBytes = IsSet(58) && mutation == CoreMutation.None ? (IsSet(57) ? 2000 : 50_000) : common.MaxTransferLogBytes,
            MaxPartBytes = IsSet(56) && IsSet(55) && mutation == CoreMutation.None ? 24 : common.MaxPartBytes,
            PreVote = common.PreVote ^ (mixed && IsSet(index)),
            SnapshotEntries = haveDifferentSnapshots && IsSet(index + 40) ? 0 : common.SnapshotEntries,
            Priority = hasPriorities ? (int)(differing >> (2 * index) & 3) : 0,
        };

        bool IsSet(int bit) => (differing >> bit & 1) != 0;
    }

    /// <summary>A rollback does harm only if a server has missed the lost entries.</summary>
    private static IReadOnlyList<FaultKind> FavoredBy(RunSettings settings) => settings.Mutation switch
    {
        CoreMutation.VoteAtColdStart => [FaultKind.OlderDiskAtColdStart, FaultKind.Isolate],
        CoreMutation.VoteAfterCut => [FaultKind.DamagedLastWrite, FaultKind.Isolate],
        _ => settings.Favored,
    };

    /// <summary>These mutations cannot be found without leases, so their runs enable them.</summary>
    private static bool IsOfLeases(CoreMutation mutation) =>
        mutation is CoreMutation.LeaseWithoutBound or CoreMutation.LeaseOutlivesTransfer or CoreMutation.DoubtLeaderDespiteLease;

    /// <summary>These are found when the leader changes while a snapshot is in flight.</summary>
    private static bool IsOfSnapshots(CoreMutation mutation) =>
        mutation is CoreMutation.InstallOverNewerCommit or CoreMutation.AnswerFormerLeadersRound;

    private static bool IsOfGrowth(CoreMutation mutation) =>
        mutation is CoreMutation.FormWithoutListening or CoreMutation.SecondClusterContinues or CoreMutation.ClientFollowsNewestHistory;

    private static bool IsOfDigests(CoreMutation mutation) => mutation is >= CoreMutation.IgnoreDigests and <= CoreMutation.CheckNoReplay;

    private static bool IsOfDecisions(CoreMutation mutation) =>
        mutation is CoreMutation.ApplyBeforeSkip or CoreMutation.SnapshotWithoutVersion or CoreMutation.ActivateWithoutAll;

    /// <summary>A third of the seeds have acts. The kinds of code change are spread over those seeds.</summary>
    private static CodeChanges? ActsOf(RunSettings settings) => settings.Mutation switch
    {
        CoreMutation.IgnoreKnownSuccess or CoreMutation.IgnoreFormerLeaders or CoreMutation.ForgetMarkAtRestart => CodeChanges.WithBuilds,
        CoreMutation.ApplyBeforeTheLeader => CodeChanges.RollingUpgrade,
        >= CoreMutation.TimeGoesBack => CodeChanges.Never,
        CoreMutation.None when settings.Seed % 3 == 1 => CodeOf(settings.Seed),
        _ => settings.Acts ? CodeOf(settings.Seed) : null,
    };

    private static CodeChanges CodeOf(ulong seed) => (seed % 8) switch
    {
        1 or 5 => CodeChanges.RollingUpgrade,
        2 or 6 => CodeChanges.WithBuilds,
        3 => CodeChanges.AtRandomWithBuilds,
        7 => CodeChanges.AtRandom,
        _ => CodeChanges.Never,
    };

    private void SetPace(SimulationRandom random)
    {
        // A lease bug shows in a read while another server already leads. That takes many reads, and clients that wait for neither leader.
        var isEager = _world.Servers[0].Options.LeaseReads;
        var think = isEager
            ? random.Between(5 * Duration.Millisecond, 50 * Duration.Millisecond)
            : random.Between(20 * Duration.Millisecond, 300 * Duration.Millisecond);
        var timeout = isEager && random.Chance(0.7) ? 80 * Duration.Millisecond : 600 * Duration.Millisecond;
        var reads = 0.15 + (0.5 * random.Fraction());
        var padding = random.Chance(0.3) ? 400 : 0;
        var otherReads = random.Pick([0, 0.3]);
        var sessions = random.Pick([0, 0.5, 1]);
        foreach (var client in _world.Clients)
        {
            client.Finder = new HistoryFinder(_world, $"client{client.Number}", random.Fork());
            client.MeanThinkTime = think;
            client.Timeout = timeout;
            client.IsStubborn = isEager && random.Chance(0.6);
            client.Reads = reads;
            client.MaxPadding = padding;
            client.OtherReads = otherReads;
            client.UsesSession = random.Chance(sessions);
            client.SessionTimeout = TimeSpan.FromSeconds(random.Pick([1, 3, 20]));
        }

        var batchTime = random.Pick([0, 0, 5 * Duration.Millisecond, 40 * Duration.Millisecond]);
        var hasSlowStores = random.Chance(0.3) || IsOfSnapshots(_settings.Mutation);

        // This fault shows only if another leader's entries overtake a snapshot while its last chunk is being stored.
        var slowStores = _settings.Mutation == CoreMutation.InstallOverNewerCommit ? 0.5 : 0.05;
        var hasLateTimers = random.Chance(0.2);
        foreach (var server in _world.Servers)
        {
            server.BatchTime = batchTime;
            server.HasLateTimers = hasLateTimers;
            server.SlowStores = hasSlowStores ? slowStores : 0;
            server.Disk.MeanLatency = random.Between(200 * Duration.Microsecond, 6 * Duration.Millisecond);
            server.MeanSnapshotTime = random.Between(Duration.Millisecond, 60 * Duration.Millisecond);
            server.MeanApplyTime = random.Between(50 * Duration.Microsecond, 3 * Duration.Millisecond);
            server.MeanDigestTime = _settings.Seed % 7 == 0 ? server.MeanSnapshotTime : server.MeanApplyTime;
        }
    }

    private void SafetyPhase()
    {
        _world.Trace?.Note(
            $"{_world.InitialServers} servers, {_world.Servers.Count - _world.InitialServers} spare, "
            + $"{_world.Clients.Count} clients, {_plan.Count} faults planned; {_world.Servers[0].Options}");
        _world.Start();
        var hasPoison = _settings.Mutation == CoreMutation.None ? _settings.Seed % 3 == 0 : IsOfDecisions(_settings.Mutation);
        if (hasPoison && _world.Acting is null)
        {
            _world.Developer.Begin(proposesUntil: _settings.SafetyTime);
        }

        _world.Acting?.Begin();
        _world.Operator.TakeTurn();
        _world.RunUntil(_settings.SafetyTime);
        _world.Acting?.End();
    }
}
