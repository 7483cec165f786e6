using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// The time that a leader puts into its entries. This is its own clock, limited by <see cref="PeerClocks"/>, unless the log
/// already has a later time. The time then continues from there, a little slower than real time, until the clock has caught up. So timers
/// keep firing under a leader whose clock is behind.
/// </summary>
internal sealed class LeaderClock
{
    private const double CatchUpRate = 0.9;

    private DateTime _latest;
    private TimeSpan _seenAt;

    /// <summary>Notes the time of the applied state.</summary>
    /// <param name="replicated">The latest time in the applied entries.</param>
    /// <param name="now">Monotonic time.</param>
    public void Observe(DateTime replicated, TimeSpan now)
    {
        if (replicated > LowerBoundAt(now))
        {
            _latest = replicated;
            _seenAt = now;
        }
    }

    /// <summary>Returns the time for a new entry, in UTC.</summary>
    /// <param name="utc">The server's own clock.</param>
    /// <param name="now">Monotonic time.</param>
    public DateTime Read(DateTime utc, TimeSpan now)
    {
        var lowerBound = LowerBoundAt(now);
        return utc > lowerBound ? utc : lowerBound;
    }

    private DateTime LowerBoundAt(TimeSpan now) => _latest == default ? default : TimerTable.Add(_latest, (now - _seenAt) * CatchUpRate);
}
