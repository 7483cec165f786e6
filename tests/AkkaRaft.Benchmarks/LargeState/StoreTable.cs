using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>Measures how soon <c>akkaraft</c> and etcd start, and how much memory they use.</summary>
internal sealed class StoreTable(IReadOnlyList<SystemUnderTest> systems, Figures figures, int repeats, double loadSeconds)
{
    public const string EtcdLabel = "etcd";

    private const int ManyKeys = 1_000_000;
    private const int FewKeys = 20_000;
    private const int ValueBytes = 256;
    private const int GetsPerRepeat = 5;
    private const string Key = "first";

    private static readonly Row Restart = new("1,000,000 keys: kill -9 of all to the next write, s", 0.5, Reference: EtcdLabel);
    private static readonly Row Start = new("Empty cluster: start to the first write, s", 0.5);
    private static readonly Row StartAtOnce = new("The same with listen-before-forming = 1ms, s");
    private static readonly Row Memory = new("20,000 keys: memory of the leader under load, MB", 1, Reference: EtcdLabel);
    private static readonly Row Get = new("get, whole process, s", 0.4);

    public async Task MeasureAsync(CancellationToken cancellation)
    {
        // This process must compile its clients first, or that would take a core from the first cluster of each kind.
        foreach (var system in systems.DistinctBy(system => system.Kind))
        {
            await using var cluster = BenchmarkCluster.Create(system, new ClusterSettings());
            await SecondsToWriteAsync(cluster, cancellation);
        }

        for (var repeat = 0; repeat < repeats; repeat++)
        {
            foreach (var system in systems)
            {
                await MeasureEmptyAsync(system, cancellation);
            }

            var settings = new ClusterSettings { Hocon = "akka-raft.listen-before-forming = 1ms" };
            await using var cluster = BenchmarkCluster.Create(systems[0], settings);
            figures.Add(StartAtOnce, systems[0].Label, await SecondsToWriteAsync(cluster, cancellation));
        }

        foreach (var system in systems)
        {
            await MeasureMemoryAsync(system, cancellation);
        }

        await MeasureRestartsAsync(cancellation);
    }

    public void Print() => figures.Print(
        $"akkaraft, three nodes: medians of {repeats}",
        [Restart, Start, StartAtOnce, Memory, Get],
        [.. systems.Select(system => system.Label)]);

    private static async Task<double> SecondsToWriteAsync(BenchmarkCluster cluster, CancellationToken cancellation)
    {
        await using var client = await cluster.ConnectAsync();
        var started = Stopwatch.GetTimestamp();
        cluster.StartNodes();
        await cluster.WaitAsync($"a first write to {cluster.System.Label}", WriteAsync, cancellation);
        return Stopwatch.GetElapsedTime(started).TotalSeconds;

        async Task<bool> WriteAsync()
        {
            await client.SetAsync(Key, "value"u8.ToArray(), cancellation);
            return true;
        }
    }

    private static double SecondsToGet(BenchmarkCluster cluster)
    {
        var program = cluster.System.Program;
        var watch = Stopwatch.StartNew();
        var printed = cluster.System.Kind == SystemKind.Etcd
            ? Build.Run($"{program}ctl", cluster.Folder, ["get", Key, "--endpoints", cluster.Contacts[0]])
            : Build.Run(program, cluster.Folder, ["get", Key, "--contact", .. cluster.Contacts]);
        return printed.Contains("value", StringComparison.Ordinal)
            ? watch.Elapsed.TotalSeconds
            : throw new BenchmarkException($"{cluster.System.Label} printed '{printed}' instead of the value.");
    }

    private static async Task RunAsync(LoadProcess load, LoadOrder order, CancellationToken cancellation)
    {
        var result = await load.RunAsync(order, () => { }, () => { }, cancellation);
        if (result.Errors > 0)
        {
            throw new BenchmarkException($"{result.Errors} writes failed: {result.FirstErrors[0]}");
        }
    }

    private async Task MeasureEmptyAsync(SystemUnderTest system, CancellationToken cancellation)
    {
        await using var cluster = BenchmarkCluster.Create(system, new ClusterSettings());
        figures.Add(Start, system.Label, await SecondsToWriteAsync(cluster, cancellation));

        // New nodes go on compiling for a few seconds, which would slow the command down.
        await Task.Delay(TimeSpan.FromSeconds(3), cancellation);
        figures.Add(Get, system.Label, Statistics.Median(Enumerable.Range(0, GetsPerRepeat).Select(_ => SecondsToGet(cluster))));
    }

    /// <summary>The repeats follow each other in one cluster, so the median is the memory after more than one period of load.</summary>
    private async Task MeasureMemoryAsync(SystemUnderTest system, CancellationToken cancellation)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, new ClusterSettings(), cancellation);
        await using var load = await LoadProcess.StartAsync(cluster, FewKeys, ValueBytes, cancellation);
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            await RunAsync(load, new LoadOrder(Workload.Sets, 64, WarmUpSeconds: 0, loadSeconds), cancellation);
            var leader = cluster.ProcessIds[await cluster.LeaderAsync(cancellation)];
            figures.Add(Memory, system.Label, ProcessFigures.Of(leader).ResidentBytes / Figures.Megabyte);
        }
    }

    /// <summary>The systems take turns, because the speed of a shared machine changes within minutes.</summary>
    private async Task MeasureRestartsAsync(CancellationToken cancellation)
    {
        List<BenchmarkCluster> clusters = [];
        try
        {
            foreach (var system in systems)
            {
                var cluster = await BenchmarkCluster.StartAsync(system, new ClusterSettings(), cancellation);
                clusters.Add(cluster);
                await using var load = await LoadProcess.StartAsync(cluster, ManyKeys, ValueBytes, cancellation);
                await RunAsync(load, new LoadOrder(Workload.Fill, 512, WarmUpSeconds: 0, Seconds: 0, ManyKeys), cancellation);
                await KillAsync(cluster);
            }

            for (var repeat = 0; repeat < repeats; repeat++)
            {
                foreach (var cluster in clusters)
                {
                    figures.Add(Restart, cluster.System.Label, await SecondsToWriteAsync(cluster, cancellation));
                    await KillAsync(cluster);
                }
            }
        }
        finally
        {
            foreach (var cluster in clusters)
            {
                await cluster.DisposeAsync();
            }
        }

        static Task KillAsync(BenchmarkCluster cluster) =>
            Task.WhenAll(Enumerable.Range(0, ClusterSettings.Nodes).Select(cluster.KillAsync));
    }
}
