namespace AkkaRaft.Transport;

/// <summary>The limits of a <see cref="ConnectionGate"/>, and what a refusal says about raising them.</summary>
/// <param name="Total">All open connections.</param>
/// <param name="PendingPerAddress">The connections of one IP address that have shown neither a certificate nor a token.</param>
internal sealed record ConnectionLimits(int Total, int PendingPerAddress)
{
    private const string LimitsFile = "/proc/self/limits";
    private const string OpenFiles = "Max open files";

    public string TotalAdvice { get; init; } = "";

    public string PendingAdvice { get; init; } = "";

    /// <summary>
    /// Lowers the total to one in <paramref name="parts"/> of the process's free file descriptors, so that the journal, snapshots and
    /// peers never lack one. The shares of all listeners must leave room for connections that are accepted but not yet closed.
    /// </summary>
    public ConnectionLimits WithinDescriptors(int parts) => this with { Total = (int)Math.Clamp(FreeDescriptors() / parts, 1, Total) };

    private static long FreeDescriptors()
    {
        if (!File.Exists(LimitsFile))
        {
            return long.MaxValue;
        }

        var line = File.ReadLines(LimitsFile).First(each => each.StartsWith(OpenFiles, StringComparison.Ordinal));
        var softLimit = line[OpenFiles.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return long.TryParse(softLimit, out var limit) ? limit - Directory.GetFileSystemEntries("/proc/self/fd").Length : long.MaxValue;
    }
}
