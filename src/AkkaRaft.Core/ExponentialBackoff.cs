namespace AkkaRaft.Core;

/// <summary>The growing delay between attempts. The delays of timers are replicated state, so the results must never change.</summary>
internal static class ExponentialBackoff
{
    /// <summary>A shift takes its count modulo 64.</summary>
    private const int MaxShift = 63;

    /// <summary>Doubles a delay a number of times, up to a limit. It never overflows.</summary>
    public static TimeSpan Double(TimeSpan delay, TimeSpan longest, int times = 1)
    {
        var shift = Math.Min(times, MaxShift);
        return delay.Ticks <= longest.Ticks >> shift ? TimeSpan.FromTicks(delay.Ticks << shift) : longest;
    }
}
