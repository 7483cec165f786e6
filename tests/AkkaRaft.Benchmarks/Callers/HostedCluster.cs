using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Callers;

internal enum Library
{
    DotNext,
    AkkaRaft,
}

/// <summary>A node in this process. Its callers only write.</summary>
internal interface IHostedNode : IStoreClient
{
    Task<NodeState> StateAsync();

    Task<StoredValue?> IStoreClient.GetAsync(string key, CancellationToken cancellation) => throw new NotSupportedException();
}

/// <summary>Three processes of this program that each host a node, so that callers can run in the leader's process.</summary>
internal sealed class HostedCluster(SystemUnderTest system, ClusterSettings settings, DotNextMemory memory) : IAsyncDisposable
{
    public const string Command = "host";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LeaderPatience = TimeSpan.FromMinutes(1);

    // Never started: it provides the folder, and the files that `akkaraft node` would get.
    private readonly AkkaRaftCluster _layout = new(system, settings);
    private readonly List<LoadProcess> _nodes = [];

    public IReadOnlyList<int> ProcessIds => [.. _nodes.Select(node => node.Id)];

    /// <returns>The leader's process.</returns>
    public async Task<LoadProcess> StartAsync(Library library, int keys, int valueBytes, CancellationToken cancellation)
    {
        // DotNext keeps .NET's default GC settings, because akkaraft's are chosen to save memory.
        var runtime = Path.Combine(Path.GetDirectoryName(system.Program)!, "AkkaRaft.Node.runtimeconfig.json");
        string[] common =
            [Command, "--library", $"{library}", "--keys", $"{keys}", "--value-bytes", $"{valueBytes}", "--memory", $"{memory}", "--path"];
        string[] ports = [.. Ports.Free(ClusterSettings.Nodes).Select(port => $"{port}")];
        for (var i = 0; i < ClusterSettings.Nodes; i++)
        {
            _nodes.Add(library == Library.DotNext
                ? LoadProcess.Start([.. common, Path.Combine(_layout.Folder, $"node{i + 1}"), "--ports", .. ports[i..], .. ports[..i]])
                : LoadProcess.Start([.. common, _layout.ConfigFiles[i]], runtime));
        }

        await Task.WhenAll(_nodes.Select(node => node.WaitUntilReadyAsync(cancellation)));
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < LeaderPatience; await Task.Delay(Interval, cancellation))
        {
            var states = await StatesAsync(cancellation);
            var leader = Array.FindIndex(states, state => state.IsLeader);
            if (leader >= 0 && states.All(state => state.Term == states[leader].Term && state.Applied > 0))
            {
                return _nodes[leader];
            }
        }

        throw new BenchmarkException($"{library} elected no leader within {LeaderPatience.TotalSeconds:0} s.");
    }

    public async Task<ulong> TermAsync(CancellationToken cancellation) => (await StatesAsync(cancellation)).Max(state => state.Term);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        await _layout.DisposeAsync();
    }

    private Task<NodeState[]> StatesAsync(CancellationToken cancellation) =>
        Task.WhenAll(_nodes.Select(node => node.StateAsync(cancellation)));
}
