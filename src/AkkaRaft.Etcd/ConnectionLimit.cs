using Microsoft.Extensions.Logging;

namespace AkkaRaft.Etcd;

/// <summary>
/// Closes connections beyond a limit, so that the journal, snapshots and peers never lack a file descriptor. Kestrel's own limit would
/// apply to all endpoints of the host.
/// </summary>
internal sealed class ConnectionLimit(EtcdOptions options, ILogger<EtcdServer> log)
{
    private const string LimitsFile = "/proc/self/limits";
    private const string OpenFiles = "Max open files";

    /// <summary>Half of the descriptors stay free, also for connections that are accepted but not yet closed.</summary>
    private readonly long _limit = Math.Clamp(FreeDescriptors() / 2, 1, options.MaxConnections);
    private long _open;
    private long _refused;

    /// <summary>Kestrel closes the connection when this returns.</summary>
    public async Task ServeAsync(Func<Task> serve)
    {
        try
        {
            if (Interlocked.Increment(ref _open) <= _limit)
            {
                await serve();
            }
            else if (Interlocked.Increment(ref _refused) is var refused && long.IsPow2(refused))
            {
                log.LogWarning(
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
