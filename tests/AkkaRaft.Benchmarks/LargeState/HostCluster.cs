using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Benchmarks.TypedHost;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>A load in the leader's process. <c>LeaderBytes</c> is the median of its resident memory, sampled each second.</summary>
internal sealed record HostLoad(HostResult Result, double LeaderBytes, double CpuMicrosecondsPerCommand);

/// <summary>Three processes of the typed host, with their data in a temporary folder.</summary>
internal sealed class HostCluster(string program, int records, bool isMutable = false) : IDisposable
{
    private const int FillingCallers = 1024;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-benchmark-");
    private readonly IReadOnlyList<int> _ports = Ports.Free(ClusterSettings.Nodes);
    private readonly List<Worker> _hosts = [];

    /// <summary>Starts all hosts on the data that they have, and returns the time until the first write.</summary>
    public async Task<TimeSpan> StartAsync(CancellationToken cancellation)
    {
        // A .NET host watches its working directory for changes. With the data in there, each write would wake the watcher.
        var directory = _folder.CreateSubdirectory("content").FullName;
        var watch = Stopwatch.StartNew();
        for (var node = 1; node <= ClusterSettings.Nodes; node++)
        {
            string[] arguments = [isMutable ? "mutable" : "immutable", _folder.FullName, $"{node}", .. _ports.Select(port => $"{port}")];
            _hosts.Add(new Worker(directory, [program, .. arguments], ClusterSettings.NodeEnvironment));
        }

        await AskAsync(_hosts[0], new HostOrder(OrderKind.FirstWrite), cancellation);
        return watch.Elapsed;
    }

    public async Task FillAsync(CancellationToken cancellation) =>
        await AskAsync(await LeaderAsync(cancellation), new HostOrder(OrderKind.Fill, records, FillingCallers), cancellation);

    public async Task<HostLoad> LoadAsync(int callers, double seconds, CancellationToken cancellation)
    {
        var leader = await LeaderAsync(cancellation);
        var cpuBefore = CpuSeconds();
        var load = AskAsync(leader, new HostOrder(OrderKind.Load, records, callers, seconds), cancellation);
        List<double> memory = [];
        while (!load.IsCompleted)
        {
            memory.Add(ProcessFigures.Of(leader.Program.Id).ResidentBytes);
            await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(1), cancellation));
        }

        var result = await load;
        return new HostLoad(result, Statistics.Median(memory), 1e6 * (CpuSeconds() - cpuBefore) / result.Commands);
    }

    /// <summary>A fast restart that loses records must not count.</summary>
    public async Task RequireAllRecordsAsync(CancellationToken cancellation)
    {
        var counted = await AskAsync(await LeaderAsync(cancellation), new HostOrder(OrderKind.Count), cancellation);
        if (counted.Records != records)
        {
            throw new BenchmarkException($"The state has {counted.Records} records instead of {records}.");
        }
    }

    public void Kill()
    {
        _hosts.ForEach(host => host.Program.Kill());
        _hosts.ForEach(host => host.Dispose());
        _hosts.Clear();
    }

    public void Dispose()
    {
        Kill();
        _folder.Delete(recursive: true);
    }

    private static async Task<HostResult> AskAsync(Worker host, HostOrder order, CancellationToken cancellation)
    {
        host.Program.Send(JsonSerializer.Serialize(order));
        return JsonSerializer.Deserialize<HostResult>(await host.ReadAsync(order.Seconds, cancellation))!;
    }

    private double CpuSeconds() => _hosts.Sum(host => ProcessFigures.CpuSecondsOf(host.Program.Id));

    private async Task<Worker> LeaderAsync(CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < Eventually.Patience)
        {
            foreach (var host in _hosts)
            {
                if (await AskAsync(host, new HostOrder(OrderKind.Status), cancellation) is { IsLeader: true })
                {
                    return host;
                }
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
        }

        throw new BenchmarkException($"The hosts have no leader after {waited.Elapsed.TotalSeconds:0} s.");
    }
}
