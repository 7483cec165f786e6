namespace AkkaRaft.Diagnostics;

/// <summary>Admits a number of log lines in each period. It is thread-safe.</summary>
internal sealed class LineBudget(int lines, TimeSpan period)
{
    private readonly Lock _gate = new();
    private TimeSpan _periodEnd;
    private int _left;

    /// <summary>Returns whether a line may be logged, and whether it is the last one of this period.</summary>
    public bool TryTake(TimeSpan now, out bool isLast)
    {
        lock (_gate)
        {
            if (now >= _periodEnd)
            {
                _periodEnd = now + period;
                _left = lines;
            }

            isLast = _left == 1;
            if (_left == 0)
            {
                return false;
            }

            _left--;
            return true;
        }
    }
}
