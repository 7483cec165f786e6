using System.Collections.Concurrent;
using System.Diagnostics;

namespace AkkaRaft.Testing;

/// <summary>A child process that is watched, gets lines and signals, and is killed on disposal.</summary>
public sealed class RunningProgram : IDisposable
{
    /// <summary>How much of the output an error shows.</summary>
    private const int ShownLines = 40;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;
    private volatile bool _isDisposed;

    /// <param name="folder">The working directory, or an empty string for that of this process.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="environment">Variables in addition to those of this process. A null value removes one.</param>
    /// <param name="onOutput">Gets each line of standard output instead of <see cref="Lines"/>, and null at its end.</param>
    /// <param name="onError">The same for standard error.</param>
    public RunningProgram(
        string folder,
        IReadOnlyList<string> command,
        IReadOnlyDictionary<string, string?>? environment = null,
        Action<string?>? onOutput = null,
        Action<string?>? onError = null)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string?>())
        {
            start.Environment[name] = value;
        }

        _process = Launcher.Start(start);
        Id = _process.Id;
        _process.OutputDataReceived += (_, line) => (onOutput ?? Keep)(line.Data);
        _process.ErrorDataReceived += (_, line) => (onError ?? Keep)(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id { get; }

    /// <summary>Whether <see cref="Kill"/> ends its descendants too. The children of a shell would keep the output open.</summary>
    public bool KillsDescendants { get; init; }

    public bool HasExited => _isDisposed || _process.HasExited;

    /// <summary>The lines of standard output and standard error so far.</summary>
    public IReadOnlyCollection<string> Lines => _lines;

    public string Output => string.Join('\n', _lines);

    public string LastLines => string.Join('\n', _lines.TakeLast(ShownLines));

    /// <summary>Writes a line to standard input.</summary>
    public void Send(string line) => _process.StandardInput.WriteLine(line);

    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>Waits for a line that contains the text, and returns the first such line.</summary>
    public async Task<string> PrintsAsync(string text)
    {
        await UntilAsync($"the output '{text}'", () => Task.FromResult(_lines.Any(line => line.Contains(text))));
        return _lines.First(line => line.Contains(text));
    }

    /// <summary>Waits for a condition. Fails with the last output if the process exits first.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition, TimeSpan? within = null) => Eventually.IsTrueAsync(
        () => $"{what}. The process printed:\n{LastLines}",
        () => HasExited ? throw new InvalidOperationException($"The process exited before {what}:\n{LastLines}") : condition(),
        within ?? Timeout);

    /// <summary>Sends SIGTERM, and returns the exit code.</summary>
    public Task<int> TerminateAsync()
    {
        Signals.Terminate(Id);
        return ExitCodeAsync();
    }

    /// <summary>Waits for the end of the process and of its output.</summary>
    public async Task<int> ExitCodeAsync(TimeSpan? within = null)
    {
        await _process.WaitForExitAsync().WaitAsync(within ?? Timeout);
        return _process.ExitCode;
    }

    /// <summary>Ends the process as <c>kill -9</c> does, and does not wait for it.</summary>
    public void Kill()
    {
        if (!_isDisposed)
        {
            _process.Kill(KillsDescendants);
        }
    }

    /// <summary>Kills the process, and waits for the end of its output.</summary>
    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        Kill();
        _process.WaitForExit();
        _isDisposed = true;
        _process.Dispose();
    }

    private void Keep(string? line)
    {
        if (line is not null)
        {
            _lines.Enqueue(line);
        }
    }
}
