using AkkaRaft.Core.Admission;

namespace AkkaRaft.Core.Leader;

/// <summary>
/// Limits the bytes that are on their way to a follower, so that heartbeats wait only briefly on a narrow link. The acknowledgement of an
/// entry cannot tell such a link from a slow disk. So a heartbeat can name a position in these bytes, and its reply is a receipt for them.
/// </summary>
internal sealed class LinkWindow(SendWindow window)
{
    /// <summary>The position at which each unacknowledged request with entries ends.</summary>
    private readonly Queue<(LogIndex Last, long End)> _requests = new();
    private long _sent;
    private long _asked;
    private long _received;

    public bool HasRoom => window.HasRoom;

    /// <summary>The most bytes for one request. With two in the window, the link stays busy while a receipt returns.</summary>
    public long RequestBytes => window.LimitBytes / 2;

    /// <summary>Whether a receipt for the last request is due.</summary>
    public bool AwaitsReceiptForLast => _asked == _sent && _received < _asked;

    /// <summary>The position for a heartbeat, or 0 if no receipt is due. A receipt can be lost, so each one asks again.</summary>
    public long Position => _received < _asked ? _sent : 0;

    /// <summary>Records a part that is not the last one of its entry. Such a part is a heartbeat, so it gets a receipt.</summary>
    public void OnPartSent(long bytes, TimeSpan now) => Add(bytes, needsReceipt: true, now);

    /// <summary>Records entries. They need no receipt while the window is half empty, so small entries cost no further message.</summary>
    public void OnEntriesSent(LogIndex last, long bytes, TimeSpan now)
    {
        Add(bytes, needsReceipt: window.InFlightBytes + bytes > RequestBytes, now);
        _requests.Enqueue((last, _sent));
    }

    public void OnReply(LogIndex matchIndex, long position, TimeSpan now)
    {
        _received = Math.Max(_received, Math.Min(position, _sent));
        while (_requests.TryPeek(out var request) && request.Last <= matchIndex)
        {
            _received = Math.Max(_received, _requests.Dequeue().End);
        }

        window.OnAcknowledged(_received, now);
    }

    public void Reset()
    {
        window.Reset();
        _requests.Clear();
        _sent = 0;
        _asked = 0;
        _received = 0;
    }

    private void Add(long bytes, bool needsReceipt, TimeSpan now)
    {
        _sent += bytes;
        window.OnSent(_sent, bytes, now, mayBeLate: !needsReceipt);
        if (needsReceipt)
        {
            _asked = _sent;
        }
    }
}
