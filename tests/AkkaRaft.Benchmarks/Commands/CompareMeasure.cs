using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>What <c>compare</c> measures.</summary>
internal sealed record ComparePlan(
    IReadOnlyList<Workload> Workloads, IReadOnlyList<int> Clients, int Repeats, double SettleSeconds, double WarmUpSeconds, double Seconds,
    int Keys, int ValueBytes);

/// <summary>Measures one cluster after another for <c>compare</c>; only one runs at a time.</summary>
internal sealed class CompareMeasure(ClusterSettings settings, ComparePlan plan)
{
    private const int FillClients = 256;
    private const int SettleClients = 64;
    private const int SyncClients = 64;
    private const int SyncOperations = 5_000;
    private readonly List<CompareRun> _runs = [];
    private readonly List<SyncFigures> _syncs = [];

    /// <summary>What was measured so far.</summary>
    public IReadOnlyList<CompareRun> Runs => _runs;

    /// <summary>The syncs that were counted so far.</summary>
    public IReadOnlyList<SyncFigures> Syncs => _syncs;

    /// <summary>Measures a cluster from its start to its end.</summary>
    public async Task MeasureAsync(SystemUnderTest system, int repeat, CancellationToken cancellation)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        using var load = await LoadProcess.StartAsync(cluster, plan.Keys, plan.ValueBytes, cancellation);

        // Gets run over keys that exist.
        await RunAsync(Workload.Fill, FillClients);
        await load.RunAsync(new LoadOrder(Workload.Mixed, SettleClients, 0, plan.SettleSeconds), () => { }, () => { }, cancellation);
        foreach (var clients in plan.Clients)
        {
            foreach (var workload in plan.Workloads)
            {
                _runs.Add(await RunAsync(workload, clients));
            }
        }

        if (repeat == 1)
        {
            await CountSyncsAsync(cluster, load, cancellation);
        }

        async Task<CompareRun> RunAsync(Workload workload, int clients)
        {
            var observation = new Observation(cluster, load.Id);
            var order = new LoadOrder(workload, clients, plan.WarmUpSeconds, plan.Seconds);
            var term = await cluster.TermAsync(cancellation);
            var result = await load.RunAsync(order, observation.Begin, observation.End, cancellation);
            var run = new CompareRun
            {
                System = system.Label,
                Repeat = repeat,
                Workload = workload,
                Clients = clients,
                Result = result,
                Usage = observation.Usage(),
                Elections = (long)(await cluster.TermAsync(cancellation) - term),
            };
            Tell(run);
            return run;
        }
    }

    /// <summary>Counts syncs in a pass of its own, as counting slows the nodes.</summary>
    private async Task CountSyncsAsync(BenchmarkCluster cluster, LoadProcess load, CancellationToken cancellation)
    {
        var (trace, why) = await SyncTrace.StartAsync(cluster.ProcessIds);
        if (trace is null)
        {
            Console.WriteLine($"{cluster.System.Label}: syncs are not counted: {why}");
            return;
        }

        await using (trace)
        {
            var before = await cluster.CountedSyncsAsync(cancellation);
            var order = new LoadOrder(Workload.Sets, SyncClients, 0, 0, SyncOperations);
            await load.RunAsync(order, () => { }, () => { }, cancellation);
            var after = await cluster.CountedSyncsAsync(cancellation);
            var syncs = await trace.StopAsync();
            _syncs.Add(new SyncFigures(
                cluster.System.Label, SyncClients, syncs / (double)SyncOperations, (after - before) / (double)SyncOperations));
        }
    }

    private static void Tell(CompareRun run)
    {
        Console.WriteLine(
            $"repeat {run.Repeat} {run.System,-10} {run.Workload,-5} {run.Clients,5} clients {Tables.Round(run.Result.Throughput),7} ops/s"
            + $"  p50 {Tables.Fine(run.Result.Latency.P50)}  p99 {Tables.Fine(run.Result.Latency.P99)} ms"
            + $"  others {Tables.Percent(run.Usage.OtherShare)}  stolen {Tables.Percent(run.Usage.StolenShare)}"
            + $"  {Tables.Note(run.Result.Errors, run.Usage.OtherShare, run.Usage.StolenShare, run.Elections)}");
        foreach (var error in run.Result.FirstErrors)
        {
            Console.WriteLine($"  error: {error}");
        }
    }
}
