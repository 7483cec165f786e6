using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Hosting;

/// <summary>A child process that runs one node of a local cluster.</summary>
internal sealed class NodeProcess : IDisposable
{
    private const int KeptLines = 20;
    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(5);
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lastLines = new();
    private readonly Task _ended;
    private volatile string? _error;

    public NodeProcess(LocalNode node, Action<string, string> output, IReadOnlyDictionary<string, string>? environment = null)
    {
        Node = node;
        var settings = node.Settings.SelectMany(setting => new[] { "--set", setting });
        string[] words = [.. ThisProgram(), "node", "--config", node.ConfigFile, NodeRunner.StopWithParent, .. settings];
        var start = new ProcessStartInfo(words[0], words.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = OutputEncoding.Redirected,
            StandardErrorEncoding = OutputEncoding.Redirected,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => OnOutput(line.Data, output);
        _process.ErrorDataReceived += (_, line) => OnError(line.Data, output);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();

        // This also waits for the end of the output.
        _ended = _process.WaitForExitAsync();
    }

    public LocalNode Node { get; }

    public int Id => _process.Id;

    public bool IsRunning => !_process.HasExited;

    public bool IsPaused { get; private set; }

    public bool WasKilled { get; private set; }

    public Uri? EtcdUrl { get; private set; }

    public int ExitCode => _process.ExitCode;

    /// <summary>Why the process has ended. Null while it runs, and until all of its output has been read.</summary>
    public ProcessEnd? End => _ended.IsCompletedSuccessfully ? new ProcessEnd(ExitCode, _error) : null;

    public IReadOnlyList<string> LastLines => _lastLines.ToArray();

    /// <summary>Closes the node's standard input. Unlike a signal, this also works on Windows.</summary>
    public void AskToStop() => _process.StandardInput.Close();

    public void Kill()
    {
        WasKilled = true;
        _process.Kill();
    }

    /// <summary>Waits until a killed process has released its port and its data directory.</summary>
    public void WaitUntilGone() => _process.WaitForExit(KillTimeout);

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

    public async Task WaitForExitAsync(TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout);
        if (!await HasEndedAsync(deadline.Token))
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }
    }

    public async Task<bool> HasEndedAsync(CancellationToken cancellationToken)
    {
        var exit = _process.WaitForExitAsync(cancellationToken);
        await exit.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return exit.IsCompletedSuccessfully;
    }

    public void Dispose() => _process.Dispose();

    // The current process may be dotnet itself, or another program that references this assembly.
    public static string[] ThisProgram() => Path.GetFileNameWithoutExtension(Environment.ProcessPath) switch
    {
        "akkaraft" or "AkkaRaft.Node" => [Environment.ProcessPath!],
        "dotnet" => [Environment.ProcessPath!, typeof(NodeProcess).Assembly.Location],
        _ => ["dotnet", typeof(NodeProcess).Assembly.Location],
    };

    private void OnError(string? line, Action<string, string> output)
    {
        _error = ProcessEnd.ErrorIn(line) ?? _error;
        OnOutput(line, output);
    }

    private void OnOutput(string? line, Action<string, string> output)
    {
        if (line is null)
        {
            return;
        }

        // The node may have picked a free port, which only its output shows.
        if (EtcdUrl is null && line.Split($"{Node.Name} {EtcdHost.Serves}") is ["", var url])
        {
            EtcdUrl = new Uri(url.TrimEnd('.'));
        }

        _lastLines.Enqueue(line);
        if (_lastLines.Count > KeptLines)
        {
            _lastLines.TryDequeue(out _);
        }

        output(Node.Name, line);
    }
}
