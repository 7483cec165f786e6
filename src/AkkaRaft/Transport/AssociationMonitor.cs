using AkkaRaft.Core;

namespace AkkaRaft.Transport;

/// <summary>How long a peer has been silent, and so what to do about its connection.</summary>
internal enum ContactGap
{
    None,

    /// <summary>The gap is short: check whether the node is reachable.</summary>
    Short,

    /// <summary>The gap is long: replace the association.</summary>
    Long,
}

/// <summary>
/// Decides when to check or replace an association. Akka.Remote can keep an association that the peer no longer reads from, without an
/// error on either side. Only incoming messages prove that the association works.
/// </summary>
/// <param name="timeout">How long to wait before the first reconnect. Each further one waits twice as long.</param>
/// <param name="maxFactor">The longest wait, as a multiple of the timeout.</param>
internal sealed class AssociationMonitor(TimeSpan timeout, int maxFactor = 4)
{
    private int _reconnects;
    private int _echoes;
    private TimeSpan? _checkedAt;
    private TimeSpan _lastAsked;
    private TimeSpan? _since;
    private TimeSpan? _unresponsiveSince;
    private TimeSpan? _reportedSince;

    /// <summary>
    /// Whether the peer is still silent after a reconnect. Requests carry this flag to tell the peer that its replies are not arriving.
    /// </summary>
    public bool IsUnheard => _reconnects > 0 && _lastAsked - _since >= timeout / 2;

    public TimeSpan UnresponsiveFor => _unresponsiveSince is { } since ? _lastAsked - since : TimeSpan.Zero;

    /// <summary>
    /// Whether the peer keeps reporting that it gets no replies. The first reports do not count, because they may refer to the time before
    /// this server started.
    /// </summary>
    public bool KeepsReporting(bool reportsNoReplies, TimeSpan now)
    {
        _reportedSince = reportsNoReplies ? _reportedSince ?? now : null;
        return now - _reportedSince >= timeout / 2;
    }

    public void RecordContact()
    {
        _unresponsiveSince = null;
        NoteArrival();
    }

    /// <summary>
    /// Records a request and returns what to do about the connection. <paramref name="echoes"/> counts the replies to connection checks,
    /// which arrive even while the peer's server is down.
    /// </summary>
    public ContactGap Asked(TimeSpan now, int echoes)
    {
        if (now - _lastAsked > timeout)
        {
            // Nothing was sent for a while, so the peer's silence does not count.
            RecordContact();
        }
        else if (echoes != _echoes)
        {
            NoteArrival();
        }

        _lastAsked = now;
        _echoes = echoes;
        _unresponsiveSince ??= now;
        _since ??= now;

        // Checks are sent only along with requests, which may be far apart. Allow time for the check's reply before reconnecting.
        var wait = ExponentialBackoff.Double(timeout, maxFactor * timeout, times: _reconnects);
        if (now - _since >= wait && now - _checkedAt >= timeout / 4)
        {
            _reconnects++;
            _since = now;
            _checkedAt = null;
            return ContactGap.Long;
        }

        if (_checkedAt is not null || now - _since < timeout / 2)
        {
            return ContactGap.None;
        }

        _checkedAt = now;
        return ContactGap.Short;
    }

    private void NoteArrival()
    {
        _since = null;
        _checkedAt = null;
        _reconnects = 0;
    }
}
