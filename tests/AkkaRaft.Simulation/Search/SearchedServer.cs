using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>A simulated server whose events wait until the search chooses them. Its clock advances only when a timer fires.</summary>
internal sealed class SearchedServer(World world, SimulatedServer server)
{
    private readonly List<PendingEvent> _pending = [];

    public SimulatedServer Server => server;

    public bool IsRunning => server is { Process: ProcessState.Running, IsAsking: false };

    public bool Has(EventKind kind) => _pending.Exists(each => each.Event.Kind == kind);

    public bool Has(RaftTimer timer) => _pending.Exists(each => each.Timer == timer);

    public void Add(SimulatedEvent next, long delay)
    {
        // Other delays are random, and would make equal states differ. So would the order of different kinds.
        var added = new PendingEvent(next, next.Kind == EventKind.Timer ? delay : 0);
        _pending.RemoveAll(each => each.Timer is not null && each.Event == next);
        _pending.Insert(_pending.FindLastIndex(each => (each.Event.Kind, each.Timer).CompareTo((next.Kind, added.Timer)) <= 0) + 1, added);
    }

    /// <summary>Drops what can have no effect any longer.</summary>
    public void Normalize()
    {
        _pending.RemoveAll(each => each.Event.Life != server.Life || (each.Timer is not null && !server.IsTimerSet(each.Event.Number)));
        if (!server.IsUp)
        {
            _pending.Clear();
            server.ClearMemory();
        }
    }

    public void Run(EventKind kind) => server.Receive(Take(each => each.Event.Kind == kind).Event);

    public void Fire(RaftTimer timer)
    {
        var (elapsed, delay) = Take(each => each.Timer == timer);
        server.Clock.Advance(timer switch
        {
            RaftTimer.Election => Math.Max(0, (server.Core!.ElectionDeadline - server.LocalTime).Ticks),

            // The core does not look at its clock for these.
            RaftTimer.Heartbeat or RaftTimer.CommitNotice => 0,
            _ => delay,
        });
        server.Receive(elapsed);
    }

    public void Request(Attempt attempt)
    {
        attempt.History = server.History;
        server.Receive(new SimulatedEvent(EventKind.Request, server.Index, Payload: attempt));
    }

    /// <summary>Gives the waiting events back to the world, whose time then runs as in any simulation.</summary>
    public void Release()
    {
        foreach (var (next, delay) in _pending)
        {
            world.Schedule(world.Now + delay, next);
        }
    }

    private PendingEvent Take(Predicate<PendingEvent> match)
    {
        var first = _pending.Find(match);
        _pending.Remove(first);
        return first;
    }

    private readonly record struct PendingEvent(SimulatedEvent Event, long Delay)
    {
        public RaftTimer? Timer => Event.Kind == EventKind.Timer ? SimulatedServer.TimerOf(Event.Number) : null;
    }
}
