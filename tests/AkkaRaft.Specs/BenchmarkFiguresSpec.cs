using System.Diagnostics;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;

namespace AkkaRaft.Specs;

/// <summary>The figures of the benchmarks are those that were measured.</summary>
public sealed class BenchmarkFiguresSpec
{
    private const double Precision = 0.01;

    [Theory]
    [InlineData(0.5, 500)]
    [InlineData(0.99, 990)]
    [InlineData(0.999, 999)]
    [InlineData(1, 1000)]
    public void A_percentile_is_exact_to_a_hundredth(double share, double milliseconds)
    {
        var histogram = new LatencyHistogram();
        for (var each = 1; each <= 1000; each++)
        {
            histogram.Record(each * Stopwatch.Frequency / 1000);
        }

        Assert.InRange(histogram.Percentile(share), milliseconds * (1 - Precision), milliseconds * (1 + Precision));
        Assert.Equal(1000, histogram.Count);
        Assert.Equal(500.5, histogram.Summary().Mean, tolerance: 0.1);
    }

    [Fact]
    public void Nothing_recorded_is_zero() => Assert.Equal(new Latencies(0, 0, 0, 0, 0), new LatencyHistogram().Summary());

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(127)]
    [InlineData(128)]
    [InlineData(long.MaxValue)]
    public void Every_number_of_ticks_has_its_bucket(long ticks)
    {
        var histogram = new LatencyHistogram();
        histogram.Record(ticks);

        Assert.Equal(ticks * 1000.0 / Stopwatch.Frequency, histogram.Percentile(0.5), tolerance: ticks * Precision);
    }

    [Fact]
    public void Other_work_is_what_processes_had_less_the_programs_own()
    {
        var before = MachineLoad.Parse("cpu  1000 0 500 8000 100 50 50 300 0 0");
        var after = MachineLoad.Parse("cpu  1300 0 600 8300 100 100 100 500 0 0");

        Assert.Equal(0.2, after.OtherShare(before, ownSeconds: 2), tolerance: 1e-9);
        Assert.Equal(0.2, after.StolenShare(before), tolerance: 1e-9);
        Assert.Equal(0, after.OtherShare(before, ownSeconds: 5), tolerance: 1e-9);
    }
}
