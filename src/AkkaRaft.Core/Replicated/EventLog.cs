using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// The events that the state machine has published, and how far each handler has come. All servers have the same positions and handlers at
/// the same index. They may differ in how many old events they keep for subscribers.
/// </summary>
internal sealed class EventLog
{
    /// <summary>An estimate for the memory of an event without its payload.</summary>
    private const int OverheadBytes = 128;

    private readonly List<Slot> _slots = [];
    private readonly SortedDictionary<string, long> _handlers = new(StringComparer.Ordinal);
    private readonly long _retentionBytes;

    /// <summary>The number of discarded slots at the start of the list. They are removed in bulk.</summary>
    private int _first;
    private long _discardedBytes;
    private long _next;
    private ulong _hash;

    /// <summary>Creates a log, or restores one from the result of <see cref="Capture"/>.</summary>
    /// <param name="retentionBytes">How much to keep for subscribers, in addition to what handlers need.</param>
    /// <param name="restored">The captured log, or null.</param>
    public EventLog(long retentionBytes, EventsCapture? restored = null)
    {
        restored ??= EventsCapture.Empty;
        _retentionBytes = retentionBytes;
        _next = restored.Next;
        _hash = restored.Hash;
        DiscardedUpTo = restored.DiscardedUpTo;
        foreach (var (name, position) in restored.Handlers)
        {
            _handlers.Add(name, position);
        }

        foreach (var stored in restored.Events)
        {
            Keep(stored);
        }
    }

    /// <summary>The position of the last event that was discarded, or 0.</summary>
    public long DiscardedUpTo { get; private set; }

    /// <summary>The position of the last event, or 0.</summary>
    public long Last => _slots.Count > _first ? _slots[^1].Event!.Position : DiscardedUpTo;

    /// <summary>A hash of all events ever published and of the handlers; 0 if there are neither.</summary>
    public ulong Digest => _handlers.Aggregate(_hash, (hash, handler) => new StableHash(hash).Add(handler.Key).Add(handler.Value).Value);

    /// <summary>The handlers, sorted by name.</summary>
    public IReadOnlyList<HandlerProgress> Handlers => _handlers.Count == 0 ? [] : [.. _handlers.Select(ProgressOf)];

    /// <summary>When the oldest event was published, in UTC; null if there is none, or if a handler still needs it.</summary>
    public DateTime? OldestHandledAt => Oldest is { } oldest && oldest.Position <= HandledUpTo ? oldest.Time : null;

    private long TotalBytes => BytesBefore(_slots.Count);

    private StoredEvent? Oldest => _slots.Count > _first ? _slots[_first].Event : null;

    private long HandledUpTo => _handlers.Count > 0 ? _handlers.Values.Min() : long.MaxValue;

    /// <summary>Returns the bytes with which an event counts toward the retention and toward a backlog.</summary>
    public static long SizeOf(StoredEvent stored)
    {
        ArgumentNullException.ThrowIfNull(stored);
        return OverheadBytes + stored.Payload.SizeBytes;
    }

    /// <summary>Appends an event, and gives it the next position.</summary>
    /// <param name="payload">The serialized event.</param>
    /// <param name="index">The entry that published it.</param>
    /// <param name="time">The replicated time, in UTC.</param>
    /// <param name="history">The cluster's history.</param>
    public StoredEvent Publish(Command payload, LogIndex index, DateTime time, long history)
    {
        ArgumentNullException.ThrowIfNull(payload);
        var stored = new StoredEvent(_next, index, time, history, payload);
        _next++;
        _hash = new StableHash(_hash).Add(stored.Position).Add(payload).Value;
        Keep(stored);
        Trim();
        return stored;
    }

    /// <summary>Leaves out the positions that subscribers may have seen before a restore or a recovery.</summary>
    /// <param name="last">A position above all of those.</param>
    public void ContinueAfter(long last) => _next = Math.Max(_next, last + 1);

    /// <summary>Returns the position of a handler, or null if it is not registered.</summary>
    public long? PositionOf(string handler) => _handlers.TryGetValue(handler, out var position) ? position : null;

    /// <summary>Returns the events after a position, or null if that position is unknown or its successor was discarded.</summary>
    /// <param name="position">The last event that the reader has.</param>
    /// <param name="maxBytes">Limits the result, which still has at least one event if there is one.</param>
    public IReadOnlyList<StoredEvent>? After(long position, long maxBytes)
    {
        if (SlotAfter(position) is not { } first)
        {
            return null;
        }

        List<StoredEvent> events = [];
        for (var i = first; i < _slots.Count && (i == first || BytesBefore(i + 1) - BytesBefore(first) <= maxBytes); i++)
        {
            events.Add(_slots[i].Event!);
        }

        return events;
    }

