using System.Runtime.InteropServices;
using System.Threading.Channels;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks;

/// <summary>A child process that takes orders on standard input, and answers them on standard output.</summary>
internal sealed class Worker : IDisposable
{
    /// <summary>The longest work without a set duration is a build, or filling a large state.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    // Each order gets only a few lines, which are read before the next order.
    private readonly Channel<string?> _answers = Channel.CreateUnbounded<string?>();
    private readonly string _command;

    public Worker(string folder, IReadOnlyList<string> command, IReadOnlyDictionary<string, string?>? environment = null)
    {
        _command = string.Join(' ', command);
        Program = new RunningProgram(folder, command, environment, line => _answers.Writer.TryWrite(line));
    }

    public RunningProgram Program { get; }

    /// <summary>Starts this program again, for one of its hidden commands.</summary>
    public static Worker OfThisProgram(params string[] arguments)
    {
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet"));
        return new Worker("", [dotnet, "exec", typeof(Worker).Assembly.Location, .. arguments]);
    }

    /// <summary>Returns the next line. <c>seconds</c> is how long the process was told to work.</summary>
    public async Task<string> ReadAsync(double seconds, CancellationToken cancellation)
    {
        var limit = Timeout + TimeSpan.FromSeconds(seconds);
        try
        {
            if (await _answers.Reader.ReadAsync(cancellation).AsTask().WaitAsync(limit, cancellation) is { } line)
            {
                return line;
            }
        }
        catch (TimeoutException)
        {
            throw new BenchmarkException($"{_command} has not answered for {limit.TotalMinutes:0} minutes.");
        }

        var exitCode = await Program.ExitCodeAsync();
        throw new BenchmarkException($"{_command} has ended with exit code {exitCode}:\n{Program.LastLines}");
    }

    public void Dispose() => Program.Dispose();
}
