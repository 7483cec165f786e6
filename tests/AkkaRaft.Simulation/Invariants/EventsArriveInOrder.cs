using System.Runtime.CompilerServices;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Simulation;

/// <summary>
/// A subscriber gets each event once and in order, unless it is told that its position was discarded. A handler may get an event again, but
/// misses none. Both get only events that the log has published.
/// </summary>
internal sealed class EventsArriveInOrder : Invariant
{
    private readonly HashSet<StoredEvent> _delivered = [];
    private readonly List<long> _handled = [];

    public void OnReceived(long position, EventPage page)
    {
        if (page.Events is null)
        {
            World.Statistics.EventsNotKept++;
            Check(position < page.DiscardedUpTo, $"position {position} is not kept by a server with {page}");
            return;
        }

        Check(page.Events.Count > 0 || position == page.Last, $"a subscriber at {position} gets nothing from a server with {page}");
        foreach (var stored in page.Events)
        {
            position++;
            World.Statistics.EventsReceived++;
            Check(stored.Position == position, $"a subscriber gets event {stored.Position} instead of {position}");
            _delivered.Add(stored);
        }
    }

    public void OnHandled(SimulatedServer server, StoredEvent stored)
    {
        World.Trace?.Note($"{server.Id} handles event {stored.Position}");
        _delivered.Add(stored);
        _handled.Add(stored.Position);
    }

    public override void AfterApply(SimulatedServer server, LogEntry entry)
    {
        if (server.StateMachine.State.Context.Events is var events && events.PositionOf(SimulatedHandler.Name) is { } position)
        {
            Require(
                events.DiscardedUpTo <= position, server, $"it has discarded event {events.DiscardedUpTo}; the handler is at {position}");
        }
    }

    public override void AtEnd()
    {
        if (History.Invariants.Acts.Expected is not { } expected)
        {
            return;
        }

        foreach (var stored in _delivered)
        {
            var published = expected.Events.ElementAtOrDefault((int)stored.Position - 1);
            Check(stored with { History = 0 } == published, $"the log has not published {stored}, but {published}");
        }

        var upTo = expected.HandlerBeginsAfter;
        foreach (var position in _handled)
        {
            Check(position <= upTo + 1, $"the handler gets event {position} before event {upTo + 1}");
            World.Statistics.EventsHandled += position > upTo ? 1 : 0;
            World.Statistics.EventsHandledAgain += position > upTo ? 0 : 1;
            upTo = Math.Max(upTo, position);
        }

        var committed = expected.States.Values.Max(facts => facts.Handled) ?? 0;
        Check(committed <= upTo, $"the handler's position is {committed}, and it has got events up to {upTo}");
    }

    private static void Check(bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] Facts facts)
    {
        if (!condition)
        {
            throw new InvariantBrokenException(nameof(EventsArriveInOrder), facts.ToString());
        }
    }
}
