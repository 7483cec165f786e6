namespace AkkaRaft.Peers;

internal enum ContactGap
{
    None,

    /// <summary>Check whether the node is reachable.</summary>
    Short,

    /// <summary>Replace the association if it is established.</summary>
    Long,

    /// <summary>Replace the association unconditionally.</summary>
    VeryLong,
}

/// <summary>
/// Decides when to check or replace an association. Akka.Remote can keep one that the peer no longer reads, without an error on either
/// side, so only incoming messages count.
/// </summary>
internal sealed class ContactGapWatch(TimeSpan patience)
{
    private const int MaxFactor = 4;

    private int _factor = 1;
    private int _echoes;
    private bool _isChecked;
    private TimeSpan _lastAsked;
    private TimeSpan? _since;
    private TimeSpan? _unresponsiveSince;

    /// <summary>True if reconnecting did not help. The peer may be replying on a dead connection, so requests must report this.</summary>
    public bool IsUnheard => _factor > 1 && _lastAsked - _since >= patience / 2;

    public TimeSpan UnresponsiveFor => _unresponsiveSince is { } since ? _lastAsked - since : TimeSpan.Zero;

    public void RecordContact()
    {
        _unresponsiveSince = null;
        NoteArrival();
    }

    /// <summary><paramref name="echoes"/> counts replies to link checks, which arrive even while the peer's server is down.</summary>
    public ContactGap Asked(TimeSpan now, int echoes)
    {
        if (now - _lastAsked > patience)
        {
            // No response was due while there were no requests.
            RecordContact();
        }
        else if (echoes != _echoes)
        {
            NoteArrival();
        }

        (_lastAsked, _echoes) = (now, echoes);
        _unresponsiveSince ??= now;
        _since ??= now;
        if (now - _since >= patience * _factor)
        {
            var gap = _factor == MaxFactor ? ContactGap.VeryLong : ContactGap.Long;
            _factor = Math.Min(_factor * 2, MaxFactor);
            (_since, _isChecked) = (now, false);
            return gap;
        }

        if (_isChecked || now - _since < patience / 2)
        {
            return ContactGap.None;
        }

        _isChecked = true;
        return ContactGap.Short;
    }

    private void NoteArrival()
    {
        _since = null;
        _isChecked = false;
        _factor = 1;
    }
}
