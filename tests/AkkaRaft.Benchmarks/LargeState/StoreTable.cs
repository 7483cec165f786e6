using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>Measures how soon <c>akkaraft</c> and etcd start, and how much memory they use. Indented rows are lower bounds.</summary>
internal sealed class StoreTable(IReadOnlyList<SystemUnderTest> systems, Figures figures, int repeats, double loadSeconds)
{
    private const int FewKeys = 20_000;
    private const int ValueBytes = 256;
    private const int GetsPerRepeat = 9;
    private const string Key = BenchmarkCluster.FirstKey;

    private static readonly Row Start = new("Empty cluster: start to the first write, s", 0.5);
    private static readonly Row StartAtOnce = new("  the same with listen-before-forming = 1ms, s");
    private static readonly Row Restart = new("One key: kill -9 of all to the next write, s");
    private static readonly Row Memory = new("20,000 keys: memory of the leader under load, MB", 1, Reference: SystemUnderTest.EtcdLabel);
    private static readonly Row IdleMemory = new("  an idle node with one key, MB");
    private static readonly Row Get = new("get, whole process, s", 0.4);

    public async Task MeasureAsync(CancellationToken cancellation)
    {
        // This process must compile its clients first, or that would take a core from the first cluster of each kind.
        foreach (var system in systems.DistinctBy(system => system.Kind))
        {
            await using var cluster = BenchmarkCluster.Create(system, new ClusterSettings());
            await cluster.SecondsToWriteAsync(cancellation);
        }

        for (var repeat = 0; repeat < repeats; repeat++)
        {
            await WithClustersAsync(clusters => MeasureEmptyAsync(clusters, cancellation));
            var settings = new ClusterSettings { Hocon = "akka-raft.listen-before-forming = 1ms" };
            await using var cluster = BenchmarkCluster.Create(systems[0], settings);
            figures.Add(StartAtOnce, systems[0].Label, await cluster.SecondsToWriteAsync(cancellation));
        }

        foreach (var system in systems)
        {
            await MeasureMemoryAsync(system, cancellation);
        }
    }

    public void Print() => figures.Print(
        $"akkaraft, three nodes: medians of {repeats}",
        [Start, StartAtOnce, Restart, Memory, IdleMemory, Get],
        [.. systems.Select(system => system.Label)]);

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

    /// <summary>Creates a cluster of each system. They take turns, because the speed of a shared machine changes within minutes.</summary>
    private async Task WithClustersAsync(Func<List<BenchmarkCluster>, Task> measure)
    {
        var clusters = systems.Select(system => BenchmarkCluster.Create(system, new ClusterSettings())).ToList();
        try
        {
            await measure(clusters);
        }
        finally
        {
            foreach (var cluster in clusters)
            {
                await cluster.DisposeAsync();
            }
        }
    }

    private async Task MeasureEmptyAsync(List<BenchmarkCluster> clusters, CancellationToken cancellation)
    {
        foreach (var cluster in clusters)
        {
            figures.Add(Start, cluster.System.Label, await cluster.SecondsToWriteAsync(cancellation));
            await cluster.KillAllAsync();
        }

        foreach (var cluster in clusters)
        {
            figures.Add(Restart, cluster.System.Label, await cluster.SecondsToWriteAsync(cancellation));

            // New nodes go on compiling for a few seconds, which would slow down the next measurement.
            await Task.Delay(TimeSpan.FromSeconds(3), cancellation);
            figures.Add(IdleMemory, cluster.System.Label, ProcessFigures.Of(cluster.ProcessIds[0]).ResidentBytes / Figures.Megabyte);
        }

        var turns = Enumerable.Range(0, GetsPerRepeat).Select(_ => clusters.ConvertAll(SecondsToGet)).ToList();
        foreach (var (column, cluster) in clusters.Index())
        {
            figures.Add(Get, cluster.System.Label, Statistics.Median(turns.Select(turn => turn[column])));
        }
    }

    /// <summary>The repeats follow each other in one cluster, so the median is the memory after more than one period of load.</summary>
    private async Task MeasureMemoryAsync(SystemUnderTest system, CancellationToken cancellation)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, new ClusterSettings(), cancellation);
        using var load = await LoadProcess.StartAsync(cluster, FewKeys, ValueBytes, cancellation);
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            await load.RunWithoutErrorsAsync(new LoadOrder(Workload.Sets, 64, WarmUpSeconds: 0, loadSeconds), cancellation);
            var leader = cluster.ProcessIds[await cluster.LeaderAsync(cancellation)];
            figures.Add(Memory, system.Label, ProcessFigures.Of(leader).ResidentBytes / Figures.Megabyte);
        }
    }
}
