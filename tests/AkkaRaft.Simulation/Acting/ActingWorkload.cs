using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Simulation;

/// <summary>How the user's code behaves during a run.</summary>
internal enum CodeChanges
{
    /// <summary>All servers run one deterministic build. Its bugs stay. An operator helps only if a former leader is gone for good.</summary>
    Never,

    /// <summary>New builds fix bugs, and are deployed with graceful shutdowns. There are only mild faults, and no operator helps.</summary>
    RollingUpgrade,

    /// <summary>Servers get new builds when they start. Each build is deterministic.</summary>
    WithBuilds,

    /// <summary>Some commands are not deterministic. New builds come only from an operator who fixes one.</summary>
    AtRandom,

    /// <summary>Both: servers get new builds with new bugs, and some commands are not deterministic.</summary>
    AtRandomWithBuilds,
}

/// <summary>
/// Drives a run with timers, events and failing commands: its clients, subscribers and event handlers, the jumps of wall clocks, and an
/// operator who deploys fixed code to a server that has halted.
/// </summary>
internal sealed class ActingWorkload(World world, SimulationRandom random, CodeChanges code)
{
    private const long Bound = 30 * Duration.Second;
    private const int TimerNames = 6;

    private readonly ActingClient[] _clients =
    [
        new(world, random, usesSession: true),
        new(world, random, usesSession: false),
        .. world.Servers.Take(Math.Min(3, world.InitialServers)).Select(host => new ActingClient(world, random, usesSession: true, host)),
    ];

    private readonly Subscriber _fast = new(world, random);
    private readonly Subscriber _slow = new(world, random);
    private readonly double _bugs = random.Pick([0, 0.03, 0.1, 0.2]);
    private readonly double _handlerFailures = random.Pick([0, 0.2, 0.9]);
    private readonly long _operatorDelay = random.Pick([300, 2000]) * Duration.Millisecond;
    private readonly Dictionary<SimulatedServer, SimulatedHandler> _handlers = [];
    private readonly List<Act> _buggy = [];
    private readonly Rollout _rollout = new(world, random);

    public CodeChanges Changes => code;

    /// <summary>Whether the servers run with <c>on-exception = halt</c>.</summary>
    public bool Halts { get; set; }

    /// <summary>Whether there is no event handler, no clock and no crash after a success. A search needs that.</summary>
    public bool IsQuiet { get; set; }

    /// <summary>Whether a command that throws leaves the state changed.</summary>
    public bool HasMutableState { get; set; } = random.Chance(0.5);

    /// <summary>Whether the faults have ended. No new command is sent.</summary>
    public bool IsOver { get; private set; }

    public long MaxBacklogBytes { get; } = random.Pick([3000, 30_000]);

    private Bug[] Kinds => code switch
    {
        CodeChanges.Never or CodeChanges.RollingUpgrade => [Bug.Everywhere],
        CodeChanges.WithBuilds => [Bug.Everywhere, Bug.InSomeBuilds, Bug.InLaterBuilds],
        CodeChanges.AtRandom => [Bug.Everywhere, Bug.InSomeRuns, Bug.InSomeRuns, Bug.AtTimes],
        _ => [Bug.Everywhere, Bug.InSomeBuilds, Bug.InLaterBuilds, Bug.InSomeRuns],
    };

    public void Begin()
    {
        foreach (var server in world.Servers)
        {
            SetClock(server);
        }

        TakeTurn();
    }

    /// <summary>A rolling deployment runs to its end. Where an operator helps, all servers now get a build without bugs.</summary>
    public void End()
    {
        IsOver = true;
        if (code == CodeChanges.Never)
        {
            return;
        }

        if (code == CodeChanges.RollingUpgrade)
        {
            Await(() => _rollout.IsDone, "the deployment has not ended");
            var committed = world.Ledger.LastIndex;
            Await(() => world.Servers.All(server => server.StateMachine.LastIndex >= committed), $"entry {committed} is not applied");
            return;
        }

        Release(_buggy);
        foreach (var server in world.Servers)
        {
            server.Stop("it gets the final build", restartAfter: Duration.Millisecond);
        }
    }

    public void TakeTurn()
    {
        random.Pick(_clients).TakeTurn(DrawBatch);
        if (random.Chance(0.15))
        {
            _fast.TakeTurn();
        }

        if (random.Chance(0.01))
        {
            _slow.TakeTurn();
        }

        if (random.Chance(0.5))
        {
            RunHandlers();
        }

        _rollout.Continue();
        if (!IsOver)
        {
            Disturb(random.Pick(world.Servers));
        }

        world.Schedule(world.Now + random.Exponential(25 * Duration.Millisecond), new SimulatedEvent(EventKind.ActingTurn, 0));
    }

    /// <summary>Releases a build that can apply an entry at which a server has failed.</summary>
    private void Fix(LogEntry entry, SimulatedServer server)
    {
        world.Statistics.Deployments++;
        var act = world.AttemptOf(entry.Payload)?.Act;
        var timers = server.StateMachine.State.Context.Timers.Capture();
        Release(act is not null ? [act] : timers.Select(timer => world.AttemptOf(timer.Command)!.Act!.Then!));
    }

