using System.CommandLine;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Node.Connection;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>watches</c>: what idle watches cost the writes of other keys.</summary>
internal static class WatchesCommand
{
    private const int Clients = 64;

    public static Command Create()
    {
        var watches = Measures.Number("--watches", "How many watches wait for keys that nobody writes.", 4000, 1);
        var pairs = Measures.Number("--pairs", "How many times the writes are measured with and without the watches.", 5, 1);
        var seconds = Measures.Number("--seconds", "How many seconds each measurement takes.", 5.0, 1);
        var command = new Command("watches", "Writes with idle watches, as a share of the writes without them.") { watches, pairs, seconds };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            options.Systems(parsed)[0], options.Settings(parsed), parsed.GetValue(watches), parsed.GetValue(pairs), parsed.GetValue(seconds), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        SystemUnderTest system, ClusterSettings settings, int watches, int pairs, double seconds, CancellationToken cancellation)
    {
        // Two clusters: a watch that is cancelled still waits at its server for a while.
        await using var quiet = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using var watched = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using var quietLoad = await LoadProcess.StartAsync(quiet, keys: 1000, valueBytes: 256, cancellation);
        await using var watchedLoad = await LoadProcess.StartAsync(watched, keys: 1000, valueBytes: 256, cancellation);
        await using var session = ClusterConnection.Start(await watched.LoadContactsAsync(cancellation), StoreClient.Timeout);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await MeasureAsync(quiet, quietLoad);
        await MeasureAsync(watched, watchedLoad);
        var waiting = Enumerable.Range(0, watches).Select(watch => WatchAsync(session, $"idle/{watch}", stop.Token)).ToList();
        await Task.Delay(TimeSpan.FromSeconds(3), cancellation);
        var (shares, costs) = (new List<double>(), new List<double>());
        for (var pair = 0; pair < pairs; pair++)
        {
            // At the same time, so that other work on the machine slows down both alike.
            var both = await Task.WhenAll(MeasureAsync(quiet, quietLoad), MeasureAsync(watched, watchedLoad));
            var (without, with) = (both[0].Throughput, both[1].Throughput);
            costs.Add(both[1].CpuSeconds / with / (both[0].CpuSeconds / without));
            shares.Add(with / without);
            Console.WriteLine($"pair {pair + 1}: {without:0} writes a second, and {with:0} with {watches} watches: {with / without:0.00}");
        }

        await stop.CancelAsync();
        await Task.WhenAll(waiting);
        Console.WriteLine($"Median: {Statistics.Median(shares):0.00}; processor time for a write: {Statistics.Median(costs):0.00}");
        return 0;

        async Task<(double Throughput, double CpuSeconds)> MeasureAsync(BenchmarkCluster cluster, LoadProcess load)
        {
            var used = 0.0;
            var order = new LoadOrder(Workload.Sets, Clients, 1, seconds);
            var result = await load.RunAsync(order, () => used -= CpuSeconds(), () => used += CpuSeconds(), cancellation);
            return (result.Throughput, used);

            double CpuSeconds() => cluster.ProcessIds.Sum(ProcessFigures.CpuSecondsOf);
        }
    }

    private static async Task WatchAsync(ClusterConnection session, string prefix, CancellationToken stop)
    {
        try
        {
            await foreach (var _ in session.KeyValue.WatchAsync(prefix, cancellationToken: stop))
            {
                throw new BenchmarkException($"Nobody writes '{prefix}'.");
            }
        }
        catch (OperationCanceledException)
        {
            // The measurement is over.
        }
    }
}
