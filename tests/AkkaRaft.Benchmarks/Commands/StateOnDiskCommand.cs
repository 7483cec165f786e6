using System.CommandLine;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>state-on-disk</c>: memory, restart time and speed with tables on disk.</summary>
internal sealed class StateOnDiskCommand
{
    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many turns the compared states take.", 3, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each load takes.", 45.0, 1);
    private readonly Option<bool> _plot = new("--plot") { Description = "Measure two more states, and draw the guide's plot." };
    private readonly Option<string?> _baseline = new("--baseline") { Description = "Only compare five million rows with this commit." };

    public static Command Create()
    {
        var disk = new StateOnDiskCommand();
        var command = new Command("state-on-disk", "Memory, restart time and speed with tables on disk, next to a state in memory.")
        {
            disk._repeats, disk._seconds, disk._plot, disk._baseline,
        };
        command.SetAction(disk.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        const string name = "state-on-disk";
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        var output = new ReportFolder(folder);
        var builds = Path.Combine(folder, "builds");
        var host = Build.OfCheckout(builds).Host;
        var tables = new DiskTables(host, Path.Combine(folder, name), new Figures(output, name), parsed.GetValue(_seconds));
        if (parsed.GetValue(_baseline) is { } commit)
        {
            await tables.CompareAsync(Build.OfCommit(commit, builds), parsed.GetValue(_repeats), cancellation);
            return;
        }

        await tables.MeasureAsync(parsed.GetValue(_repeats), parsed.GetValue(_plot), cancellation);
        tables.Print();
        if (parsed.GetValue(_plot))
        {
            tables.SavePlot(output.FileOf(name, "png"));
        }
    }
}
