using Microsoft.Extensions.Logging;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Closes connections beyond a limit, so that the journal, snapshots and peers never lack a file descriptor. Kestrel's own limit would
/// apply to all endpoints of the host.
/// </summary>
internal sealed class ConnectionLimit(EtcdOptions options, ILoggerFactory loggers)
{
    private const string LimitsFile = "/proc/self/limits";
    private const string OpenFiles = "Max open files";

    /// <summary>Half of the descriptors stay free, also for connections that are accepted but not yet closed.</summary>
    private readonly long _limit = Math.Clamp(FreeDescriptors() / 2, 1, options.MaxConnections);
    private readonly ILogger _logger = loggers.CreateLogger(EtcdServer.LogCategory);
    private long _open;
    private long _refused;

    /// <summary>Kestrel closes the connection when this returns.</summary>
    public async Task ServeAsync(Func<Task> serve)
    {
        try
        {
            var open = Interlocked.Increment(ref _open);
            if (open <= _limit)
            {
                await serve();
                return;
            }

            // Warn less and less often, so that a flood of connections does not flood the log.
            var refused = Interlocked.Increment(ref _refused);
            if (long.IsPow2(refused))
            {
                _logger.LogWarning(
                    "The etcd port has {Limit} connections, and has refused {Refused} more so far. Raise max-connections (MaxConnections)"
                    + " and the process's limit on open files.", _limit, refused);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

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
