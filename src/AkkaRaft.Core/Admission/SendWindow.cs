namespace AkkaRaft.Core.Admission;

/// <summary>
/// Sizes a bulk transfer's unacknowledged bytes by the measured rate and round trip, like TCP Vegas. The window fills a long link, but
/// leaves only a short queue in a narrow one, where heartbeats wait too. Not thread-safe.
/// </summary>
/// <param name="minBytes">The smallest size.</param>
/// <param name="maxBytes">The largest size.</param>
/// <param name="queueDelay">How much the transfer may add to the link's round trip.</param>
/// <param name="slowStart">
/// Whether the window starts small and grows step by step. Turn it off if what does not fit is rejected, because it cannot wait for that.
/// </param>
internal sealed class SendWindow(long minBytes, long maxBytes, TimeSpan queueDelay, bool slowStart = true)
{
    /// <summary>The smallest size for a window that shares its link with heartbeats. It takes a quarter of a second at 1 Mbit/s.</summary>
    public const int NarrowLinkBytes = 32 << 10;

    /// <summary>The most growth in one round trip. TCP's slow start grows no faster.</summary>
    private const int MaxGrowth = 2;

    private readonly Queue<Part> _parts = new();
    private TimeSpan _baseRoundTrip;

    /// <summary>The current size.</summary>
    public long LimitBytes { get; private set; } = slowStart ? Math.Min(minBytes, maxBytes) : maxBytes;

    /// <summary>The total size of the unacknowledged parts.</summary>
    public long InFlightBytes { get; private set; }

    /// <summary>The number of unacknowledged parts.</summary>
    public int Count => _parts.Count;

    /// <summary>Whether another part may be sent. It may exceed the limit, or a large one would never fit.</summary>
    public bool HasRoom => InFlightBytes < LimitBytes;

    /// <summary>Records a part. Leave out a retransmission, because its acknowledgement may be the original's (Karn's algorithm).</summary>
    /// <param name="end">Where the part ends, such as an offset or a log index. It must be higher than that of the part before.</param>
    /// <param name="bytes">Its size.</param>
    /// <param name="now">Monotonic time.</param>
    /// <param name="mayBeLate">Whether its acknowledgement also waits for a disk. Then only a quick one measures the link.</param>
    public void OnSent(long end, long bytes, TimeSpan now, bool mayBeLate = false)
    {
        InFlightBytes += bytes;
        _parts.Enqueue(new Part(end, bytes, InFlightBytes, now, mayBeLate));
    }

    /// <summary>Removes the parts that end at or before a position, and resizes the window.</summary>
    public void OnAcknowledged(long upTo, TimeSpan now)
    {
        while (_parts.TryPeek(out var part) && part.End <= upTo)
        {
            _parts.Dequeue();
            InFlightBytes -= part.Bytes;
            if (now > part.SentAt && (!part.MayBeLate || now - part.SentAt <= queueDelay))
            {
                Resize(part.InFlightBytes, roundTrip: now - part.SentAt);
            }
        }
    }

    /// <summary>Forgets all parts, and returns to the smallest size.</summary>
    public void Reset()
    {
        _parts.Clear();
        InFlightBytes = 0;
        LimitBytes = Math.Min(minBytes, maxBytes);
    }

    private void Resize(long deliveredBytes, TimeSpan roundTrip)
    {
        // The smallest window causes hardly any queue, so its round trip also shows that a link has become longer. The cap is for
        // transfers that share a link: each would take the others' queue for distance, and add its own. Without a slow start, the first
        // parts fill the link, so the queue would be taken for distance too. The whole round trip then counts as delay.
        if (slowStart && (roundTrip < _baseRoundTrip || LimitBytes <= minBytes))
        {
            _baseRoundTrip = roundTrip < 2 * queueDelay ? roundTrip : 2 * queueDelay;
        }

        var growth = Math.Min((_baseRoundTrip + queueDelay) / roundTrip, slowStart ? MaxGrowth : double.MaxValue);
        var fitting = (long)(deliveredBytes * growth);

        // A part that was quick is no reason to shrink, even if the sender had little else to send.
        var floor = growth >= 1 ? LimitBytes : minBytes;
        LimitBytes = Math.Min(Math.Max(fitting, floor), maxBytes);
    }

    /// <summary><c>InFlightBytes</c> includes the part itself. The link delivers all of them within the part's round trip.</summary>
    private readonly record struct Part(long End, long Bytes, long InFlightBytes, TimeSpan SentAt, bool MayBeLate);
}
