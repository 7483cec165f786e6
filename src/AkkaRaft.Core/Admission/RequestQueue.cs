using System.Diagnostics.CodeAnalysis;

namespace AkkaRaft.Core.Admission;

/// <summary>
/// Holds requests until a window has room for them, and shares that room among their callers. Clients and servers both use this queue. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// A request waits for its turn until it is canceled, or can no longer end before its deadline. It is then dropped, and is safe to retry.
/// If it expires in a growing queue, the others in the last third of their timeout go with it. While its caller is expected to give up
/// before it could end, it is deferred: the others pass it until that moment is over.
/// </remarks>
/// <typeparam name="T">The shell's type for a request.</typeparam>
/// <param name="capacityBytes">The most memory for waiting requests. One flow gets half of it.</param>
/// <param name="drop">Rejects a request. It must not use this queue.</param>
/// <param name="favorsNewest">
/// Whether each dropped request lets a later one go first. A flood is then served without the wait. The later one only takes the turn that
/// has become free, so a queue that fits into its deadlines again stops dropping. A deferral counts as a drop here.
/// </param>
[SuppressMessage("Naming", "CA1711", Justification = "It is a queue, although not a collection.")]
internal sealed class RequestQueue<T>(long capacityBytes, Action<Ticket<T>> drop, bool favorsNewest = true)
{
    /// <summary>For the flows' shares, one tick of 100 ns counts as this many bytes. That is a link of 100 MB/s.</summary>
    private const int BytesPerTick = 10;

    /// <summary>For the flows' shares, each request costs this much in addition to its bytes and its work.</summary>
    private static readonly TimeSpan BaseCost = TimeSpan.FromMicroseconds(20);

    /// <summary>How late the news of a cancellation may be. A client tells its server every 100 ms.</summary>
    private static readonly TimeSpan CancellationDelay = TimeSpan.FromMilliseconds(200);

    private readonly FairQueue<T> _queue = new(capacityBytes, favorsNewest);
    private readonly Window<T> _window = new();
    private long _starts;

    /// <summary>The longest timeout among the requests that have expired under overload since the last sweep.</summary>
    private TimeSpan _expiredTimeout;

    /// <summary>The number of waiting requests.</summary>
    public int Count => _queue.Count;

    /// <summary>The memory of the waiting requests.</summary>
    public long SizeBytes => _queue.SizeBytes;

    /// <summary>The number of requests in the window.</summary>
    public int InProgress => _window.Count;

    /// <summary>When a server last served or dropped a request, or null.</summary>
    public TimeSpan? AnsweredAt => _window.AnsweredAt;

    /// <summary>Adds a request. Returns false if its flow has used its share of the memory.</summary>
    public bool TryAdd(Ticket<T> ticket)
    {
        ticket.StartsBefore = _starts;
        return _queue.TryEnqueue(ticket);
    }

    /// <summary>Returns the request that may start now, or null. It drops or defers the requests before it.</summary>
    public Ticket<T>? Next(TimeSpan now)
    {
        while (_window.HasRoom && _queue.Peek() is { } ticket)
        {
            if (IsLate(ticket, now))
            {
                Drop(ticket, now);
            }
            else if (!IsGivingUp(ticket, now) || !_queue.TryDefer(ticket))
            {
                return ticket;
            }
        }

        return null;
    }

    /// <summary>Moves the request that <see cref="Next"/> has just returned into the window.</summary>
    public void Start(Ticket<T> ticket, TimeSpan now)
    {
        ticket.Waited = now - ticket.ArrivedAt;
        _queue.Dequeue(charge: (BaseCost + ticket.ExpectedCost).Ticks + (ticket.SizeBytes / BytesPerTick));
        _window.Start(ticket, now);
        _starts++;
    }

    /// <summary>
    /// Drops the late requests of all flows, and resumes those whose callers have stayed. Call this several times a second while any waits.
    /// </summary>
    public void DropLate(TimeSpan now)
    {
        DropAll(ticket => IsLate(ticket, now), now);

        // Otherwise a backlog would take the turns of new requests for a whole timeout after its flood. A hurried request says nothing
        // about the chances of patient ones.
        DropAll(ticket => ticket.Timeout <= _expiredTimeout && ticket.Deadline - now < ticket.Timeout / 3, now);
        _expiredTimeout = TimeSpan.Zero;

        foreach (var ticket in _queue.Deferred.Where(ticket => !IsGivingUp(ticket, now)).Reverse())
        {
            _queue.Resume(ticket);
        }
    }

    /// <summary>Removes and returns all waiting requests. Those of one flow are in order.</summary>
    public IEnumerable<T> TakeAll()
    {
        if (Count == 0)
        {
            return [];
        }

        var tickets = _queue.Tickets.ToList();
        tickets.ForEach(_queue.Drop);
        return tickets.Select(ticket => ticket.Request);
    }

    private bool IsLate(Ticket<T> ticket, TimeSpan now)
    {
        // The last latency may be that of a stall or a failover. Only a standing one may take away a request's time.
        var time = (ticket.Deadline - ticket.ArrivedAt).Ticks;
        var reserve = Math.Min(_window.StandingLatency.Ticks, time * 4 / 5);
        return (ticket.Deadline - now).Ticks < reserve || ticket.Caller is { IsCanceled: true };
    }

    /// <summary>Latencies vary. Without a margin, every second request that starts at the last moment would be wasted.</summary>
    private bool IsGivingUp(Ticket<T> ticket, TimeSpan now) =>
        ticket.Caller?.GivesUpAt is { } at && now > at - (1.5 * _window.StandingLatency) && now < at + CancellationDelay;

    private void DropAll(Func<Ticket<T>, bool> matches, TimeSpan now) =>
        _queue.Tickets.Where(matches).ToList().ForEach(ticket => Drop(ticket, now));

    private void Drop(Ticket<T> ticket, TimeSpan now)
    {
        _queue.Drop(ticket);

        // If fewer requests wait than have started since this one arrived, the queue is draining, and the others may still make it.
        var isOverloaded = Count >= _starts - ticket.StartsBefore;
        if (isOverloaded && ticket.Caller is not { IsCanceled: true } && ticket.Timeout > _expiredTimeout)
        {
            _expiredTimeout = ticket.Timeout;
        }

        ticket.Waited = now - ticket.ArrivedAt;
        drop(ticket);
    }
}
