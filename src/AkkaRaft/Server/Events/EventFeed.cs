using AkkaRaft.Messages;
using AkkaRaft.Rules;

namespace AkkaRaft.Server.Events;

/// <summary>
/// Answers <see cref="ReadEvents"/>. A reader that has all events waits here, and costs nothing until there is a new one.
/// </summary>
internal sealed class EventFeed(RaftSettings settings, UserStateMachine user)
{
    /// <summary>Room for the answer's envelope. The size of an event already includes more than its own framing.</summary>
    private const int PageOverheadBytes = 128;

    /// <summary>A larger page would hold up the heartbeats behind it.</summary>
    private const int MaxPageBytes = 256 * 1024;

    private readonly HashSet<WaitingReader> _waiting = [];
    private long _wokenUpTo;

    public object Answer(ReadEvents query)
    {
        var events = user.State.Context.Events;
        long? after = query.Handler.Length == 0 ? query.After : events.PositionOf(query.Handler);
        var maxBytes = Math.Min(Math.Min(query.MaxBytes, settings.MaxAnswerBytes), MaxPageBytes) - PageOverheadBytes;
        var page = after is { } position ? events.After(Math.Max(position, query.After), maxBytes) : [];
        if (page is [])
        {
            var reader = new WaitingReader(query, _waiting);
            _waiting.Add(reader);
            return reader;
        }

        return new EventPage(page ?? [], events.DiscardedUpTo, events.Last);
    }

    /// <summary>Call this after each batch of entries.</summary>
    public void WakeIfPublished()
    {
        var last = user.State.Context.Events.Last;
        if (last == _wokenUpTo)
        {
            return;
        }

        _wokenUpTo = last;
        foreach (var reader in _waiting)
        {
            reader.Wake();
        }

        _waiting.Clear();
    }

    /// <summary>After a restore, all queries run again anyway.</summary>
    public void Reset()
    {
        _waiting.Clear();
        _wokenUpTo = user.State.Context.Events.Last;
    }

    private sealed class WaitingReader(ReadEvents query, HashSet<WaitingReader> all) : BlockingQuery
    {
        public void Wake() => Wake(query);

        protected internal override object? End()
        {
            all.Remove(this);
            return null;
        }
    }
}
