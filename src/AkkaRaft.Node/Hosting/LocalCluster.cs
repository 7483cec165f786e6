using System.Diagnostics;

namespace AkkaRaft.Node.Hosting;

/// <summary>The processes of a local cluster. They exit when this process does; a paused one exits once it is resumed.</summary>
internal sealed class LocalCluster : IDisposable
{
    private readonly NodeProcess[] _processes;
    private readonly List<NodeProcess> _replaced = [];
    private readonly Action<string, string> _output;

    private LocalCluster(IReadOnlyList<LocalNode> nodes, Action<string, string> output)
    {
        _processes = [.. nodes.Select(node => new NodeProcess(node, output))];
        _output = output;
    }

    public IReadOnlyList<NodeProcess> Processes => _processes;

    /// <summary>A killed process counts, because the dashboard can restart it.</summary>
    public bool GoesOn => _processes.Any(process => process.IsRunning || process.WasKilled);

    public static LocalCluster Start(IReadOnlyList<LocalNode> nodes, Action<string, string> output) =>
        new(nodes, output);

    public void Restart(int node)
    {
        // Dispose of the old process later: other threads may still use it.
        _replaced.Add(_processes[node]);
        _processes[node] = new NodeProcess(_processes[node].Node, _output);
    }

    public async Task StopAsync(TimeSpan patience)
    {
        foreach (var process in _processes)
        {
            process.Resume();
            process.AskToStop();
        }

        await Task.WhenAll(_processes.Select(process => process.WaitForExitAsync(patience)));
    }

    public void Dispose()
    {
        foreach (var process in _processes.Concat(_replaced))
        {
            process.Dispose();
        }
    }
}

internal sealed class NodeProcess : IDisposable
{
    private const int KeptLines = 20;
    private readonly Process _process;
    private readonly Queue<string> _lastLines = new();

    public NodeProcess(LocalNode node, Action<string, string> output, IReadOnlyDictionary<string, string>? environment = null)
    {
        Node = node;
        var start = new ProcessStartInfo
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        AddProgram(start);
        start.ArgumentList.Add("node");
        start.ArgumentList.Add("--config");
        start.ArgumentList.Add(node.ConfigFile);
        start.ArgumentList.Add(Commands.NodeCommand.StopWithParent);
        foreach (var setting in node.Settings)
        {
            start.ArgumentList.Add("--set");
            start.ArgumentList.Add(setting);
        }

        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => OnOutput(line.Data, output);
        _process.ErrorDataReceived += (_, line) => OnOutput(line.Data, output);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public LocalNode Node { get; }

    public int Id => _process.Id;

    public bool IsRunning => !_process.HasExited;

    public bool IsPaused { get; private set; }

    public bool WasKilled { get; private set; }

    public int ExitCode => _process.ExitCode;

    public IReadOnlyList<string> LastLines
    {
        get
        {
            lock (_lastLines)
            {
                return [.. _lastLines];
            }
        }
    }

    public void AskToStop() => _process.StandardInput.Close();

    public void Kill()
    {
        WasKilled = true;
        _process.Kill();
    }

    public void Pause()
    {
        ProcessSignals.Pause(Id);
        IsPaused = true;
    }

    public void Resume()
    {
        if (IsPaused && IsRunning)
        {
            ProcessSignals.Resume(Id);
        }

        IsPaused = false;
    }

    public async Task WaitForExitAsync(TimeSpan patience)
    {
        using var deadline = new CancellationTokenSource(patience);
        try
        {
            await _process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }
    }

    public async Task<bool> HasEndedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _process.WaitForExitAsync(cancellationToken);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose() => _process.Dispose();

    // The current process may be dotnet itself, or another program that references this assembly.
    private static void AddProgram(ProcessStartInfo start)
    {
        var running = Environment.ProcessPath ?? throw new InvalidOperationException("The path of the running program is not known.");
        var name = Path.GetFileNameWithoutExtension(running);
        if (name is "akkaraft" or "AkkaRaft.Node")
        {
            start.FileName = running;
            return;
        }

        start.FileName = name == "dotnet" ? running : "dotnet";
        start.ArgumentList.Add(typeof(NodeProcess).Assembly.Location);
    }

    private void OnOutput(string? line, Action<string, string> output)
    {
        if (line is null)
        {
            return;
        }

        lock (_lastLines)
        {
            _lastLines.Enqueue(line);
            if (_lastLines.Count > KeptLines)
            {
                _lastLines.Dequeue();
            }
        }

        output(Node.Name, line);
    }
}
