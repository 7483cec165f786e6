using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.EtcdApi;

/// <summary>What is measured. The limits apply to its ratio to etcd's figure, or to the same system's figure <c>Baseline</c>.</summary>
internal sealed record Figure(string Name, double? AtLeast = null, double? AtMost = null, string? Baseline = null);

/// <summary>One measurement. <c>P99</c> is in milliseconds, and CPU times are in microseconds per operation.</summary>
internal sealed record ApiSample(Figure Figure, string System, double Value, double P99, long Operations, Usage Usage, string? Failure)
{
    /// <summary>A sample is marked as busy if other processes have used more cores than this.</summary>
    private const double MaxOtherCores = 0.15;

    public double NodeCpu => 1e6 * Usage.NodeCpuSeconds.Sum() / Math.Max(1, Operations);

    public double BusiestNodeCpu => 1e6 * Usage.NodeCpuSeconds.Max() / Math.Max(1, Operations);

    public double ClientCpu => 1e6 * Usage.LoadCpuSeconds / Math.Max(1, Operations);

    public bool IsBusy => Usage.OtherCores > MaxOtherCores;

    public override string ToString() =>
        $"{System,-8} {Figure.Name,-50} {Value,9:n1}  p99 {P99:n1} ms  CPU us/op: nodes {NodeCpu:n0} (busiest {BusiestNodeCpu:n0}),"
        + $" client {ClientCpu:n0}  {Usage.NodeResidentBytes.Max() / 1e6:n0} MB  stolen {Layout.Percent(Usage.StolenShare)}"
        + (IsBusy ? "  BUSY" : "") + (Failure is null ? "" : $"  FAILED: {Failure}");
}

/// <summary>All figures of <c>etcd-api</c>. A figure is the median of its samples, and a ratio divides two medians.</summary>
internal sealed record ApiReport(MachineFacts Machine, ApiPlan Plan, IReadOnlyList<ApiSample> Samples)
{
    public void Print() => Layout.Print(
        "The etcd API: medians",
        ["", "system", "value", "p99 ms", "nodes CPU us/op", "client CPU us/op", "ratio", "target", "note"],
        from figure in Samples.GroupBy(sample => sample.Figure)
        from system in figure.GroupBy(sample => sample.System)
        select Row(figure.Key, system.Key, [.. system]));

    private static double Median(IEnumerable<ApiSample> samples, Func<ApiSample, double> value) => Statistics.Median(samples.Select(value));

    private string[] Row(Figure figure, string system, ApiSample[] samples)
    {
        var other = figure.Baseline is { } name ? (name, system) : (figure.Name, SystemUnderTest.EtcdLabel);
        var baseline = Median(Samples.Where(each => (each.Figure.Name, each.System) == other), each => each.Value);
        var value = Median(samples, each => each.Value);
        double? ratio = baseline > 0 ? value / baseline : null;
        var isMet = ratio >= figure.AtLeast || ratio <= figure.AtMost;
        var applies = system != SystemUnderTest.EtcdLabel && baseline > 0 && (figure.AtLeast ?? figure.AtMost) is not null;
        var limit = figure.AtLeast is null ? $"at most {figure.AtMost}" : $"at least {figure.AtLeast}";
        return
        [
            figure.Name, system, $"{value:n1}", $"{Median(samples, each => each.P99):n1}", $"{Median(samples, each => each.NodeCpu):n0}",
            $"{Median(samples, each => each.ClientCpu):n0}", $"{ratio:n2}",
            applies ? $"{limit}: {(isMet ? "met" : "MISSED")}" : "",
            samples.Any(each => each.Failure is not null) ? "FAILED" : samples.Any(each => each.IsBusy) ? "BUSY" : "",
        ];
    }
}
