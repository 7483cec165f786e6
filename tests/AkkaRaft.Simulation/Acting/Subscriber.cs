using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>The answer to a subscriber. <c>Events</c> is null if its position is not kept.</summary>
internal sealed record EventPage(IReadOnlyList<StoredEvent>? Events, long DiscardedUpTo, long Last);

/// <summary>Reads events from any member with linearizable reads. If its position is not kept, it continues with the oldest.</summary>
internal sealed class Subscriber(World world, SimulationRandom random)
{
    private ClusterHistory? _history;
    private Attempt? _pending;

    /// <summary>The last event that it has.</summary>
    public long Position { get; private set; }

    public void TakeTurn()
    {
        if (_history != world.Histories.Latest)
        {
            _history = world.Histories.Latest;
            Position = 0;
        }

        var attempt = world.NewAttempt(number => new Attempt(number, Administrator.Number, new ReadRegister("events"))
        {
            Consistency = random.Pick([ReadConsistency.Linearizable, ReadConsistency.LinearizableLocal]),
            EventsAfter = Position,
            AskedAt = world.Now,
        });
        _pending = attempt;
        attempt.OnAnswer = answer =>
        {
            if (attempt == _pending && answer.Page is { } page)
            {
                Receive(attempt.History!, page);
            }
        };
        world.Network.Request(attempt, random.Below(world.Servers.Count));
    }

    private void Receive(ClusterHistory history, EventPage page)
    {
        history.Invariants.Events.OnReceived(Position, page);
        Position = page.Events is null ? page.DiscardedUpTo : Position + page.Events.Count;
    }
}
