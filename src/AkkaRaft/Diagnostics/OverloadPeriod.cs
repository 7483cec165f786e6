namespace AkkaRaft.Diagnostics;

/// <summary>
/// Tracks a period of overload, so that the log has one entry at its start and one at its end. The groups of a node share one instance, and
/// they share one thread too.
/// </summary>
internal sealed class OverloadPeriod
{
    /// <summary>How long nothing must be rejected. A queue that is slightly overloaded takes several seconds to fill again.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(10);

    private TimeSpan _firstAt;
    private TimeSpan _lastAt;
    private long _rejected;

    /// <summary>Counts rejections. Returns true if they begin a period.</summary>
    public bool Record(int count, TimeSpan now)
    {
        // The server that began the last period may have stopped before its end.
        var isFirst = _rejected == 0 || now - _lastAt > 2 * Quiet;
        if (isFirst)
        {
            _firstAt = now;
            _rejected = 0;
        }

        _lastAt = now;
        _rejected += count;
        return isFirst;
    }

    /// <summary>Ends the period and returns its totals, or returns null if it goes on.</summary>
    public (long Rejected, TimeSpan Duration)? TryEnd(TimeSpan now)
    {
        if (now - _lastAt < Quiet)
        {
            return null;
        }

        var rejected = _rejected;
        _rejected = 0;
        return (rejected, _lastAt - _firstAt);
    }
}
