using AkkaRaft.Benchmarks.Application;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Features;

/// <summary>One order on AkkaRaft, and right afterwards on etcd.</summary>
internal sealed record Round(Interface Interface, Order Order, Sample Ours, Sample Etcd)
{
    /// <summary>Leases that are only held are renewed at the same rate on both sides. So their figure is the nodes' CPU time.</summary>
    public double Ratio => Order.Feature == FeatureTable.HoldLeases ? Ours.NodeCores / Etcd.NodeCores : Ours.Rate / Etcd.Rate;
}

/// <summary>The figures of <c>features</c>: a row for each feature, and a column for each interface.</summary>
internal sealed class FeatureTable
{
    public const string HoldLeases = "hold-leases";

    private readonly List<Round> _rounds = [];

    public IReadOnlyList<Round> Rounds => _rounds;

    public void Add(Interface measured, Order order, Sample ours, Sample etcd)
    {
        var round = new Round(measured, order, ours, etcd);
        _rounds.Add(round);
        Console.WriteLine(
            $"{measured,-14} {order.Feature,-15} {order.Bytes,5} B {order.Callers,5} callers {Layout.Fine(round.Ratio),5}"
            + $"  {Describe(ours)}  etcd {Describe(etcd)}");
    }

    public void Print()
    {
        var columns = _rounds.Select(round => round.Interface).Distinct().ToList();
        var rows = _rounds.GroupBy(round => $"{round.Order.Feature}, {round.Order.Bytes} B");
        Layout.Print(
            $"Operations per second relative to etcd, for each number of callers. For {HoldLeases}: CPU time, so lower is better",
            ["feature", .. columns.Select(column => $"{column}")],
            rows.Select(row => (IReadOnlyList<string>)
                [row.Key, .. columns.Select(column => CellOf([.. row.Where(round => round.Interface == column)]))]));
    }

    private static string CellOf(List<Round> rounds)
    {
        var medians = rounds.GroupBy(round => round.Order.Callers).Select(same => Statistics.Median(same.Select(round => round.Ratio)));
        var hasErrors = rounds.Exists(round => round.Ours.Result.Errors + round.Etcd.Result.Errors > 0);
        return string.Join("; ", medians.Select(Layout.Fine)) + (hasErrors ? " ERRORS" : "");
    }

    private static string Describe(Sample sample)
    {
        var (result, usage) = sample;
        var operations = Math.Max(1, result.Operations);
        return $"{Layout.Round(sample.Rate),6} ops/s, CPU us/op: nodes {Layout.Round(1e6 * usage.NodeCpuSeconds.Sum() / operations),4}"
            + $" callers {Layout.Round(1e6 * usage.LoadCpuSeconds / operations),4}"
            + $" {Layout.Note(result.Errors, usage.OtherShare, usage.StolenShare)} {result.FirstError}".TrimEnd();
    }
}
