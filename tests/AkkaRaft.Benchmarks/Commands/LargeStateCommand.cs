using System.CommandLine;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>large-state</c>: speed, memory and start time with a large state, next to an earlier commit and etcd.</summary>
internal sealed class LargeStateCommand
{
    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many times each figure is measured.", 3, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each long load takes.", 300.0, 1);

    private readonly Option<string> _baseline = new("--baseline")
    {
        Description = "The commit to compare with.",
        Required = true,
    };

    private readonly Option<string> _etcd = new("--etcd")
    {
        Description = "The program etcd. etcdctl must be in the same folder.",
        DefaultValueFactory = _ => "etcd",
    };

    private readonly Option<Part[]> _parts = new("--parts")
    {
        Description = "What to measure.",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [Part.Typed, Part.Store, Part.Sizes],
    };

    private enum Part
    {
        Typed,
        Store,
        Sizes,
    }

    public static Command Create()
    {
        var large = new LargeStateCommand();
        var command = new Command("large-state", "Speed, memory and start time with a large state, next to an earlier commit and etcd.")
        {
            large._baseline, large._etcd, large._repeats, large._seconds, large._parts,
        };
        command.SetAction(large.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var parts = parsed.GetRequiredValue(_parts);
        var repeats = parsed.GetValue(_repeats);
        var seconds = parsed.GetValue(_seconds);
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        var output = new ReportFolder(folder);
        var figures = new Figures(output, "large-state");

        // Find and build all programs first, so that a missing one does not end the run after an hour.
        var etcd = parts.Contains(Part.Store) ? SystemOptions.FindEtcd(parsed.GetRequiredValue(_etcd)) : null;
        var current = Build.OfCheckout(Path.Combine(folder, "builds"));
        var baseline = Build.OfCommit(parsed.GetRequiredValue(_baseline), Path.Combine(folder, "builds"));
        var typed = parts.Contains(Part.Typed)
            ? new TypedTable([new(current.Label, current.Host), new(baseline.Label, baseline.Host)], figures, repeats, seconds)
            : null;
        var store = etcd is null
            ? null
            : new StoreTable(SystemsOf(current, baseline, etcd), figures, repeats, loadSeconds: seconds / 5);
        var sizes = parts.Contains(Part.Sizes) ? new SizePlot(current.Host, figures) : null;

        if (store is not null)
        {
            await store.MeasureAsync(cancellation);
        }

        if (typed is not null)
        {
            await typed.MeasureAsync(cancellation);
        }

        if (sizes is not null)
        {
            await sizes.MeasureAsync(cancellation);
            sizes.Save(output.FileOf("large-state", "png"));
        }

        typed?.Print();
        store?.Print();
    }

    private static List<SystemUnderTest> SystemsOf(Build current, Build baseline, string etcd) =>
    [
        new(current.Label, SystemKind.AkkaRaft, current.Node),
        new(baseline.Label, SystemKind.AkkaRaft, baseline.Node),
        new(SystemUnderTest.EtcdLabel, SystemKind.Etcd, etcd),
    ];
}
