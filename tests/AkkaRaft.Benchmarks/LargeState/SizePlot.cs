using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Benchmarks.TypedHost;
using ScottPlot;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>Plots the typed host's throughput and its longest command against the size of the state.</summary>
internal sealed class SizePlot(string program, Figures figures)
{
    private const int Callers = 64;
    private const double WarmUpSeconds = 12;

    private static readonly int[] Sizes = [10_000, 100_000, 1_000_000, 3_000_000];

    private readonly List<Point> _points = [];

    public async Task MeasureAsync(CancellationToken cancellation)
    {
        foreach (var records in Sizes)
        {
            await MeasureAsync(records, StateKind.Immutable, cancellation);
            await MeasureAsync(records, StateKind.Mutable, cancellation);
        }
    }

    public void Save(string file)
    {
        var plots = new Multiplot { Layout = new ScottPlot.MultiplotLayouts.Columns() };
        plots.AddPlots(2);
        Draw(plots.GetPlot(0), "Commands per second, 64 callers", result => result.CommandsPerSecond);
        Draw(plots.GetPlot(1), "Longest command, ms", result => result.LongestMilliseconds);
        plots.SavePng(file, 1040, 380);
        Console.WriteLine($"The plot is in {file}");
    }

    private async Task MeasureAsync(int records, StateKind state, CancellationToken cancellation)
    {
        using var cluster = new HostCluster(program, records, state);
        await cluster.StartAsync(cancellation);
        await cluster.FillAsync(cancellation);
        await cluster.LoadAsync(Callers, WarmUpSeconds, cancellation);

        // Snapshots of a larger state are rarer, so its measurement takes longer.
        var load = await cluster.LoadAsync(Callers, seconds: 15 + (records / 50_000), cancellation);
        var kind = state == StateKind.Mutable ? "Dictionary" : "ImmutableDictionary";
        _points.Add(new Point(kind, records, load.Result));
        figures.Add(new Row($"{records} records: commands/s"), kind, load.Result.CommandsPerSecond);
        figures.Add(new Row($"{records} records: longest command, ms"), kind, load.Result.LongestMilliseconds);
        figures.Add(new Row($"{records} records: memory of the leader, MB"), kind, load.LeaderBytes / Figures.Megabyte);
    }

    private void Draw(Plot plot, string title, Func<HostResult, double> figure)
    {
        foreach (var kind in _points.GroupBy(point => point.Kind))
        {
            var line = plot.Add.Scatter(
                kind.Select(point => Math.Log10(point.Records)).ToArray(), kind.Select(point => figure(point.Result)).ToArray());
            line.LegendText = kind.Key;
            line.LineWidth = 2;
        }

        plot.Title(title);
        plot.XLabel("records");
        plot.Axes.Bottom.TickGenerator = new ScottPlot.TickGenerators.NumericManual(
            [.. Sizes.Select(size => Math.Log10(size))], [.. Sizes.Select(size => $"{size:n0}")]);

        // The margins leave room for the last label and for the legend.
        plot.Axes.SetLimits(3.8, 6.8, 0, 1.4 * _points.Max(point => figure(point.Result)));
        plot.ShowLegend(Alignment.UpperLeft);
    }

    private sealed record Point(string Kind, int Records, HostResult Result);
}
