using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>The process of a node.</summary>
internal sealed class NodeProcess : IDisposable
{
    public const string ArrayPoolSize = "DOTNET_SYSTEM_BUFFERS_SHAREDARRAYPOOL_MAXARRAYSPERPARTITION";

    private const int KeptLines = 20;
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lastLines = new();

    /// <summary>Starts the process. If it <paramref name="takesOrders"/>, its standard output is left to <see cref="AskAsync"/>.</summary>
    public NodeProcess(string program, IEnumerable<string> arguments, bool takesOrders = false, string directory = "")
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = directory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove(ArrayPoolSize);
        _process = Launcher.Start(start);
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.BeginErrorReadLine();
        if (!takesOrders)
        {
            _process.BeginOutputReadLine();
        }
    }

    /// <summary>The process id.</summary>
    public int Id => _process.Id;

    /// <summary>Whether the process is running.</summary>
    public bool IsRunning => !_process.HasExited;

    /// <summary>What it printed last, in one line.</summary>
    public string LastOutput => string.Join(" / ", _lastLines);

    /// <summary>Writes a line to the process, and returns the line that it answers after working for some seconds.</summary>
    public async Task<string> AskAsync(string order, double seconds, CancellationToken cancellation)
    {
        await _process.StandardInput.WriteLineAsync(order.AsMemory(), cancellation);
        return await Answers.ReadAsync(_process, seconds, cancellation) ?? throw new BenchmarkException($"A host has ended: {LastOutput}");
    }

    /// <summary>Ends the process at once, as <c>kill -9</c> does.</summary>
    public void Kill()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }
    }

    /// <summary>Waits for the end of the process.</summary>
    /// <param name="patience">After this time it is killed.</param>
    public async Task WaitForExitAsync(TimeSpan patience)
    {
        using var deadline = new CancellationTokenSource(patience);
        try
        {
            await _process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            Kill();
            await _process.WaitForExitAsync(CancellationToken.None);
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }

    private void Keep(string? line)
    {
        if (line is not null)
        {
            _lastLines.Enqueue(line);
            if (_lastLines.Count > KeptLines)
            {
                _lastLines.TryDequeue(out _);
            }
        }
    }
}
