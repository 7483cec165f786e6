using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// Tells a leader when sessions need a <see cref="TimeEntry"/>. An idle cluster needs one only when a session expires. A busy one needs ten
/// per timeout, to tell the sessions that are in use from the others. All times are on the leader's monotonic clock.
/// </summary>
/// <param name="electedAt">When the server became leader. Earlier time does not count.</param>
internal sealed class SessionClock(TimeSpan electedAt)
{
    private const int EntriesPerTimeout = 10;

    /// <summary>How long after its timeout a session's expiry is due.</summary>
    /// <remarks>A session expires once it has been idle for longer than its timeout.</remarks>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(1);

    private TimeSpan _countedUpTo = electedAt;
    private TimeSpan _lastUse = electedAt;

    /// <summary>Notes a proposal that may open or use a session. Call this for each of them.</summary>
    public void NoteUse(TimeSpan now) => _lastUse = now;

    /// <summary>Returns when the next entry is due, or null. The deadlines must include the effect of the previous entry.</summary>
    public TimeSpan? DueAt(SessionDeadlines deadlines)
    {
        var expiry = _countedUpTo + deadlines.IdleExpiresIn + Margin;
        if (deadlines.ShortestActiveTimeout is not { } timeout)
        {
            return expiry;
        }

        var isBusy = _lastUse - _countedUpTo >= timeout / EntriesPerTimeout;
        var active = isBusy ? _lastUse : _lastUse + timeout + Margin;
        return expiry < active ? expiry : active;
    }

    /// <summary>Returns the entry to append.</summary>
    public TimeEntry EntryAt(TimeSpan now)
    {
        var idleSince = _lastUse > _countedUpTo ? _lastUse : _countedUpTo;
        return new TimeEntry(TimedPart.Sessions, now - _countedUpTo) { Idle = now - idleSince };
    }

    /// <summary>
    /// Marks the time up to now as counted. Call this once the entry from <c>EntryAt</c> is in the log. If that entry is never committed,
    /// its time is lost, and sessions live longer.
    /// </summary>
    public void CountUpTo(TimeSpan now) => _countedUpTo = now;
}
