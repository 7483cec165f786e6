namespace AkkaRaft.Simulation;

/// <summary>A server's monotonic clock. It has its own origin, and a rate that may drift and change.</summary>
internal sealed class LocalClock(long origin)
{
    /// <summary>The fastest that any clock is made to run.</summary>
    public const double FastestRate = 2.2;

    private long _since;
    private long _at = origin;

    /// <summary>Its rate; 1 means no drift.</summary>
    public double Rate { get; private set; } = 1;

    public TimeSpan At(long now) => TimeSpan.FromTicks(_at + (long)((now - _since) * Rate));

    /// <summary>Advances only this clock, while the world's time stands still.</summary>
    public void Advance(long time) => _at += time;

    public void SetRate(long now, double rate)
    {
        _at = At(now).Ticks;
        _since = now;
        Rate = rate;
    }

    /// <summary>The real time until this clock has advanced by a duration, rounded up so that a timer never fires early.</summary>
    public long RealTime(TimeSpan after) => (long)Math.Ceiling(after.Ticks / Rate) + 1;
}
