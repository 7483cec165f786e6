using System.Collections.Concurrent;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>Up to five host processes with one region. A node keeps its port and its directory.</summary>
internal sealed class RegionProcesses(int groups) : IDisposable
{
    /// <summary>
    /// These tests decide themselves when a host ends, so they have no split-brain resolver. The timeout only shortens a futile wait:
    /// nobody can leave an Akka.Cluster while a member is unreachable.
    /// </summary>
    private const string Hocon =
        """
        akka.cluster.downing-provider-class = ""
        akka.coordinated-shutdown.phases.cluster-exiting.timeout = 2s
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);
    private static readonly Dictionary<string, string?> Options = new() { ["BalanceLeadersAfter"] = "00:00:02" };

    private readonly TemporaryFolder _folder = new();
    private readonly int[] _ports = [.. Ports.Free(5)];
    private readonly ConcurrentDictionary<int, HostProcess> _running = new();

    public HostProcess this[int node] => _running[node];

    public async Task StartAsync(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            var settings = new HostSettings(_ports[node - 1], _ports, _folder.Path, groups) { RegionOptions = Options, Hocon = Hocon };
            _running[node] = new HostProcess(settings);
        }

        await Task.WhenAll(nodes.Select(node => this[node].RunAsync(new AwaitReady()))).WaitAsync(Timeout);
    }

    /// <summary>Starts a proxy that contacts one node, under the number of a node that is not running.</summary>
    public Task StartProxyAsync(int host, int contact)
    {
        var settings = this[contact].Settings with { Port = _ports[host - 1], Seeds = [_ports[contact - 1]], IsProxy = true };

        // No call may fail because this machine is busy.
        _running[host] = new HostProcess(settings with { Hocon = "akka-raft.client.timeout = 60s" });
        return this[host].RunAsync(new AwaitReady()).WaitAsync(Timeout);
    }

    /// <summary>Returns the exit code.</summary>
    public async Task<int> AwaitExitAsync(int node)
    {
        var host = this[node];
        var exitCode = await host.Process.ExitCodeAsync(Timeout);
        _running.TryRemove(node, out _);
        return exitCode;
    }

    /// <summary>Sends SIGKILL to all of them before it waits for any.</summary>
    public void Kill(params int[] nodes)
    {
        Array.ForEach(nodes, node => this[node].Process.Kill());
        foreach (var node in nodes)
        {
            this[node].Dispose();
            _running.TryRemove(node, out _);
        }
    }

    public Task<RegionStatus> StatusAsync(int node) => this[node].AskAsync<RegionStatus>(new GetStatus());

    public Task<RegionStatus> AwaitAsync(string what, Func<RegionStatus, bool> condition) => Eventually.GetAsync(
        what,
        async () =>
        {
            // A status asks every node about every group, so it should not be the main load.
            await Task.Delay(TimeSpan.FromSeconds(1));
            var status = await StatusAsync(_running.Keys.Min());
            return condition(status) ? status : null;
        },
        Timeout);

    public void Dispose()
    {
        Kill([.. _running.Keys]);
        _folder.Dispose();
    }
}
