using System.Net;
using System.Net.Sockets;

namespace AkkaRaft.Soak.Nodes;

/// <summary>Finds the process at the other end of a local connection. With TLS, the bytes do not say who the caller is.</summary>
internal static class SocketOwners
{
    private const int InodeColumn = 9;

    /// <summary>IPv6 sockets can connect to an IPv4 address too.</summary>
    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <summary>Returns which of the processes has opened the connection, or null.</summary>
    public static int? Find(Socket accepted, IEnumerable<int> processes)
    {
        var from = $":{((IPEndPoint)accepted.RemoteEndPoint!).Port:X4}";
        var to = $":{((IPEndPoint)accepted.LocalEndPoint!).Port:X4}";
        var targets = Tables.Where(File.Exists)
            .SelectMany(File.ReadLines)
            .Where(line => line.Contains(from, StringComparison.Ordinal))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(row => row[1].EndsWith(from, StringComparison.Ordinal) && row[2].EndsWith(to, StringComparison.Ordinal))
            .Select(row => $"socket:[{row[InodeColumn]}]")
            .ToHashSet();
        return processes.Cast<int?>().FirstOrDefault(process => HasAny(process!.Value, targets));
    }

    private static bool HasAny(int process, HashSet<string> targets)
    {
        try
        {
            return Directory.EnumerateFiles($"/proc/{process}/fd").Any(file => targets.Contains(new FileInfo(file).LinkTarget ?? ""));
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // The process has just ended, so its links do not matter.
            return false;
        }
    }
}
