using System.CommandLine;
using AkkaRaft.Benchmarks.Groups;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>groups</c>: a region with many groups on three hosts, next to one with a single group and to Sharding.</summary>
internal static class GroupsCommand
{
    private enum Part
    {
        Idle,
        Throughput,
        Failover,
        Sharding,
    }

    public static Command Create()
    {
        var rounds = Measures.Number("--rounds", "How often each load and each kill is measured.", 5, 1);
        var seconds = Measures.Number("--seconds", "The length of each load.", 2.0, 0.1);
        var parts = new Option<Part[]>("--parts")
        {
            Description = "What to measure.",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => Enum.GetValues<Part>(),
        };
        var command = new Command("groups", "Measures a region with many Raft groups.") { rounds, seconds, parts };
        command.SetAction((parsed, cancellation) =>
            RunAsync(new GroupMeasures(parsed.GetValue(rounds), parsed.GetValue(seconds)), parsed.GetRequiredValue(parts), cancellation));
        return command;
    }

    private static async Task RunAsync(GroupMeasures measures, Part[] parts, CancellationToken cancellation)
    {
        foreach (var part in parts)
        {
            cancellation.ThrowIfCancellationRequested();
            await (part switch
            {
                Part.Idle => measures.IdleAsync(cancellation),
                Part.Throughput => measures.ThroughputAsync(),
                Part.Failover => measures.FailoverAsync(),
                _ => measures.ShardingAsync(),
            });
        }

        Tables.Print("A region on three hosts", ["", "measured", "baseline", "ratio", "target", ""], measures.Figures.Select(RowOf));
    }

    private static IReadOnlyList<string> RowOf(GroupFigure figure) =>
    [
        figure.Name, TextOf(figure.Value), TextOf(figure.Baseline), $"{figure.Ratio:0.000}",
        $"{(figure.IsMinimum ? "at least" : "at most")} {figure.Target}", figure.IsMet ? "met" : "MISSED",
    ];

    private static string TextOf(double value) => value < 100 ? Tables.Fine(value) : Tables.Round(value);
}
