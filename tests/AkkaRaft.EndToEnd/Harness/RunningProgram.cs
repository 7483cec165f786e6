using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>A process whose output is collected. Disposing of it kills it.</summary>
internal sealed class RunningProgram : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<string?> _lines = new();
    private readonly Process _process;

    /// <param name="folder">The working directory.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="environment">Variables in addition to those of the test.</param>
    /// <param name="onLine">Gets each line instead of <see cref="Output"/>. Such a program also takes <see cref="Send"/>.</param>
    public RunningProgram(
        string folder,
        IReadOnlyList<string> command,
        IReadOnlyDictionary<string, string>? environment = null,
        Action<string?>? onLine = null)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            WorkingDirectory = folder,
            RedirectStandardInput = onLine is not null,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        onLine ??= _lines.Enqueue;
        _process = Launcher.Start(start);
        _process.OutputDataReceived += (_, line) => onLine(line.Data);
        _process.ErrorDataReceived += (_, line) => onLine(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Standard output and standard error so far.</summary>
    public string Output => string.Join('\n', _lines);

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>Writes a line to standard input.</summary>
    public void Send(string line) => _process.StandardInput.WriteLine(line);

    public Task PrintsAsync(string text) => UntilAsync($"the output '{text}'", () => Task.FromResult(Output.Contains(text)));

    /// <summary>Waits for a condition. Fails with the last output if the process exits first.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.IsTrueAsync(
        what,
        () => _process.HasExited
            ? throw new InvalidOperationException($"The process exited before {what}:\n{string.Join('\n', _lines.TakeLast(40))}")
            : condition(),
        Patience);

    /// <summary>Sends SIGTERM, and returns the exit code.</summary>
    public Task<int> TerminateAsync()
    {
        Signals.Terminate(_process.Id);
        return ExitCodeAsync();
    }

    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Patience);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
