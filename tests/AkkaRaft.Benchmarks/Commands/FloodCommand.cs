using System.CommandLine;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Overload;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>flood</c>: offers the store and etcd a multiple of their own capacities, through the same gRPC client.</summary>
internal static class FloodCommand
{
    private const int Callers = 32;

    private static readonly Option<RequestMix[]> Kinds = Measures.Many("--kinds", "The requests.", RequestMix.Commands, RequestMix.Queries);
    private static readonly Option<double[]> Loads = Measures.Many("--loads", "The multiples of the capacity.", 3.0);
    private static readonly Option<double> Seconds = Measures.Number("--seconds", "The length of a flood.", 16.0, 1);
    private static readonly Option<int> Connections = Measures.Number("--connections", "The connections of the flood.", 4, 1);
    private static readonly Option<int> Keys = Measures.Number("--keys", "How many keys each request scans.", 50_000, 1);
    private static readonly Option<double> Deadline = Measures.Number("--deadline", "The seconds of the flood's gRPC deadline.", 5.0, 0.1);
    private static readonly Option<double> Patience = Measures.Number("--patience", "Seconds until callers cancel; 0: never.", 0.0, 0);

    public static Command Create()
    {
        var command = new Command("flood", "Offers the store and etcd more than their capacities.")
        {
            Kinds, Loads, Seconds, Connections, Keys, Deadline, Patience,
        };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(parsed, options, cancellation));
        return command;
    }

    private static async Task RunAsync(ParseResult parsed, SystemOptions options, CancellationToken cancellation)
    {
        Console.WriteLine($"| System | Requests | {FloodResult.Header} | Elections | Lease | Peak memory |");
        Console.WriteLine("| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | --- | ---: |");
        var rows =
            from kind in parsed.GetRequiredValue(Kinds)
            from load in parsed.GetRequiredValue(Loads)
            from system in options.Systems(parsed)
            select (kind, load, system with { ServesEtcd = true, Client = SystemKind.Grpc });
        foreach (var (kind, load, system) in rows)
        {
            // A cluster that has collapsed would spoil the next row.
            await using var cluster = await BenchmarkCluster.StartAsync(system, options.Settings(parsed), cancellation);
            var urls = await cluster.LoadContactsAsync(cancellation);
            using var client = new ScanningClient(urls, parsed.GetValue(Connections), parsed.GetValue(Keys));
            await client.FillAsync();
            var loop = new OpenLoop(kind, client.ScanAndPutAsync, client.ScanAsync);
            var capacity = await loop.MeasureCapacityAsync(Callers, rounds: 7);
            var term = await cluster.TermAsync(cancellation);
            var lease = await client.GrantLeaseAsync();

            client.DeadlineSeconds = parsed.GetValue(Deadline);
            var flood = loop.FloodAsync(capacity, load, parsed.GetValue(Seconds), new Manners(parsed.GetValue(Patience)), cancellation);
            var leaseFate = await client.KeepLeaseAsync(lease, until: flood) ? "kept" : "lost";
            var result = await flood;

            var elections = Math.Max(await cluster.TermAsync(cancellation), term) - term;
            var megabytes = cluster.ProcessIds.Max(id => ProcessFigures.Of(id).PeakResidentBytes) / Figures.Megabyte;
            Console.WriteLine($"| {system.Label} | {kind} | {result} | {elections} | {leaseFate} | {megabytes:0} MB |");
        }
    }
}
