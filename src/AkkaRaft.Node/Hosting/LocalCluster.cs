namespace AkkaRaft.Node.Hosting;

/// <summary>The child processes of a local cluster. They exit with this process, except that a paused child must resume first.</summary>
internal sealed class LocalCluster(IReadOnlyList<LocalNode> nodes, Action<string, string> output) : IDisposable
{
    private readonly NodeProcess[] _processes = [.. nodes.Select(node => new NodeProcess(node, output))];
    private readonly List<NodeProcess> _replaced = [];

    public IReadOnlyList<NodeProcess> Processes => _processes;

    /// <summary>Whether any node is alive. A process killed from the dashboard counts as alive, because the user can restart it.</summary>
    public bool IsAlive => _processes.Any(process => process.End is null || process.WasKilled);

    public static LocalCluster Start(IReadOnlyList<LocalNode> nodes, Action<string, string> output) => new(nodes, output);

    public void Restart(int node)
    {
        _processes[node].WaitUntilGone();

        // Dispose of the old process later: other threads may still use it.
        _replaced.Add(_processes[node]);
        _processes[node] = new NodeProcess(_processes[node].Node, output);
    }

    public Task StopAsync(TimeSpan timeout) => Task.WhenAll(_processes.Select(process =>
    {
        process.Resume();
        process.AskToStop();
        return process.WaitForExitAsync(timeout);
    }));

    public void Dispose()
    {
        foreach (var process in _processes.Concat(_replaced))
        {
            process.Dispose();
        }
    }
}
