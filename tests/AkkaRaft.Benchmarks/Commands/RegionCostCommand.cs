using System.CommandLine;
using AkkaRaft.Benchmarks.Groups;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>region-cost</c>: the throughput, first start and memory of a region, next to an earlier commit.</summary>
internal sealed class RegionCostCommand
{
    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many times each figure is measured.", 3, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each load takes.", 4.0, 0.1);

    private readonly Option<string> _baseline = new("--baseline")
    {
        Description = "The commit to compare with.",
        DefaultValueFactory = _ => "35c30b0f",
    };

    private readonly Option<Part[]> _parts = new("--parts")
    {
        Description = "What to measure. Each part takes less than five minutes.",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => Enum.GetValues<Part>(),
    };

    private enum Part
    {
        Commands,
        Start,
        Memory,
    }

    public static Command Create()
    {
        var cost = new RegionCostCommand();
        var command = new Command("region-cost", "The throughput, first start and memory of a region, next to an earlier commit.")
        {
            cost._baseline, cost._repeats, cost._seconds, cost._parts,
        };
        command.SetAction(cost.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        var current = Build.OfCheckout(Path.Combine(folder, "builds"));
        var baseline = Build.OfCommit(parsed.GetRequiredValue(_baseline), Path.Combine(folder, "builds"));
        var figures = new Figures(new ReportFolder(folder), "region-cost");
        var costs = new RegionCosts([current, baseline], figures, parsed.GetValue(_repeats));
        var filled = Path.Combine(folder, "states", $"region-{baseline.Label}");
        foreach (var part in parsed.GetRequiredValue(_parts))
        {
            cancellation.ThrowIfCancellationRequested();
            await (part switch
            {
                Part.Commands => costs.MeasureCommandsAsync(parsed.GetValue(_seconds)),
                Part.Start => costs.MeasureStartAsync(),
                _ => costs.MeasureMemoryAsync(filled, cancellation),
            });
        }

        costs.Print();
    }
}
