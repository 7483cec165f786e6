using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>What <c>compare</c> measures.</summary>
internal sealed record ComparePlan(
    IReadOnlyList<Workload> Workloads, IReadOnlyList<int> Clients, int Repeats, double SettleSeconds, double WarmUpSeconds, double Seconds,
    int Keys, int ValueBytes);

/// <summary>
/// Measures the systems of <c>compare</c>. All clusters stay up and take turns under load. So each warms up only once, and the figures of a
/// ratio are only seconds apart.
/// </summary>
internal sealed class CompareMeasure(ClusterSettings settings, ComparePlan plan) : IAsyncDisposable
{
    private const int FillClients = 256;
    private const int SyncClients = 64;
    private const int SyncOperations = 5_000;

    /// <summary>Warm-up turns are short, so that one cluster compiles while the next is under load.</summary>
    private const double SettleTurnSeconds = 1;

    private readonly List<BenchmarkCluster> _clusters = [];
    private readonly Dictionary<BenchmarkCluster, LoadProcess> _loads = [];
    private readonly List<CompareRun> _runs = [];
    private readonly List<SyncFigures> _syncs = [];

    /// <summary>What was measured so far.</summary>
    public IReadOnlyList<CompareRun> Runs => _runs;

    /// <summary>The syncs that were counted so far.</summary>
    public IReadOnlyList<SyncFigures> Syncs => _syncs;

    /// <summary>Starts a system's cluster and its load process, and sets all keys, so that gets find them.</summary>
    public async Task StartAsync(SystemUnderTest system, CancellationToken cancellation)
    {
        var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        _clusters.Add(cluster);
        _loads[cluster] = await LoadProcess.StartAsync(cluster, plan.Keys, plan.ValueBytes, cancellation);
        await RunAsync(cluster, new LoadOrder(Workload.Fill, FillClients, 0, 0), repeat: 0, cancellation);
    }

    /// <summary>Warms up all clusters with each load that will be measured. One client runs another build than many do.</summary>
    public async Task SettleAsync(CancellationToken cancellation)
    {
        var orders = Orders(warmUpSeconds: 0, SettleTurnSeconds);
        for (var turn = 0; turn * SettleTurnSeconds < plan.SettleSeconds; turn++)
        {
            foreach (var cluster in _clusters)
            {
                await _loads[cluster].RunAsync(orders[turn % orders.Count], () => { }, () => { }, cancellation);
            }
        }
    }

    /// <summary>Measures each load once on each cluster. Every other repeat takes the clusters in reverse order.</summary>
    public async Task MeasureAsync(int repeat, CancellationToken cancellation)
    {
        foreach (var order in Orders(plan.WarmUpSeconds, plan.Seconds))
        {
            foreach (var cluster in repeat % 2 == 1 ? _clusters : Enumerable.Reverse(_clusters))
            {
                _runs.Add(await RunAsync(cluster, order, repeat, cancellation));
            }
        }
    }

    /// <summary>Counts syncs in a pass of its own, as counting slows the nodes.</summary>
    public async Task CountSyncsAsync(CancellationToken cancellation)
    {
        foreach (var cluster in _clusters)
        {
            await CountSyncsAsync(cluster, _loads[cluster], cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var load in _loads.Values)
        {
            load.Dispose();
        }

        foreach (var cluster in _clusters)
        {
            await cluster.DisposeAsync();
        }
    }

    private List<LoadOrder> Orders(double warmUpSeconds, double seconds) =>
    [
        .. plan.Clients.SelectMany(clients => plan.Workloads.Select(workload => new LoadOrder(workload, clients, warmUpSeconds, seconds))),
    ];

    private async Task<CompareRun> RunAsync(BenchmarkCluster cluster, LoadOrder order, int repeat, CancellationToken cancellation)
    {
        var load = _loads[cluster];
        int[] processes = [.. cluster.ProcessIds, load.Id];
        var observation = new Observation(cluster, load.Id);
        var term = await cluster.TermAsync(cancellation);
        var jit = JitTime.Of(processes);
        var result = await load.RunAsync(order, observation.Begin, observation.End, cancellation);
        var run = new CompareRun
        {
            System = cluster.System.Label,
            Repeat = repeat,
            Workload = order.Workload,
            Clients = order.Clients,
            Result = result,
            Usage = observation.Usage(),
            JitShare = JitTime.Of(processes).SecondsSince(jit) / (order.WarmUpSeconds + result.Seconds) / Environment.ProcessorCount,
            Elections = (long)(await cluster.TermAsync(cancellation) - term),
        };
        Tell(run);
        return run;
    }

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
            $"repeat {run.Repeat} {run.System,-13} {run.Workload,-5} {run.Clients,5} clients {Layout.Round(run.Result.Throughput),7} ops/s"
            + $"  p50 {Layout.Fine(run.Result.Latency.P50)}  p99 {Layout.Fine(run.Result.Latency.P99)} ms"
            + $"  client CPU {Layout.Round(1e6 * run.Usage.LoadCpuSeconds / Math.Max(1, run.Result.Operations))} us/op"
            + $"  others {Layout.Percent(run.Usage.OtherShare)}  stolen {Layout.Percent(run.Usage.StolenShare)}"
            + $"  JIT {Layout.Percent(run.JitShare)}"
            + $"  {Layout.Note(run.Result.Errors, run.Usage.OtherShare, run.Usage.StolenShare, run.Elections)}");
        foreach (var error in run.Result.FirstErrors)
        {
            Console.WriteLine($"  error: {error}");
        }
    }
}
