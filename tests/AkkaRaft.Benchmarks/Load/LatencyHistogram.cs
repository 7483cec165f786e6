using System.Diagnostics;
using System.Numerics;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>A thread-safe histogram. Each bucket is 1/128 of its value wide, so percentiles are accurate to 1 %.</summary>
internal sealed class LatencyHistogram
{
    private const int PrecisionBits = 7;
    private const int BucketsOfOctave = 1 << PrecisionBits;
    private readonly long[] _counts = new long[(64 - PrecisionBits) * BucketsOfOctave];
    private long _longestTicks;
    private long _sumTicks;

    public long Count => _counts.Sum();

    /// <summary>Records a latency, in ticks of <see cref="Stopwatch"/>.</summary>
    public void Record(long ticks)
    {
        ticks = Math.Max(0, ticks);
        Interlocked.Increment(ref _counts[BucketOf(ticks)]);
        Interlocked.Add(ref _sumTicks, ticks);
        for (var longest = Interlocked.Read(ref _longestTicks); ticks > longest; longest = Interlocked.Read(ref _longestTicks))
        {
            Interlocked.CompareExchange(ref _longestTicks, ticks, longest);
        }
    }

    /// <summary>The latency in milliseconds at a quantile from 0 to 1, or 0 if nothing was recorded.</summary>
    public double Percentile(double share)
    {
        var rank = Math.Max(1, (long)Math.Ceiling(share * Count));
        for (var (bucket, seen) = (0, 0L); bucket < _counts.Length; bucket++)
        {
            seen += _counts[bucket];
            if (seen >= rank)
            {
                return Milliseconds(Math.Min(HighestOf(bucket), _longestTicks));
            }
        }

        return 0;
    }

    public Latencies Summary()
    {
        var mean = Count == 0 ? 0 : Milliseconds(_sumTicks / (double)Count);
        return new Latencies(mean, Percentile(0.5), Percentile(0.99), Percentile(0.999), Milliseconds(_longestTicks));
    }

    private static double Milliseconds(double ticks) => ticks * 1000 / Stopwatch.Frequency;

    // Values in the first octave get one bucket each. All later octaves have the same number of buckets.
    private static int BucketOf(long ticks)
    {
        if (ticks < BucketsOfOctave)
        {
            return (int)ticks;
        }

        var shift = BitOperations.Log2((ulong)ticks) - PrecisionBits;
        return (shift * BucketsOfOctave) + (int)(ticks >> shift);
    }

    private static long HighestOf(int bucket)
    {
        if (bucket < 2 * BucketsOfOctave)
        {
            return bucket;
        }

        var shift = (bucket / BucketsOfOctave) - 1;
        return (((long)(bucket - (shift * BucketsOfOctave)) + 1) << shift) - 1;
    }
}

/// <summary>Latencies in milliseconds.</summary>
internal sealed record Latencies(double Mean, double P50, double P99, double P999, double Longest);
