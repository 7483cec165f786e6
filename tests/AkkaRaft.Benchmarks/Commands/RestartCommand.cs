using System.CommandLine;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>restart</c>: the time from the start of three killed nodes with a million keys to the next write, next to etcd.</summary>
internal sealed class RestartCommand
{
    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many times each system is restarted.", 3, 0);
    private readonly Option<string?> _baseline = new("--baseline") { Description = "A commit to compare with." };

    private readonly Option<string> _etcd = new("--etcd")
    {
        Description = "The program etcd.",
        DefaultValueFactory = _ => "etcd",
    };

    private readonly Option<string[]> _refill = new("--refill")
    {
        Description = "The columns whose kept states are filled again: this, etcd, or the baseline's commit.",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [],
    };

    public static Command Create()
    {
        var restart = new RestartCommand();
        var command = new Command("restart", "Restart time with a million keys, next to etcd. The filled states are kept for later runs.")
        {
            restart._baseline, restart._etcd, restart._repeats, restart._refill,
        };
        command.SetAction(restart.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var repeats = parsed.GetValue(_repeats);
        var etcd = Path.GetFullPath(SystemOptions.FindEtcd(parsed.GetRequiredValue(_etcd)));
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        List<Build> builds = [Build.OfCheckout(Path.Combine(folder, "builds"))];
        if (parsed.GetValue(_baseline) is { } baseline)
        {
            builds.Add(Build.OfCommit(baseline, Path.Combine(folder, "builds")));
        }

        var table = new RestartTable(builds, etcd, Path.Combine(folder, "states"), new Figures(new ReportFolder(folder), "restart"));
        await table.FillAsync(parsed.GetRequiredValue(_refill), cancellation);
        await table.MeasureAsync(repeats, cancellation);
        table.Print(repeats);
    }
}
