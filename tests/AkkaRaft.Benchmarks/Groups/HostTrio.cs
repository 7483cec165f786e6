using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Groups;

/// <summary>The result of a load. The CPU times are per command, and are sums over the three hosts.</summary>
internal sealed record TrioLoad(double PerSecond, double P99Milliseconds, double CpuMicroseconds, double BusiestThreadsMicroseconds);

/// <summary>Three processes with a region, or with Sharding.</summary>
internal sealed class HostTrio : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-groups-");

    public List<HostProcess> Hosts { get; } = [];

    public async Task StartAsync(int groups, bool usesSharding = false)
    {
        // The lowest address leads an Akka.Cluster. Sorting gives that job to the same host in every run.
        var ports = Ports.Free(ClusterSettings.Nodes).Order().ToList();
        foreach (var port in ports)
        {
            Hosts.Add(new HostProcess(new HostSettings(port, ports, _folder.FullName, groups) { UsesSharding = usesSharding }));
        }

        await AllAsync(new AwaitReady());
    }

    public Task AllAsync(Order order) => Task.WhenAll(Hosts.Select(host => host.RunAsync(order))).WaitAsync(Patience);

    public Task<RegionStatus> StatusAsync(int host = 0) => Hosts[host].AskAsync<RegionStatus>(new GetStatus());

    /// <summary>Waits until each group is led by its preferred node, and returns that status.</summary>
    public async Task<RegionStatus> AwaitEvenLeadersAsync()
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < Patience; await Task.Delay(TimeSpan.FromMilliseconds(500)))
        {
            var status = await StatusAsync();
            if (status.Groups.All(group => group.Leader == group.Nodes[0]))
            {
                return status;
            }
        }

        throw new BenchmarkException("The leaders were not spread evenly in time.");
    }

    /// <summary>Divides the callers among the hosts. The p99 is that of the slowest host.</summary>
    public async Task<TrioLoad> LoadAsync(int callers, double seconds, int? avoidedGroup = null)
    {
        var processes = Hosts.ConvertAll(host => host.Process);
        var before = CpuUse.Of(processes);
        var results = await Task.WhenAll(Hosts.Select(
            (host, at) => host.AskAsync<LoadResult>(new RunLoad((callers + at) / Hosts.Count, seconds, avoidedGroup))));
        var after = CpuUse.Of(processes);
        if (results.Sum(result => result.Errors) is > 0 and var errors)
        {
            Console.WriteLine($"  {errors} commands failed, and are not counted");
        }

        var commands = results.Sum(result => result.Commands);
        return new TrioLoad(
            PerSecond: commands / results.Max(result => result.Seconds),
            P99Milliseconds: results.Max(result => result.P99Milliseconds),
            CpuMicroseconds: 1e6 * (after.Seconds - before.Seconds) / commands,
            BusiestThreadsMicroseconds: 1e6 * after.BusiestThreadsSince(before) / commands);
    }

    public void Dispose()
    {
        Hosts.ForEach(host => host.Dispose());
        _folder.Delete(recursive: true);
    }
}
