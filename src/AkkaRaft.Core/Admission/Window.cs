namespace AkkaRaft.Core.Admission;

/// <summary>
/// Limits the requests and the bytes in progress, like TCP's congestion window. Each limit is a multiple of what was delivered during the
/// last round trip. The multiple falls below 1 when the delay exceeds its target, so the window needs no loss to find its size.
/// </summary>
internal sealed class Window<T>
{
    /// <summary>Half of what a session may leave unacknowledged. A larger window would not make the batches more efficient.</summary>
    public const int MaxRequests = 4096;

    public const int InitialRequests = 32;

    /// <summary>Enough for 100 MB/s at a round trip of 150 ms.</summary>
    public const long MaxBytes = 16 << 20;

    private const int MinRequests = 4;
    private const int MaxGrowth = 4;

    // These are added to what was delivered, so that a small window grows faster than a large one.
    private const int SpareRequests = 4;
    private const long SpareBytes = 64 << 10;

    /// <summary>The wait at the server that the number of requests aims at, in addition to one round trip.</summary>
    private static readonly TimeSpan TargetQueueDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The target for the bytes. They queue in the network, where only the round trip reveals them.</summary>
    private static readonly TimeSpan TargetLatency = TimeSpan.FromSeconds(1);

    /// <summary>After this much idle time, the window starts again (RFC 7661). The next requests may be of another kind.</summary>
    private static readonly TimeSpan RestartAfter = TimeSpan.FromSeconds(1);

    private long _requestBytes;
    private double _requestLimit = InitialRequests;
    private double _byteLimit = MaxGrowth * SpareBytes;
    private long _bytesPerAnswer;
    private Delivered _delivered;

    /// <summary>The number of requests in progress.</summary>
    public int Count { get; private set; }

    /// <summary>The last round trip, without the wait in the server's queue.</summary>
    public TimeSpan Latency { get; private set; }

    /// <summary>The lower latency of two round trips in a row. A single stall does not raise it.</summary>
    public TimeSpan StandingLatency { get; private set; }

    /// <summary>When a server last served or dropped a request, or null.</summary>
    public TimeSpan? AnsweredAt { get; private set; }

    /// <summary>Whether another request may start. It may exceed the limit on bytes, or a large one would never fit.</summary>
    public bool HasRoom => Count < _requestLimit && _requestBytes + (Count * _bytesPerAnswer) < _byteLimit;

    public void Start(Ticket<T> ticket, TimeSpan now)
    {
        if (Count == 0 && now - AnsweredAt > RestartAfter)
        {
            _requestLimit = InitialRequests;
            _byteLimit = MaxGrowth * SpareBytes;
            Latency = TimeSpan.Zero;
            StandingLatency = TimeSpan.Zero;
        }

        ticket.Window = this;
        ticket.IsInProgress = true;
        ticket.DeliveredBefore = _delivered;
        ticket.LatencyBefore = Latency;
        Count++;
        _requestBytes += ticket.SizeBytes;
    }

    public void Release(Ticket<T> ticket)
    {
        if (ticket.IsInProgress)
        {
            ticket.IsInProgress = false;
            Count--;
            _requestBytes -= ticket.SizeBytes;
        }
    }

    public void Complete(Ticket<T> ticket, TimeSpan now, int? answerBytes, TimeSpan queueDelay)
    {
        Release(ticket);
        ticket.Window = null;
        _delivered = _delivered.With(ticket.SizeBytes, answerBytes ?? _bytesPerAnswer);

        var roundTrip = now - ticket.ArrivedAt - ticket.Waited;
        Latency = roundTrip > queueDelay ? roundTrip - queueDelay : TimeSpan.Zero;
        StandingLatency = Latency < ticket.LatencyBefore ? Latency : ticket.LatencyBefore;

        var recent = _delivered.Since(ticket.DeliveredBefore);
        _bytesPerAnswer = recent.AnswerBytes / recent.Requests;

        // A slow disk makes the round trip long too, and a smaller window would not shorten it. So the limit has a floor.
        var fittingBytes = (recent.RequestBytes + recent.AnswerBytes + SpareBytes) * Growth(roundTrip, TargetLatency);
        _byteLimit = Math.Clamp(fittingBytes, SpareBytes, MaxBytes);
        LimitRequests(ticket, now, queueDelay);
    }

    public void LimitRequests(Ticket<T> ticket, TimeSpan now, TimeSpan queueDelay)
    {
        var delivered = _delivered.Requests - ticket.DeliveredBefore.Requests;

        // As in BBR, the window holds two round trips. So a slow disk still gets large batches.
        var growth = Growth(queueDelay, Latency + TargetQueueDelay);
        _requestLimit = Math.Clamp((delivered + SpareRequests) * growth, MinRequests, MaxRequests);
        AnsweredAt = now;
    }

    private static double Growth(TimeSpan delay, TimeSpan target) => delay.Ticks <= target.Ticks / MaxGrowth ? MaxGrowth : target / delay;
}

/// <summary>The requests that a window has delivered, and their sizes.</summary>
internal readonly record struct Delivered(long Requests, long RequestBytes, long AnswerBytes)
{
    public Delivered With(int requestBytes, long answerBytes) => new(Requests + 1, RequestBytes + requestBytes, AnswerBytes + answerBytes);

    public Delivered Since(Delivered earlier) =>
        new(Requests - earlier.Requests, RequestBytes - earlier.RequestBytes, AnswerBytes - earlier.AnswerBytes);
}