    /// <summary>Applies a change. Returns why it had no effect, or null.</summary>
    public string? Apply(HandlerChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        var (name, action, position) = change;
        if (action == HandlerAction.Register)
        {
            _handlers.TryAdd(name, Last);
            return null;
        }

        if (!_handlers.TryGetValue(name, out var current))
        {
            var known = _handlers.Count > 0 ? $"The handlers are {string.Join(", ", _handlers.Keys)}" : "There are none";
            return $"there is no event handler named '{name}'. {known}";
        }

        // Events after a handler's position are never discarded, so every server finds the same ones.
        var next = After(current, maxBytes: 0) is [var pending] ? pending.Position : (long?)null;
        switch (action)
        {
            case HandlerAction.Advance when position > current && SlotAfter(position) is not null:
            case HandlerAction.Skip when position == next:
                _handlers[name] = position;
                break;
            case HandlerAction.Skip:
                return next is null ? $"'{name}' has no event to skip" : $"the next event of '{name}' is {next}, not {position}";
            case HandlerAction.Remove:
                _handlers.Remove(name);
                break;
        }

        Trim();
        return null;
    }

    /// <summary>Discards the events that have expired, unless a handler needs them.</summary>
    public void Expire(ExpireEvents expiry)
    {
        var upTo = Math.Min(expiry.UpTo, HandledUpTo);
        while (Oldest is { } oldest && oldest.Position <= upTo && oldest.Time <= expiry.PublishedUpTo)
        {
            DiscardOldest();
        }
    }

    /// <summary>Returns an immutable copy.</summary>
    public EventsCapture Capture() =>
        new(_next, DiscardedUpTo, _hash, [.. _slots.Skip(_first).Select(slot => slot.Event!)], [.. _handlers]);

    private void Keep(StoredEvent stored) => _slots.Add(new Slot(stored, TotalBytes + SizeOf(stored)));

    private long BytesBefore(int slot) => slot == _first ? _discardedBytes : _slots[slot - 1].BytesUpTo;

    private HandlerProgress ProgressOf(KeyValuePair<string, long> handler)
    {
        var next = SlotAfter(handler.Value)!.Value;
        return new HandlerProgress(handler.Key, handler.Value, _slots.Count - next, TotalBytes - BytesBefore(next));
    }

    /// <summary>Finds the slot after the event at a position, or returns null if that position is unknown.</summary>
    /// <remarks>Positions increase, but have a gap wherever a history began.</remarks>
    private int? SlotAfter(long position)
    {
        var low = _first;
        var high = _slots.Count - 1;
        while (low <= high)
        {
            var middle = low + ((high - low) / 2);
            var found = _slots[middle].Event!.Position;
            if (found == position)
            {
                return middle + 1;
            }

            if (found < position)
            {
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }

        return position == DiscardedUpTo ? _first : null;
    }

    private void Trim()
    {
        if (TotalBytes - _discardedBytes <= _retentionBytes)
        {
            return;
        }

        var handled = HandledUpTo;
        while (TotalBytes - _discardedBytes > _retentionBytes && Oldest!.Position <= handled)
        {
            DiscardOldest();
        }
    }

    private void DiscardOldest()
    {
        DiscardedUpTo = Oldest!.Position;
        _discardedBytes = _slots[_first].BytesUpTo;
        _slots[_first] = default;
        _first++;
        if (2 * _first > _slots.Count)
        {
            _slots.RemoveRange(0, _first);
            _first = 0;
        }
    }

    /// <summary><c>BytesUpTo</c> is the running total of the events' sizes.</summary>
    private readonly record struct Slot(StoredEvent? Event, long BytesUpTo);
}

/// <summary>A published event.</summary>
/// <param name="Position">Its number. The first is 1, and each event has a higher one.</param>
/// <param name="Index">The entry that published it.</param>
/// <param name="Time">The replicated time at that entry, in UTC.</param>
/// <param name="History">The history in which it was published.</param>
/// <param name="Payload">The serialized event.</param>
internal sealed record StoredEvent(long Position, LogIndex Index, DateTime Time, long History, Command Payload);

/// <summary>How far an event handler has come.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Position">The last event whose handling is committed.</param>
/// <param name="Backlog">The number of events after that.</param>
/// <param name="BacklogBytes">An estimate of their size in memory.</param>
internal sealed record HandlerProgress(string Name, long Position, long Backlog, long BacklogBytes);

/// <summary>An <see cref="EventLog"/> at one log index.</summary>
/// <param name="Next">The position of the next event.</param>
/// <param name="DiscardedUpTo">The position of the last event that was discarded, or 0.</param>
/// <param name="Hash">A hash of all events ever published.</param>
/// <param name="Events">The events that are kept, oldest first.</param>
/// <param name="Handlers">Each handler's name and position.</param>
internal sealed record EventsCapture(
    long Next, long DiscardedUpTo, ulong Hash, IReadOnlyList<StoredEvent> Events, IReadOnlyList<KeyValuePair<string, long>> Handlers)
{
    /// <summary>A log without events and handlers.</summary>
    public static readonly EventsCapture Empty = new(Next: 1, DiscardedUpTo: 0, Hash: 0, [], []);
}
