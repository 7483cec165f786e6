namespace AkkaRaft.Node.Hosting;

/// <summary>How a node's process has ended. <c>Error</c> is the last fatal error that it has printed, if any.</summary>
internal sealed record ProcessEnd(int ExitCode, string? Error)
{
    private const string OwnPrefix = "akkaraft: ";

    /// <summary>On Unix, the exit code of a process that a signal has ended is this plus the signal's number.</summary>
    private const int SignalBase = 128;

    private const int MaxSignal = 64;

    /// <summary>The runtime's own last words. A stack trace follows them, so they are not the last line.</summary>
    private static readonly string[] CrashPrefixes = ["Unhandled exception", "Process terminated", "Stack overflow", "Out of memory"];

    /// <summary>What has happened, to follow the node's name: "was ended by SIGKILL".</summary>
    public string How => ExitCode switch
    {
        0 => "has shut down",
        > SignalBase and <= SignalBase + MaxSignal when !OperatingSystem.IsWindows() => $"was ended by {NameOf(ExitCode - SignalBase)}",
        _ => $"has exited with code {ExitCode}",
    };

    /// <summary>Returns the fatal error in a line of standard error, or null if the line has none.</summary>
    public static string? ErrorIn(string? line) => line switch
    {
        null => null,
        _ when line.StartsWith(OwnPrefix, StringComparison.Ordinal) => line[OwnPrefix.Length..],
        _ => CrashPrefixes.Any(prefix => line.StartsWith(prefix, StringComparison.Ordinal)) ? line : null,
    };

    public override string ToString() => Error is null ? How : $"{How}: {Error}";

    /// <summary>Names the usual signals whose numbers are the same on Linux and macOS.</summary>
    private static string NameOf(int signal) => signal switch
    {
        1 => "SIGHUP",
        2 => "SIGINT",
        3 => "SIGQUIT",
        6 => "SIGABRT",
        9 => "SIGKILL",
        11 => "SIGSEGV",
        15 => "SIGTERM",
        _ => $"signal {signal}",
    };
}
