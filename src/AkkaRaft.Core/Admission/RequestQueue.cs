using System.Diagnostics.CodeAnalysis;

namespace AkkaRaft.Core.Admission;

/// <summary>
/// Holds requests until a window has room for them, shares that room among their callers, and drops those that would be late. A dropped
/// request has never started, so it is safe to retry. Clients and servers both use this queue. Not thread-safe.
/// </summary>
/// <typeparam name="T">The shell's type for a request.</typeparam>
/// <param name="capacityBytes">The most memory for waiting requests. One flow gets half of it.</param>
/// <param name="maxDelay">The longest wait under overload. In a burst, a request may wait until its deadline.</param>
/// <param name="drop">Rejects a request. It must not use this queue.</param>
/// <param name="isCanceled">Whether a request's caller has given up, or null if callers cannot.</param>
/// <param name="minExcess">
/// See <see cref="DelayLimit"/>. The default is for clients: among many slow ones, some always have an excess of one by chance.
/// </param>
[SuppressMessage("Naming", "CA1711", Justification = "It is a queue, although not a collection.")]
internal sealed class RequestQueue<T>(
    long capacityBytes, TimeSpan maxDelay, Action<Ticket<T>> drop, Func<T, bool>? isCanceled = null, int minExcess = 2)
{
    /// <summary>For the flows' shares, one tick of 100 ns counts as this many bytes. That is a link of 100 MB/s.</summary>
    private const int BytesPerTick = 10;

    /// <summary>For the flows' shares, each request costs this much in addition to its bytes and its work.</summary>
    private static readonly TimeSpan BaseCost = TimeSpan.FromMicroseconds(20);

    private readonly FairQueue<T> _queue = new(capacityBytes);
    private readonly Window<T> _window = new();
    private readonly DelayLimit _limit = new(maxDelay, minExcess);
    private readonly StallDetector _stall = new();
    private long _starts;

    /// <summary>The waiting requests, plus all that were ever rejected here or dropped by a server. Only its change matters.</summary>
    private long _unserved;

    /// <summary>The number of waiting requests.</summary>
    public int Count => _queue.Count;

    /// <summary>When a server last served or dropped a request, or null.</summary>
    public TimeSpan? AnsweredAt => _window.AnsweredAt;

    /// <summary>Adds a request. Returns false if its flow has used its share of the memory.</summary>
    public bool TryAdd(Ticket<T> ticket)
    {
        _limit.OnArrived();
        _stall.OnArrived(waiting: Count, inProgress: _window.Count, ticket.ArrivedAt);
        _unserved++;
        ticket.UnservedAtArrival = _unserved;
        ticket.StartsBefore = _starts;
        return _queue.TryEnqueue(ticket);
    }

    /// <summary>Returns the request that may start now, or null. It drops the late requests before it.</summary>
    public Ticket<T>? Next(TimeSpan now)
    {
        while (_window.HasRoom && _queue.Peek() is { } ticket)
        {
            if (!IsLate(ticket, now))
            {
                return ticket;
            }

            _queue.Skip();
            Drop(ticket, now);
        }

        return null;
    }

    /// <summary>Moves the request that <see cref="Next"/> has just returned into the window.</summary>
    public void Start(Ticket<T> ticket, TimeSpan now)
    {
        ticket.Waited = now - ticket.ArrivedAt;
        _queue.Dequeue(charge: (BaseCost + ticket.ExpectedCost).Ticks + (ticket.SizeBytes / BytesPerTick));
        _window.Start(ticket, now);
        _limit.OnStarted(now);
        _starts++;
        _unserved--;
    }

    /// <summary>Shrinks the window, because the server has dropped a request. Release the ticket when that request ends.</summary>
    /// <param name="ticket">The request.</param>
    /// <param name="now">Monotonic time.</param>
    /// <param name="queueDelay">How long it has waited in its server's queue.</param>
    public void OnShed(Ticket<T> ticket, TimeSpan now, TimeSpan queueDelay)
    {
        ticket.Window?.LimitRequests(ticket, now, queueDelay);

        // A server that drops the excess keeps this queue at one length. So growth shows only if its drops are counted too.
        _unserved++;
        _stall.OnDropped(ticket.ArrivedAt, now);
        var hasGrown = _unserved > ticket.UnservedAtArrival && !_stall.Explains(ticket.ArrivedAt);
        _limit.OnShed(ticket.Waited, hasGrown, now);
    }

    /// <summary>Drops the late requests of all flows. Call this several times a second while any request waits.</summary>
    public void DropLate(TimeSpan now)
    {
        foreach (var ticket in _queue.RemoveAll(ticket => IsLate(ticket, now)))
        {
            Drop(ticket, now);
        }
    }

    /// <summary>Removes and returns all waiting requests. Those of one flow are in order.</summary>
    public IEnumerable<T> TakeAll() => Count == 0 ? [] : _queue.RemoveAll(_ => true).Select(ticket => ticket.Request);

    /// <summary>Whether more requests wait now than have started since this one arrived.</summary>
    private bool HasGrownSince(Ticket<T> ticket) => Count > _starts - ticket.StartsBefore;

    private bool IsLate(Ticket<T> ticket, TimeSpan now)
    {
        // The last latency may be that of a stall or a failover. Only a standing one may take away a request's time.
        var time = (ticket.Deadline - ticket.ArrivedAt).Ticks;
        var reserve = Math.Min(_window.StandingLatency.Ticks, time * 4 / 5);
        return _limit.IsExceeded(now - ticket.ArrivedAt, now) || (ticket.Deadline - now).Ticks < reserve
            || isCanceled?.Invoke(ticket.Request) == true;
    }

    private void Drop(Ticket<T> ticket, TimeSpan now)
    {
        ticket.Waited = now - ticket.ArrivedAt;
        _stall.OnDropped(ticket.ArrivedAt, now);
        var hasGrown = HasGrownSince(ticket) && !_stall.Explains(ticket.ArrivedAt);
        _limit.OnDropped(ticket.Waited, hasGrown, now);
        drop(ticket);
    }
}
