namespace AkkaRaft.Core.Admission;

/// <summary>Tells the drops that follow a stall from those of overload. All times are monotonic.</summary>
/// <remarks>
/// Callers who wait for their answers send again at once when they are rejected. So shedding that a stall had started would never end.
/// Their number is constant, and a stall hits only the requests that were already waiting. Overload has neither property.
/// </remarks>
internal sealed class StallDetector
{
    /// <summary>The most requests that have been waiting or in progress at once, since the queue was last empty.</summary>
    private int _peak;

    private TimeSpan _peakAt;

    /// <summary>When the current series of drops began. A series ends if nothing is dropped during a request's whole wait.</summary>
    private TimeSpan _firstDropAt;

    private TimeSpan _lastDropAt = TimeSpan.MinValue;

    /// <summary>Records an arrival. The counts do not include it.</summary>
    public void OnArrived(int waiting, int inProgress, TimeSpan now)
    {
        if (waiting == 0 || waiting + inProgress > _peak)
        {
            _peak = waiting + inProgress;
            _peakAt = now;
        }
    }

    public void OnDropped(TimeSpan arrivedAt, TimeSpan now)
    {
        if (arrivedAt > _lastDropAt)
        {
            _firstDropAt = now;
        }

        _lastDropAt = now;
    }

    /// <summary>Whether a stall explains the drop of a request: it arrived after the peak, and before the first drop.</summary>
    public bool Explains(TimeSpan arrivedAt) => _peakAt <= arrivedAt && arrivedAt <= _firstDropAt;
}
