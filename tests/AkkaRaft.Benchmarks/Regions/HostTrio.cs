using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Regions;

/// <summary>The result of a load. The CPU time is the sum over the three hosts.</summary>
internal sealed record TrioLoad(long Commands, double PerSecond, double P99Milliseconds, double CpuSeconds);

/// <summary>Three processes with a region, or with Sharding.</summary>
internal sealed class HostTrio(string label, int groups, Func<HostSettings, HostSettings>? change = null) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly TemporaryFolder _folder = new();

    // The lowest address leads an Akka.Cluster. Sorting gives that job to the same host in every run.
    private readonly List<int> _ports = [.. Ports.Free(ClusterSettings.Nodes).Order()];

    /// <summary>Its column in the table.</summary>
    public string Label => label;

    public List<HostProcess> Hosts { get; } = [];

    /// <summary>Starts the hosts on their existing data, and waits until they are ready.</summary>
    public Task StartAsync()
    {
        Launch();
        return AllAsync(new AwaitReady());
    }

    /// <summary>Starts the hosts, and returns the time until a write is acknowledged.</summary>
    public async Task<double> SecondsToWriteAsync()
    {
        var watch = Stopwatch.StartNew();
        Launch();

        // A command waits for the region until it times out, which can be before a slow start has ended.
        while (await Hosts[0].SendAsync(new AddOne("first")) is { Error: { } error })
        {
            if (Hosts[0].Process.HasExited || watch.Elapsed > Timeout)
            {
                throw new BenchmarkException($"The first write has failed: {error}");
            }
        }

        return watch.Elapsed.TotalSeconds;
    }

    public Task AllAsync(Order order) => Task.WhenAll(Hosts.Select(host => host.RunAsync(order))).WaitAsync(Timeout);

    public Task<RegionStatus> StatusAsync(int host = 0) => Hosts[host].AskAsync<RegionStatus>(new GetStatus());

    /// <summary>Waits until each group is led by its preferred node, and returns that status.</summary>
    public async Task<RegionStatus> AwaitEvenLeadersAsync()
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < Timeout; await Task.Delay(TimeSpan.FromMilliseconds(500)))
        {
            var status = await StatusAsync();
            if (status.Groups.All(group => group.Leader == group.Nodes[0]))
            {
                return status;
            }
        }

        throw new BenchmarkException("The leaders were not spread evenly in time.");
    }

    /// <summary>Runs all callers on the first host.</summary>
    public async Task<TrioLoad> LoadAsync(int callers, double seconds, int? avoidedGroup = null)
    {
        var cpuBefore = CpuSeconds();
        var result = await Hosts[0].AskAsync<LoadResult>(new RunLoad(callers, seconds, avoidedGroup));
        if (result.Errors > 0)
        {
            Console.WriteLine($"  {result.Errors} commands failed, and are not counted");
        }

        return new TrioLoad(result.Commands, result.Commands / result.Seconds, result.P99Milliseconds, CpuSeconds() - cpuBefore);
    }

    /// <summary>The CPU time that all hosts together have used so far.</summary>
    public double CpuSeconds() => Hosts.Sum(host => ProcessFigures.CpuSecondsOf(host.Process.Id));

    /// <summary>Ends the hosts as <c>kill -9</c> does, and keeps their data.</summary>
    public void Kill()
    {
        Hosts.ForEach(host => host.Dispose());
        Hosts.Clear();
    }

    public void Dispose()
    {
        Kill();
        _folder.Dispose();
    }

    private void Launch()
    {
        foreach (var port in _ports)
        {
            var settings = new HostSettings(port, _ports, _folder.Path, groups);
            Hosts.Add(new HostProcess(change?.Invoke(settings) ?? settings));
        }
    }
}
