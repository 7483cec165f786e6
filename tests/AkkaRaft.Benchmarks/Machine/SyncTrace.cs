using System.ComponentModel;
using System.Globalization;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Machine;

/// <summary>Uses <c>strace</c> to count the sync calls of processes. That slows them down.</summary>
internal sealed class SyncTrace : IAsyncDisposable
{
    private static readonly string[] Calls = ["fsync", "fdatasync", "sync_file_range"];
    private readonly List<(RunningProgram Strace, string File)> _traces = [];

    private SyncTrace()
    {
    }

    /// <summary>Starts counting.</summary>
    /// <param name="processes">The processes.</param>
    /// <returns>The trace, or null and the reason.</returns>
    public static async Task<(SyncTrace? Trace, string Why)> StartAsync(IEnumerable<int> processes)
    {
        var trace = new SyncTrace();
        try
        {
            foreach (var process in processes)
            {
                await trace.AttachAsync(process);
            }

            return (trace, "");
        }
        catch (Win32Exception)
        {
            return (null, "strace is not installed (Debian: apt-get install strace)");
        }
        catch (BenchmarkException failure)
        {
            await trace.DisposeAsync();
            return (null, failure.Message);
        }
    }

    /// <summary>Stops counting. The processes keep running.</summary>
    /// <returns>The calls of all processes.</returns>
    public async Task<long> StopAsync()
    {
        await DetachAsync();
        return _traces.Sum(trace => File.ReadLines(trace.File).Sum(CallsIn));
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await DetachAsync();
        foreach (var (strace, file) in _traces)
        {
            strace.Dispose();
            File.Delete(file);
        }

        _traces.Clear();
    }

    // A line is `% time, seconds, usecs/call, calls, [errors], syscall`.
    private static long CallsIn(string line)
    {
        const int callsColumn = 3;
        var columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return columns.Length > callsColumn && Calls.Contains(columns[^1])
            ? long.Parse(columns[callsColumn], CultureInfo.InvariantCulture)
            : 0;
    }

    private async Task AttachAsync(int process)
    {
        var file = Path.GetTempFileName();
        string[] arguments = ["-f", "-c", "-e", $"trace={string.Join(',', Calls)}", "-o", file, "-p", $"{process}"];
        var said = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var strace = new RunningProgram("", ["strace", .. arguments], onError: line => said.TrySetResult(line));
        _traces.Add((strace, file));
        var first = await said.Task;
        if (first?.Contains("attached", StringComparison.Ordinal) != true)
        {
            throw new BenchmarkException($"strace says: {first}");
        }
    }

    // When asked to exit, strace detaches from its process. Killing strace might kill that process too.
    private async Task DetachAsync()
    {
        foreach (var (strace, _) in _traces.Where(trace => !trace.Strace.HasExited))
        {
            Signals.Interrupt(strace.Id);
            await strace.ExitCodeAsync();
        }
    }
}
