using System.CommandLine;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Benchmarks.WarmUp;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>warm-up</c>: the start, the first minute and the memory of published nodes, next to an earlier commit.</summary>
internal sealed class WarmUpCommand
{
    private const string Name = "warm-up";

    private readonly Option<string> _baseline = new("--baseline") { Description = "The commit to compare with.", Required = true };
    private readonly Option<int> _pairs = Measures.Number("--pairs", "How many times each build is measured.", 5, 1);
    private readonly Option<Part[]> _parts = Measures.Many("--parts", "What to measure.", Part.Host, Part.Program);

    private enum Part
    {
        Host,
        Program,
    }

    public static Command Create()
    {
        var warmUp = new WarmUpCommand();
        var command = new Command(Name, "The start, the first minute and the memory of published nodes, next to an earlier commit.")
        {
            warmUp._baseline, warmUp._pairs, warmUp._parts,
        };
        command.SetAction(warmUp.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        var output = new ReportFolder(folder);
        var table = new WarmUpTable(new Figures(output, Name));
        var current = Build.OfCheckout(Path.Combine(folder, "builds"));
        var baseline = Build.OfCommit(parsed.GetRequiredValue(_baseline), Path.Combine(folder, "builds"));
        var turns = Enumerable.Range(0, parsed.GetValue(_pairs))
            .SelectMany<int, Build>(pair => pair % 2 == 0 ? [current, baseline] : [baseline, current]).ToList();

        var parts = parsed.GetRequiredValue(_parts);
        if (parts.Contains(Part.Host))
        {
            // Both are published first, so that no build separates the two runs of a pair.
            var hosts = turns.ConvertAll(build => (build.Label, build.TemplateHost));
            await WarmUpTable.WarmUpClientAsync(current.TemplateHost, cancellation);
            var plot = output.FileOf(Name, "png");
            foreach (var (label, host) in hosts)
            {
                await table.MeasureHostAsync(label, host, cancellation);

                // As with the figures, an interrupted run keeps its partial results.
                table.SavePlot(plot);
            }

            Console.WriteLine($"The plot is in {plot}");
        }

        if (parts.Contains(Part.Program))
        {
            foreach (var (label, program) in turns.ConvertAll(build => (build.Label, build.Node)))
            {
                await table.MeasureProgramAsync(label, program, cancellation);
            }
        }

        table.Print([current.Label, baseline.Label]);
    }
}
