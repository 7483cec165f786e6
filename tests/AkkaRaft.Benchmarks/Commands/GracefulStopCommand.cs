using System.CommandLine;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>graceful-stop</c>: what digests cost a typed host while it runs, and while its leader stops.</summary>
internal sealed class GracefulStopCommand
{
    private const string Name = "graceful-stop";

    private readonly Option<string> _baseline = new("--baseline") { Description = "The commit to compare with.", Required = true };
    private readonly Option<int[]> _records = Measures.Many("--records", "The sizes of the states.", 1000, 1_000_000);
    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many turns each build takes at each load.", 9, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each turn takes.", 4.0, 1);
    private readonly Option<double> _warmUp = Measures.Number("--warm-up", "How many seconds of load each build gets first.", 40.0, 0);
    private readonly Option<int> _stops = Measures.Number("--stops", "How often each build's leader is stopped.", 5, 0);

    public static Command Create()
    {
        var stop = new GracefulStopCommand();
        var command = new Command(Name, "A typed host's rate, and the longest write while its leader stops, next to an earlier commit.")
        {
            stop._baseline, stop._records, stop._repeats, stop._seconds, stop._warmUp, stop._stops,
        };
        command.SetAction(stop.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        var builds = Path.Combine(folder, "builds");
        var current = Build.OfCheckout(builds);
        var baseline = Build.OfCommit(parsed.GetRequiredValue(_baseline), builds);
        foreach (var records in parsed.GetRequiredValue(_records))
        {
            var figures = new Figures(new ReportFolder(folder), $"{Name}-{records}");
            using var pair = new HostPair(current, baseline, records, figures, parsed.GetValue(_seconds));
            await pair.PrepareAsync(parsed.GetValue(_warmUp), cancellation);
            await pair.MeasureRatesAsync(parsed.GetValue(_repeats), cancellation);
            await pair.MeasureStopsAsync(parsed.GetValue(_stops), cancellation);
            pair.Print();
        }
    }
}