    /// <summary>The worst moment for a leader to die is when only it knows of a success at which others may throw.</summary>
    public void OnSucceeded(SimulatedServer server, Act act)
    {
        var mayDie = code > CodeChanges.RollingUpgrade && act.Bug != Bug.None && !IsOver && !IsQuiet;
        if (mayDie && random.Chance(act.Bug == Bug.InSomeRuns ? 0.8 : 0.2))
        {
            // A leader that lives a little longer records the success with its next entry.
            var mayDieLater = code == CodeChanges.AtRandomWithBuilds;
            server.EffectsUntilCrash = mayDieLater ? random.Pick([0, 15, 30, 60]) : 0;
            server.DownTimeAfterCrash = random.Pick([1, 300, 1500, 3000]) * Duration.Millisecond;
        }
    }

    public bool HandlerFails(SimulationRandom source) => !IsOver && source.Chance(_handlerFailures);

    /// <summary>After healing, each timer fires unless it backs off for long, and the handler and a subscriber get each event.</summary>
    public void RequireProgress()
    {
        var state = world.Leader!.StateMachine.State.Context;
        var timers = state.Timers.Capture()
            .Where(timer => timer.Backoff.Ticks < Bound / 2)
            .Select(timer => (timer.Name, timer.Due))
            .ToHashSet();
        var last = state.Events.Last;
        Await(() => !Leading().Timers.Capture().Any(timer => timers.Contains((timer.Name, timer.Due))), "a timer has not fired");
        Await(() => Leading().Events.PositionOf(SimulatedHandler.Name) >= last, $"the handler has not reached event {last}");
        Await(() => _fast.Position >= last, $"the subscriber has not reached event {last}");

        CommandContext Leading() => world.Leader is { IsReadable: true } leader ? leader.StateMachine.State.Context : state;
    }

    private void Await(Func<bool> condition, string otherwise)
    {
        if (!world.RunUntil(condition, world.Now + Bound))
        {
            throw new InvariantBrokenException("Liveness", $"the cluster is healed, and {otherwise}");
        }
    }

    private void RunHandlers()
    {
        foreach (var leader in world.Servers.Where(server => server.IsLeader))
        {
            if (_handlers.GetValueOrDefault(leader) is not { IsLeading: true })
            {
                _handlers[leader] = new SimulatedHandler(world, leader, random);
            }

            _handlers[leader].TakeTurn();
        }
    }

    private void Disturb(SimulatedServer server)
    {
        if (random.Chance(0.01))
        {
            SetClock(server);
        }

        if (code is CodeChanges.WithBuilds or CodeChanges.AtRandomWithBuilds && random.Chance(0.005))
        {
            Release([]);
        }

        if (code == CodeChanges.RollingUpgrade && _rollout.IsDone && random.Chance(0.03))
        {
            Release(_buggy.Where(_ => random.Chance(0.3)));
            _rollout.Begin();
        }

        if (server is { IsLeader: true, Process: ProcessState.Running } && random.Chance(0.03))
        {
            RepeatLastDecision(server);
        }

        var hasThrown = code > CodeChanges.RollingUpgrade && server.Core?.Halt?.Failure.Divergence is null;
        if (hasThrown && server.Core is { Halt: { } halt } && world.Now - server.HaltedAt > _operatorDelay)
        {
            Fix(server.History.Ledger.EntryAt(halt.Failure.Index.Value), server);
            server.Stop("it gets fixed code", restartAfter: Duration.Millisecond);
        }
    }

    /// <summary>Logs the last decision again, because applying a decision twice must do nothing.</summary>
    private static void RepeatLastDecision(SimulatedServer leader)
    {
        if (leader.Log.Entries.LastOrDefault(entry => entry.Payload is SkipEntry) is { } decision)
        {
            leader.ProposeUnchecked(decision.Payload);
        }
    }

    private void Release(IEnumerable<Act> fixes)
    {
        world.LatestBuild = world.LatestBuild.Next;
        foreach (var act in fixes)
        {
            act.FixedInBuild = Math.Min(act.FixedInBuild, world.LatestBuild.Number);
        }
    }

    private void SetClock(SimulatedServer server)
    {
        var range = random.Pick([50 * Duration.Millisecond, 2 * Duration.Second, 2 * Duration.Second, 3600 * Duration.Second]);
        server.WallClockError = random.Between(-range, range);
        world.Statistics.ClockJumps++;
    }

    private IEnumerable<Act> DrawBatch() => [.. Enumerable.Range(0, IsOver ? 0 : random.Pick([0, 1, 1, 1, 4])).Select(_ => Draw())];

    private Act Draw()
    {
        var then = Draw(random.Pick([TimerUse.None, TimerUse.None, TimerUse.Cancel]), then: null);
        var timer = random.Pick([TimerUse.None, TimerUse.None, TimerUse.Single, TimerUse.Single, TimerUse.Periodic, TimerUse.Cancel]);
        return Draw(timer, then);
    }

    private Act Draw(TimerUse timer, Act? then)
    {
        var bug = random.Chance(_bugs) ? random.Pick(Kinds) : Bug.None;
        var act = new Act
        {
            Timer = timer,
            TimerName = $"timer{random.Below(TimerNames)}",
            Delay = TimeSpan.FromMilliseconds(timer == TimerUse.Periodic ? random.Pick([400, 1000]) : random.Pick([0, 100, 400, 3000])),
            Then = then,
            Events = random.Below(3),
            Bug = bug,
            Salt = random.NextULong(),
            SentInBuild = world.LatestBuild.Number,

            // Such a command throws only on the servers that do not have the latest build yet.
            FixedInBuild = code != CodeChanges.Never && random.Chance(0.3) ? world.LatestBuild.Number : long.MaxValue,
        };
        if (bug != Bug.None)
        {
            _buggy.Add(act);
        }

        return act;
    }
}
