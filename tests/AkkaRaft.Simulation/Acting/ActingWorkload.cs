using AkkaRaft.Core;
using AkkaRaft.Core.Events;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// Drives a run with timers, events and failing commands: its clients and subscribers, the jumps of wall clocks, and an operator who
/// deploys fixed code to a server that stays stuck.
/// </summary>
internal sealed class ActingWorkload(World world, SimulationRandom random)
{
    private const long Bound = 30 * Duration.Second;
    private const int TimerNames = 6;

    private readonly ActingClient[] _clients = [.. new[] { true, true, false }.Select(each => new ActingClient(world, random, each))];
    private readonly Subscriber _fast = new(world, random);
    private readonly Subscriber _slow = new(world, random);
    private readonly double _bugs = random.Pick([0, 0.03, 0.1, 0.2]);
    private readonly Bug[] _kinds = random.Pick<Bug[]>(
        [[Bug.Everywhere], [Bug.Everywhere, Bug.AfterRestart], [Bug.Everywhere, Bug.OnSomeServers, Bug.InSomeRuns, Bug.AfterRestart]]);
    private readonly double _handlerFailures = random.Pick([0, 0.2, 0.9]);
    private readonly long _operatorDelay = random.Pick([700, 3000]) * Duration.Millisecond;
    private readonly HashSet<(LogIndex Index, Term Term)> _shown = [];
    private readonly HashSet<(LogIndex Index, Term Term)> _leftOut = [];

    /// <summary>Whether the faults have ended. Nothing throws any longer, and no new command is sent.</summary>
    public bool IsOver { get; private set; }

    public long MaxBacklogBytes { get; } = random.Pick([3000, 30_000]);

    public void Begin()
    {
        foreach (var server in world.Servers)
        {
            SetClock(server);
        }

        TakeTurn();
    }

    public void End()
    {
        IsOver = true;
        foreach (var server in world.Servers.Where(server => server.Held is { Act: not null }))
        {
            Deploy(server);
        }
    }

    public void TakeTurn()
    {
        random.Pick(_clients).TakeTurn(() => IsOver ? null : Draw());
        if (random.Chance(0.15))
        {
            _fast.TakeTurn();
        }

        if (random.Chance(0.01))
        {
            _slow.TakeTurn();
        }

        var server = random.Pick(world.Servers);
        if (!IsOver && random.Chance(0.01))
        {
            SetClock(server);
        }

        if (server.Held is { Act: not null } held && world.Now - held.Since > _operatorDelay)
        {
            Deploy(server);
        }

        world.Schedule(world.Now + random.Exponential(25 * Duration.Millisecond), new SimulatedEvent(EventKind.ActingTurn, 0));
    }

    public bool HandlerFails(SimulationRandom source) => !IsOver && source.Chance(_handlerFailures);

    /// <summary>A server hands out events.</summary>
    public void NoteShown(SimulatedServer server, IReadOnlyList<StoredEvent>? events)
    {
        if (events is [.., var last])
        {
            NoteShown(server, last.Index, "an event");
        }
    }

    /// <summary>The effect of a server's entries up to an index leaves its state machine, so a restore can no longer undo it.</summary>
    public void NoteShown(SimulatedServer server, LogIndex upTo, string where)
    {
        var unshown = server.StateMachine.Acts!.Unshown;
        foreach (var entry in unshown.Where(entry => entry.Index <= upTo))
        {
            _shown.Add((entry.Index, entry.Term));
            if (_leftOut.Contains((entry.Index, entry.Term)))
            {
                throw new KnownLimitException($"{server.Id} shows entry {entry.Index} in {where}, although it is left out");
            }
        }

        unshown.RemoveAll(entry => entry.Index <= upTo);
    }

    public void NoteLeftOut(LogEntry entry)
    {
        _leftOut.Add((entry.Index, entry.Term));
        if (_shown.Contains((entry.Index, entry.Term)))
        {
            throw new KnownLimitException($"entry {entry.Index} is left out, although an event or a snapshot has shown it");
        }
    }

    /// <summary>After healing, each pending timer fires, and the handler and a subscriber get each event.</summary>
    public void RequireProgress()
    {
        var state = world.Leader!.StateMachine.Acts!;
        var timers = state.Timers.Capture().Select(timer => (timer.Name, timer.Due)).ToHashSet();
        var last = state.Events.Last;
        Await(() => !Leading().Timers.Capture().Any(timer => timers.Contains((timer.Name, timer.Due))), "a timer has not fired");
        Await(() => Leading().Events.PositionOf(ActingState.Handler) >= last, $"the handler has not reached event {last}");
        Await(() => _fast.Position >= last, $"the subscriber has not reached event {last}");

        ActingState Leading() => world.Leader?.StateMachine.Acts ?? state;
    }

    private void Await(Func<bool> condition, string otherwise)
    {
        if (!world.RunUntil(condition, world.Now + Bound))
        {
            throw new InvariantBrokenException("Liveness", $"the cluster is healed, and {otherwise}");
        }
    }

    private void Deploy(SimulatedServer server)
    {
        world.Statistics.Deployments++;
        server.Held!.Act!.Bug = Bug.None;
        server.Stop("it gets fixed code", restartAfter: Duration.Millisecond);
    }

    private void SetClock(SimulatedServer server)
    {
        var range = random.Pick([50 * Duration.Millisecond, 2 * Duration.Second, 2 * Duration.Second, 3600 * Duration.Second]);
        server.WallClockError = random.Between(-range, range);
        world.Statistics.ClockJumps++;
    }

    private Act Draw()
    {
        var then = Draw(random.Pick([TimerUse.None, TimerUse.None, TimerUse.Cancel]), then: null);
        var timer = random.Pick([TimerUse.None, TimerUse.None, TimerUse.Single, TimerUse.Single, TimerUse.Periodic, TimerUse.Cancel]);
        return Draw(timer, then);
    }

    private Act Draw(TimerUse timer, Act? then)
    {
        var bug = random.Chance(_bugs) ? random.Pick(_kinds) : Bug.None;
        return new Act
        {
            Timer = timer,
            TimerName = $"timer{random.Below(TimerNames)}",
            Delay = TimeSpan.FromMilliseconds(timer == TimerUse.Periodic ? random.Pick([400, 1000]) : random.Pick([0, 100, 400, 3000])),
            Then = then,
            Events = random.Below(3),
            Bug = bug,
            IsRisky = bug != Bug.None,
            Salt = random.NextULong(),
            SentAt = world.Now,
        };
    }
}
