using System.CommandLine;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>compare</c>: throughput, latency and cost of all systems, measured alternately.</summary>
internal static class CompareCommand
{
    private const string Name = "compare";

    public static Command Create()
    {
        var workloads = new Option<Workload[]>("--workload")
        {
            Description = "What clients do: sets, gets or mixed (nine gets for one set); may be several.",
            DefaultValueFactory = _ => [Workload.Sets, Workload.Gets, Workload.Mixed],
            AllowMultipleArgumentsPerToken = true,
        };
        var clients = new Option<int[]>("--clients")
        {
            Description = "How many operations are in progress at once; may be several.",
            DefaultValueFactory = _ => [1, 16, 64, 256, 1000],
            AllowMultipleArgumentsPerToken = true,
        };
        var repeats = Measures.Number("--repeats", "How often each system is measured.", 3, 1);
        var settle = Measures.Number(
            "--settle",
            "For how many seconds each cluster has load before anything is measured; programs of .NET compile meanwhile.",
            30.0,
            0);
        var warmUp = Measures.Number("--warm-up", "How many seconds of load go ahead of each measured time.", 1.0, 0);
        var seconds = Measures.Number("--seconds", "How many seconds are measured.", 3.0, 0.1);
        var (keys, valueBytes) = (Measures.Keys(), Measures.ValueBytes());
        var tls = new Option<bool>("--tls")
        {
            Description = "Use mutual TLS in all systems, between the nodes and for the client. It needs etcd 3.5.",
        };
        var sameClient = new Option<bool>("--same-client")
        {
            Description = "Add a cluster for each variant of AkkaRaft, and load it through the etcd API with the gRPC stub that etcd gets.",
        };
        var command = new Command(Name, "Throughput, latency and cost under closed-loop load, alternately.")
        {
            workloads, clients, repeats, settle, warmUp, seconds, keys, valueBytes, tls, sameClient,
        };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            parsed.GetValue(sameClient) ? WithEtcdApi(options.Systems(parsed)) : options.Systems(parsed),
            options.Settings(parsed) with { Tls = parsed.GetValue(tls) },
            new ComparePlan(
                parsed.GetRequiredValue(workloads), parsed.GetRequiredValue(clients), parsed.GetValue(repeats), parsed.GetValue(settle),
                parsed.GetValue(warmUp), parsed.GetValue(seconds), parsed.GetValue(keys), parsed.GetValue(valueBytes)),
            options.Output(parsed),
            cancellation));
        return command;
    }

    private static List<SystemUnderTest> WithEtcdApi(IReadOnlyList<SystemUnderTest> systems) =>
    [
        .. systems,
        .. systems.Where(system => system.Kind == SystemKind.AkkaRaft)
            .Select(system => system with { Label = $"{system.Label}/grpc", ServesEtcd = true, Client = SystemKind.Grpc }),
    ];

    private static async Task<int> RunAsync(
        IReadOnlyList<SystemUnderTest> systems,
        ClusterSettings settings,
        ComparePlan plan,
        ReportFolder output,
        CancellationToken cancellation)
    {
        var machine = MachineFacts.Of(systems);
        await using var measured = new CompareMeasure(settings, plan);
        foreach (var system in systems)
        {
            await measured.StartAsync(system, cancellation);
        }

        await measured.SettleAsync(cancellation);
        for (var repeat = 1; repeat <= plan.Repeats; repeat++)
        {
            await measured.MeasureAsync(repeat, cancellation);
            output.Write(Name, CompareReport.Of(machine, systems, measured.Runs, measured.Syncs));
        }

        await measured.CountSyncsAsync(cancellation);
        var report = CompareReport.Of(machine, systems, measured.Runs, measured.Syncs);
        Layout.Print(report);
        if (report.Syncs.Count > 0)
        {
            Layout.Print(report.Syncs);
        }

        var picture = output.FileOf(Name, "png");
        ComparePlot.Save(report, picture);
        Console.WriteLine($"Written to {output.Write(Name, report)} and {picture}");
        return 0;
    }
}
