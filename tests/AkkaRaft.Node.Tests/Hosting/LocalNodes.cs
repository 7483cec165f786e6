using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Hosting;

/// <summary>Nodes as <c>akkaraft node</c> runs them, but in this process. They stop with the test.</summary>
internal sealed class LocalNodes(int count) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<int, RunningNode> _running = [];

    public IReadOnlyList<int> Ports { get; } = Testing.Ports.Free(count);

    public IReadOnlyList<string> Contacts => [.. Ports.Select(port => ContactPoint.Parse($"127.0.0.1:{port}"))];

    /// <summary>The file with a node's extra settings. The node's own file includes it last.</summary>
    public string ExtraFileOf(int node) => Path.Combine(_folder.Path, $"extra{node}.conf");

    /// <summary>The task ends when the node stops or is refused.</summary>
    public Task Run(int node, string extra = "")
    {
        File.WriteAllText(ExtraFileOf(node), extra);
        var overrides = $$"""
            akka.loglevel = WARNING
            akka-raft { listen-before-forming = 1ms, election-timeout-min = 200ms, election-timeout-max = 400ms }
            include {{HoconText.Quote(ExtraFileOf(node))}}
            """;
        var file = ClusterFiles.Write(_folder.Path, Ports, _folder.Path, "test", overrides)[node].ConfigFile;
        var configuration = NodeConfiguration.Load(file);
        var stop = new CancellationTokenSource();
        _running[node] = new RunningNode(Task.Run(() => NodeRunner.RunAsync(configuration, stop.Token)), stop);
        return _running[node].Ended;
    }

    public ClusterConnection Connect() => ClusterConnection.Start(Contacts, Eventually.Timeout);

    public async Task StopAsync(int node)
    {
        var (ended, stop) = _running[node];
        _running.Remove(node);
        using (stop)
        {
            // If the node was refused, the test has already observed that failure.
            if (!ended.IsFaulted)
            {
                await stop.CancelAsync();
                await ended.WaitAsync(Eventually.Timeout);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Keys.ToList().Select(StopAsync));
        _folder.Dispose();
    }

    private sealed record RunningNode(Task Ended, CancellationTokenSource Stop);
}
