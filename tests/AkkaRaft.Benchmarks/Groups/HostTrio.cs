using System.Diagnostics;
using System.Globalization;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Groups;

/// <summary>The result of a load. The CPU times are per command, and are sums over the three hosts.</summary>
internal sealed record TrioLoad(
    long Commands, double PerSecond, double P99Milliseconds, double CpuMicroseconds, double BusiestThreadsMicroseconds);

/// <summary>Three processes with a region, or with Sharding.</summary>
/// <param name="program">The assembly of a published host, or null for the one that is built with this program.</param>
internal sealed class HostTrio(string? program = null) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-groups-");

    public List<HostProcess> Hosts { get; } = [];

    /// <summary>Holds a data directory for each host, named after its port.</summary>
    public string Folder => _folder.FullName;

    public async Task StartAsync(int groups, bool usesSharding = false)
    {
        Launch(groups, settings => settings with { UsesSharding = usesSharding });
        await AllAsync(new AwaitReady());
    }

    /// <summary>Starts the hosts on the data directories in <see cref="Folder"/>, or on new ones. It does not wait for them.</summary>
    public void Launch(int groups, Func<HostSettings, HostSettings> change)
    {
        var stored = _folder.GetDirectories().Select(data => int.Parse(data.Name, CultureInfo.InvariantCulture)).ToList();

        // The lowest address leads an Akka.Cluster. Sorting gives that job to the same host in every run.
        var ports = (stored.Count > 0 ? stored : Ports.Free(ClusterSettings.Nodes)).Order().ToList();
        foreach (var port in ports)
        {
            Hosts.Add(new HostProcess(change(new HostSettings(port, ports, Folder, groups)), program));
        }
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
    public Task<TrioLoad> LoadAsync(int callers, double seconds, int? avoidedGroup = null) =>
        MeasureAsync(Hosts.Select((host, at) => (host, new RunLoad((callers + at) / Hosts.Count, seconds, avoidedGroup))));

    /// <summary>Runs all callers on the first host.</summary>
    public Task<TrioLoad> LoadFromOneAsync(int callers, double seconds) => MeasureAsync([(Hosts[0], new RunLoad(callers, seconds))]);

    /// <summary>Ends the hosts as <c>kill -9</c> does, and keeps their data.</summary>
    public void Kill()
    {
        Hosts.ForEach(host => host.Dispose());
        Hosts.Clear();
    }

    public void Dispose()
    {
        Kill();
        _folder.Delete(recursive: true);
    }

    private async Task<TrioLoad> MeasureAsync(IEnumerable<(HostProcess Host, RunLoad Order)> loads)
    {
        var processes = Hosts.ConvertAll(host => host.Process);
        var before = CpuUse.Of(processes);
        var results = await Task.WhenAll(loads.Select(load => load.Host.AskAsync<LoadResult>(load.Order)));
        var after = CpuUse.Of(processes);
        if (results.Sum(result => result.Errors) is > 0 and var errors)
        {
            Console.WriteLine($"  {errors} commands failed, and are not counted");
        }

        var commands = results.Sum(result => result.Commands);
        return new TrioLoad(
            commands,
            PerSecond: commands / results.Max(result => result.Seconds),
            P99Milliseconds: results.Max(result => result.P99Milliseconds),
            CpuMicroseconds: 1e6 * (after.Seconds - before.Seconds) / commands,
            BusiestThreadsMicroseconds: 1e6 * after.BusiestThreadsSince(before) / commands);
    }
}
