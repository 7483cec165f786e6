using System.CommandLine;
using AkkaRaft.Benchmarks.Application;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Features;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>features</c>: each feature through each interface, relative to etcd with its Go client.</summary>
internal static class FeaturesCommand
{
    private const string Name = "features";

    /// <summary>A range of large values would not fit into a message, and the other features have no value.</summary>
    private static readonly string[] OfEachSize = ["write", "read"];

    private static readonly string[] Features =
    [
        .. OfEachSize, "local-read", "range", "compare-and-set", "event", "open-watch", "grant", "renew", "time-to-live", "lock", "members",
        "status",
    ];

    public static Command Create()
    {
        var interfaces = Measures.Many("--interfaces", "Through which interfaces.", Enum.GetValues<Interface>());
        var features = Measures.Many("--features", $"Which features. With {FeatureTable.HoldLeases}, each caller has a lease.", Features)
            .AcceptOnlyFromAmong([.. Features, FeatureTable.HoldLeases]);
        var callers = Measures.Many("--callers", "How many operations are in progress at once.", 1, 64);
        var sizes = Measures.Many("--value-bytes", "The sizes of values. Only writes and reads use more than the first.", 256, 32_768);
        var repeats = Measures.Number("--repeats", "How often each figure is measured.", 3, 1);
        var settle = Measures.Number("--settle", "For at most how many seconds an interface has load until the JIT is done.", 75.0, 0);
        var warmUp = Measures.Number("--warm-up", "How many seconds of load come before each measured time.", 0.1, 0);
        var seconds = Measures.Number("--seconds", "How many seconds are measured.", 0.5, 0.1);
        var tls = new Option<bool>("--tls") { Description = "Use mutual TLS on both sides. JSON is left out then." };
        var goClient = new Option<string>("--go-client") { Description = "The build of GoClient.", DefaultValueFactory = _ => "go-client" };
        var command = new Command(Name, "Each feature through each interface, relative to etcd with its Go client.")
        {
            interfaces, features, callers, sizes, repeats, settle, warmUp, seconds, tls, goClient,
        };
        var options = new SystemOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            if (options.Systems(parsed) is not [var program, { Kind: SystemKind.Etcd } etcd])
            {
                throw new BenchmarkException($"{Name} compares one build of AkkaRaft with etcd.");
            }

            var orders =
                from feature in parsed.GetRequiredValue(features)
                from bytes in parsed.GetRequiredValue(sizes).Take(OfEachSize.Contains(feature) ? int.MaxValue : 1)
                from count in parsed.GetRequiredValue(callers)
                select new Order(feature, count, bytes, parsed.GetValue(warmUp), parsed.GetValue(seconds));
            var plan = new FeaturePlan(
                [.. parsed.GetRequiredValue(interfaces).Where(each => each != Interface.Json || !parsed.GetValue(tls))],
                [.. orders],
                parsed.GetValue(repeats),
                parsed.GetValue(settle),
                FindGoClient(parsed.GetRequiredValue(goClient)),
                program.Hocon);
            var machine = MachineFacts.Of([program, etcd]);
            var table = new FeatureTable();
            var settings = options.Settings(parsed) with { Tls = parsed.GetValue(tls) };
            await using var peer = await BenchmarkCluster.StartAsync(etcd, settings, cancellation);
            await new FeatureRun(plan, peer, table, cancellation).MeasureAsync(program);
            table.Print();
            Console.WriteLine($"Written to {options.Output(parsed).Write(Name, new { machine, table.Rounds })}");
        });
        return command;
    }

    private static string FindGoClient(string program) => SystemOptions.Find(program)
        ?? throw new BenchmarkException($"There is no program {program}. See docs/internals/benchmarks.md for how to build it.");
}
