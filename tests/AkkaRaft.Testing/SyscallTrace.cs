using System.ComponentModel;
using System.Globalization;
using System.Text.RegularExpressions;

namespace AkkaRaft.Testing;

/// <summary>A system call of a traced process.</summary>
/// <param name="Name">Such as <c>fsync</c>.</param>
/// <param name="File">The name of its file, without a folder.</param>
/// <param name="Text">The whole line.</param>
/// <param name="Began">When it began.</param>
/// <param name="Ended">When it returned.</param>
public sealed record Syscall(string Name, string File, string Text, DateTime Began, DateTime Ended);

/// <summary>Uses strace to record a running process's writes and syncs, and to delay its syncs or make them fail.</summary>
public sealed partial class SyscallTrace : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly RunningProgram _strace;

    private SyscallTrace(int process, string inject, IEnumerable<string> paths)
    {
        string[] command =
        [
            "strace", .. Only(paths), "-f", "-y", "-ttt", "-T", "-s", "10000", "-e", "trace=fsync,fdatasync,pwrite64",
            "-e", $"inject=fsync,fdatasync:{inject}", "-o", Output, "-p", $"{process}",
        ];
        try
        {
            _strace = new RunningProgram("", command);
        }
        catch (Win32Exception failure)
        {
            throw new InvalidOperationException(
                "This test looks at a node's system calls: install strace (Debian: apt-get install strace).", failure);
        }
    }

    private string Output => Path.Combine(_folder.Path, "trace");

    /// <summary>Begins to trace a process.</summary>
    /// <param name="process">The process.</param>
    /// <param name="inject">The fault to inject into its syncs, in strace's syntax.</param>
    /// <param name="paths">The files and directories to trace, which need not exist yet. Without any, it traces all.</param>
    public static async Task<SyscallTrace> StartAsync(int process, string inject, params IEnumerable<string> paths)
    {
        var trace = new SyscallTrace(process, inject, paths);
        await trace._strace.PrintsAsync("attached");
        return trace;
    }

    /// <summary>Returns a command line that runs a program while each sync of these files and directories fails with EIO.</summary>
    /// <remarks>With -D, strace detaches from its parent. So the process that the caller starts, and may kill, is the program.</remarks>
    public static string[] WithFailingSyncs(IEnumerable<string> paths, params string[] command) =>
    [
        "strace", "-D", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:error=EIO",
        .. Only(paths), .. command,
    ];

    /// <summary>Stops tracing. The process keeps running.</summary>
    /// <returns>The calls, in the order in which they began.</returns>
    public async Task<IReadOnlyList<Syscall>> StopAsync()
    {
        await DetachAsync();
        var unfinished = new Dictionary<string, string>();
        var calls = new List<Syscall>();
        foreach (var line in await File.ReadAllLinesAsync(Output))
        {
            var thread = line.Split(' ', 2)[0];
            if (line.EndsWith("<unfinished ...>", StringComparison.Ordinal))
            {
                unfinished[thread] = line;
            }
            else if (Parse(line.Contains(" resumed>", StringComparison.Ordinal) && unfinished.Remove(thread, out var begun)
                ? begun + line[line.IndexOf(" resumed>", StringComparison.Ordinal)..]
                : line) is { } call)
            {
                calls.Add(call);
            }
        }

        return [.. calls.OrderBy(call => call.Began)];
    }

    public async ValueTask DisposeAsync()
    {
        await DetachAsync();
        _strace.Dispose();
        _folder.Dispose();
    }

    private static IEnumerable<string> Only(IEnumerable<string> paths) => paths.SelectMany(path => new[] { "-P", path });

    // SIGINT makes strace detach. SIGKILL might kill the traced process too.
    private async Task DetachAsync()
    {
        if (!_strace.HasExited)
        {
            Signals.Interrupt(_strace.Id);
            await _strace.ExitCodeAsync();
        }
    }

    private static Syscall? Parse(string line)
    {
        var (head, end) = (Head().Match(line), End().Match(line));
        if (!head.Success || !end.Success)
        {
            return null;
        }

        var began = DateTime.UnixEpoch + Seconds(head.Groups["time"].Value);
        return new Syscall(
            head.Groups["name"].Value,
            Path.GetFileName(head.Groups["file"].Value),
            line,
            began,
            began + Seconds(end.Groups["took"].Value));
    }

    private static TimeSpan Seconds(string text) =>
        TimeSpan.FromTicks((long)(decimal.Parse(text, CultureInfo.InvariantCulture) * TimeSpan.TicksPerSecond));

    [GeneratedRegex(@"^\d+ +(?<time>[\d.]+) (?<name>\w+)\(\d+<(?<file>[^>]*)>")]
    private static partial Regex Head();

    [GeneratedRegex(@"<(?<took>[\d.]+)>$")]
    private static partial Regex End();
}
