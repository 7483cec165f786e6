using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;

namespace AkkaRaft.Server;

/// <summary>
/// Answers <see cref="ReadEvents"/>. A reader that has all events waits here, and costs nothing until there is a new one. The reader of one
/// entity sleeps through the events of the others.
/// </summary>
internal sealed class EventFeed(RaftSettings settings, UserStateMachine user)
{
    /// <summary>Room for the answer's envelope. The size of an event already includes more than its own framing.</summary>
    private const int PageOverheadBytes = 128;

    // A larger page would hold up the heartbeats behind it.
    private const int MaxPageBytes = 256 * 1024;

    /// <summary>
    /// How often all readers learn the latest position while the retained events turn over once. A reader continues from its own position
    /// after a failover, so that position must still be kept.
    /// </summary>
    private const int UpdatesPerRetention = 4;

    /// <summary>The readers by their entity. Those of all events have the empty key.</summary>
    private readonly Dictionary<string, HashSet<WaitingReader>> _waiting = [];
    private long _wokenUpTo;
    private long _bytesSinceUpdate;
    private bool _hasHeldHandler;

    public object Answer(ReadEvents query)
    {
        var events = user.State.Context.Events;
        long? after = query.Handler.Length == 0 ? query.After : PositionOf(query.Handler);
        var maxBytes = Math.Min(Math.Min(query.MaxBytes, settings.MaxAnswerBytes), MaxPageBytes) - PageOverheadBytes;
        var page = after is { } position ? events.After(Math.Max(position, query.After), maxBytes) : [];
        if (page is [])
        {
            return Hold(query);
        }

        if (page is null || query.Entity.Length == 0)
        {
            return new EventPage(page ?? [], events.DiscardedUpTo, events.Last) { History = user.State.History };
        }

        var own = page.Where(stored => EntityOf(stored) == query.Entity).ToList();
        return new EventPage(own, events.DiscardedUpTo, events.Last) { ReadUpTo = page[^1].Position, History = user.State.History };
    }

    /// <summary>Wakes the readers that have new events to read. Call this after each batch of entries.</summary>
    public void WakeIfPublished()
    {
        if (_hasHeldHandler && !user.State.Context.IsHeld)
        {
            _hasHeldHandler = false;
            Wake(entity: "");
        }

        var last = user.State.Context.Events.Last;
        if (last == _wokenUpTo)
        {
            return;
        }

        Wake(entity: "");
        if (_waiting.Count > 0)
        {
            foreach (var entity in EntitiesToWake())
            {
                Wake(entity);
            }
        }

        _wokenUpTo = last;
    }

    /// <summary>Forgets the waiting readers after a restore, when all queries run again anyway.</summary>
    public void Reset()
    {
        _waiting.Clear();
        _wokenUpTo = user.State.Context.Events.Last;
    }

    private static string EntityOf(StoredEvent stored) =>
        stored.Payload.SerializerId == EntityPayload.SerializerId ? EntityPayload.Unwrap(stored.Payload).Id : "";

    /// <summary>Returns the position after which a handler may read, or null if it must wait.</summary>
    private long? PositionOf(string handler)
    {
        if (user.State.Context.IsHeld)
        {
            _hasHeldHandler = true;
            return null;
        }

        return user.State.Context.Events.PositionOf(handler);
    }

    private List<string> EntitiesToWake()
    {
        // If some of the new events are gone already, each reader must find out whether it has a gap.
        if (user.State.Context.Events.After(_wokenUpTo, long.MaxValue) is not { } published)
        {
            return [.. _waiting.Keys];
        }

        _bytesSinceUpdate += published.Sum(EventLog.SizeOf);
        if (_bytesSinceUpdate < settings.EventRetentionBytes / UpdatesPerRetention)
        {
            return [.. published.Select(EntityOf)];
        }

        _bytesSinceUpdate = 0;
        return [.. _waiting.Keys];
    }

    private WaitingReader Hold(ReadEvents query)
    {
        if (!_waiting.TryGetValue(query.Entity, out var readers))
        {
            readers = [];
            _waiting.Add(query.Entity, readers);
        }

        var reader = new WaitingReader(query, this);
        readers.Add(reader);
        return reader;
    }

    private void Wake(string entity)
    {
        if (!_waiting.Remove(entity, out var readers))
        {
            return;
        }

        foreach (var reader in readers)
        {
            // The events that an entity's reader has slept through were not its own.
            reader.WakeAfter(entity.Length == 0 ? 0 : _wokenUpTo);
        }
    }

    private void Forget(string entity, WaitingReader reader)
    {
        if (_waiting.TryGetValue(entity, out var readers) && readers.Remove(reader) && readers.Count == 0)
        {
            _waiting.Remove(entity);
        }
    }

    private sealed class WaitingReader(ReadEvents query, EventFeed feed) : BlockingQuery
    {
        public void WakeAfter(long position) => Wake(position > query.After ? query with { After = position } : query);

        protected internal override object? End()
        {
            feed.Forget(query.Entity, this);
            return null;
        }
    }
}
