using System.Diagnostics;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>Finds the longest interval between two marks from any threads. Its creation is the first mark.</summary>
internal sealed class PauseMeter
{
    private long _last = Stopwatch.GetTimestamp();
    private long _longest;

    public TimeSpan Longest => Stopwatch.GetElapsedTime(0, Volatile.Read(ref _longest));

    public void Mark()
    {
        // A thread that was preempted after reading the clock must not move the last mark back.
        var now = Stopwatch.GetTimestamp();
        Raise(ref _longest, now - Raise(ref _last, now));
    }

    /// <returns>The previous value.</returns>
    private static long Raise(ref long maximum, long value)
    {
        var known = Volatile.Read(ref maximum);
        while (value > known && Interlocked.CompareExchange(ref maximum, value, known) != known)
        {
            known = Volatile.Read(ref maximum);
        }

        return known;
    }
}
