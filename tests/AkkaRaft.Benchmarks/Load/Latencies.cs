using System.Diagnostics;
using HdrHistogram;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>Latencies in milliseconds.</summary>
internal sealed record Latencies(double Mean, double P50, double P99, double P999, double Longest)
{
    /// <summary>Creates a thread-safe histogram for ticks of <see cref="Stopwatch"/>. Every request times out long before an hour.</summary>
    public static HistogramBase NewHistogram() =>
        new LongConcurrentHistogram(lowestTrackableValue: 1, TimeStamp.Hours(1), numberOfSignificantValueDigits: 3);

    public static Latencies Of(HistogramBase ticks)
    {
        if (ticks.TotalCount == 0)
        {
            return new Latencies(0, 0, 0, 0, 0);
        }

        return new Latencies(
            Milliseconds(ticks.GetMean()),
            Milliseconds(ticks.GetValueAtPercentile(50)),
            Milliseconds(ticks.GetValueAtPercentile(99)),
            Milliseconds(ticks.GetValueAtPercentile(99.9)),
            Milliseconds(ticks.GetMaxValue()));
    }

    private static double Milliseconds(double ticks) => ticks * 1000 / Stopwatch.Frequency;
}
