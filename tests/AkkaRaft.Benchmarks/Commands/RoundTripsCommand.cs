using System.CommandLine;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>round-trips</c>: what it costs a typed host to compare its commands and snapshots with what is read back.</summary>
internal sealed class RoundTripsCommand
{
    private const string Name = "round-trips";

    private readonly Option<string> _baseline = new("--baseline") { Description = "The commit to compare with.", Required = true };
    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many turns each build takes at each load.", 15, 0);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each turn takes.", 1.5, 1);
    private readonly Option<double> _warmUp = Measures.Number("--warm-up", "How many seconds of each load each build gets first.", 24.0, 0);
    private readonly Option<int> _records = Measures.Number("--records", "The size of the state for the snapshots.", 1_000_000, 1);
    private readonly Option<int> _snapshots = Measures.Number("--snapshots", "How many snapshots each build takes of each state.", 5, 0);

    public static Command Create()
    {
        var trips = new RoundTripsCommand();
        var command = new Command(Name, "A typed host's rate with and without lists, and its snapshots, next to an earlier commit.")
        {
            trips._baseline, trips._repeats, trips._seconds, trips._warmUp, trips._records, trips._snapshots,
        };
        command.SetAction(trips.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        var builds = Path.Combine(folder, "builds");
        var costs = new RoundTripCosts(
            [Build.OfCheckout(builds), Build.OfCommit(parsed.GetRequiredValue(_baseline), builds)],
            new Figures(new ReportFolder(folder), Name));
        if (parsed.GetValue(_repeats) is > 0 and var repeats)
        {
            await costs.MeasureRatesAsync(parsed.GetValue(_warmUp), parsed.GetValue(_seconds), repeats, cancellation);
        }

        if (parsed.GetValue(_snapshots) is > 0 and var snapshots)
        {
            await costs.MeasureSnapshotsAsync(StateKind.Immutable, parsed.GetValue(_records), snapshots, cancellation);
            await costs.MeasureSnapshotsAsync(StateKind.Mutable, parsed.GetValue(_records), snapshots, cancellation);
        }

        costs.Print();
    }
}
