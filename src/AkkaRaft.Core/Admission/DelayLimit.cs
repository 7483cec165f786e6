namespace AkkaRaft.Core.Admission;

/// <summary>
/// Tells a burst from overload, in the manner of CoDel (RFC 8289). In a burst, a request may wait until its deadline. Under overload that
/// would only make every request late, so the queue is kept short.
/// </summary>
/// <remarks>
/// CoDel drops as soon as a queue stands. That would fail a burst that could finish in time, or many callers who each wait for their
/// answer. So overload begins only when requests miss their deadlines, and still more arrive than start.
/// </remarks>
/// <param name="target">The longest wait under overload.</param>
/// <param name="minExcess">How many more requests must arrive than start, in half a second.</param>
internal sealed class DelayLimit(TimeSpan target, int minExcess)
{
    /// <summary>If nothing has started for this long, there is an outage. Its requests may wait for its end.</summary>
    private static readonly TimeSpan OutageAfter = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The seconds by which the limit falls each second. Failing a whole queue at once would stall the process.</summary>
    private const int Descent = 3;

    /// <summary>Overload begins only at this multiple of the target. It then lasts while requests are dropped at the target.</summary>
    private const double Hysteresis = 1.25;

    private TimeSpan _intervalStart;
    private int _arrived;
    private int _started;
    private TimeSpan _startedAt;
    private TimeSpan _droppedAt;

    /// <summary>How long the last request that was dropped in this interval had waited; null if none was.</summary>
    private TimeSpan? _droppedAfter;

    /// <summary>When the limit reaches its target; null without overload.</summary>
    private TimeSpan? _targetAt;

    public void OnArrived() => _arrived++;

    public void OnStarted(TimeSpan now)
    {
        _started++;
        _startedAt = now;
    }

    public void OnDropped(TimeSpan waited, bool hasGrown, TimeSpan now)
    {
        // This request came with little time left, so this queue is not the one that is too long.
        if (waited < target)
        {
            return;
        }

        // A standing queue near the target exceeds it by chance. That must not start the shedding seconds after a flood has ended.
        if (_targetAt is null && waited < Hysteresis * target)
        {
            return;
        }

        // The queue is draining, or has only stalled. At a low rate, one interval could still look like overload by chance.
        if (_targetAt is null && !hasGrown)
        {
            return;
        }

        // A burst that came before the first drop says nothing about the load now.
        if (_targetAt is null && _droppedAfter is null)
        {
            BeginInterval(now);
        }

        _droppedAfter = waited;
        _droppedAt = now;
    }

    /// <summary>Counts a request that has started, and that the next queue has then dropped.</summary>
    public void OnShed(TimeSpan waited, bool hasGrown, TimeSpan now)
    {
        OnDropped(waited, hasGrown, now);
        _started--;
    }

    public bool IsExceeded(TimeSpan waited, TimeSpan now)
    {
        if (now - _intervalStart >= Interval)
        {
            // At a low rate, an interval may have no drop by chance. The queue would then have to fill up again.
            var isGrowing = _droppedAfter is not null && _arrived - _started >= minExcess;
            var staysShort = now >= _targetAt && now - _droppedAt < 2 * Interval;
            var isOverloaded = (isGrowing || staysShort) && now - _startedAt < OutageAfter;
            _targetAt = isOverloaded ? _targetAt ?? now + ((_droppedAfter - target) / Descent) : null;
            BeginInterval(now);
        }

        return _targetAt is { } targetAt && waited > target && waited > target + (Descent * (targetAt - now));
    }

    private void BeginInterval(TimeSpan now)
    {
        _intervalStart = now;
        _arrived = 0;
        _started = 0;
        _droppedAfter = null;
    }
}
