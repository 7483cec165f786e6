using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Transport;

namespace AkkaRaft.Hosting;

/// <summary>
/// Recognizes the lines of Akka.Remote that every healthy cluster causes. Hosts never start at the same moment, and each command of
/// <c>akkaraft</c> opens and closes a connection. Lines about the application's own nodes are left alone.
/// </summary>
/// <param name="seeds">The seed nodes of Akka.Cluster. A region's hosts look for them before they know each other.</param>
internal sealed partial class RemotingLines(IEnumerable<string> seeds)
{
    /// <summary>
    /// The most servers that are tracked, which is enough for the largest region. Akka's lines about further nodes keep their level.
    /// </summary>
    public const int MaxServers = 1024;

    /// <summary>How long after this host the others may start, for example by hand in further terminals.</summary>
    public static readonly TimeSpan StartPeriod = TimeSpan.FromMinutes(5);

    /// <summary>For each node that should run a server: whether it has ever been connected.</summary>
    private readonly Dictionary<string, bool> _servers = seeds.Distinct().ToDictionary(seed => seed, _ => false);

    public void Expect(Address node)
    {
        if (_servers.Count < MaxServers)
        {
            _servers.TryAdd($"{node}", false);
        }
    }

    public void OnConnected(Address node)
    {
        if (_servers.ContainsKey($"{node}"))
        {
            _servers[$"{node}"] = true;
        }
    }

    /// <summary>Whether Akka.Cluster warns that the first seed node has not started yet.</summary>
    public static bool IsWaitForSeeds(LogEvent log, TimeSpan uptime) =>
        uptime < StartPeriod && $"{log.Message}".StartsWith("Couldn't join seed nodes after", StringComparison.Ordinal);

    /// <summary>Whether a line would only worry its reader.</summary>
    public bool IsRoutine(LogEvent log, TimeSpan uptime)
    {
        var text = $"{log.Message}";
        if (log.Cause?.GetType().Name == "EndpointDisassociatedException" || IsOwnDeadLetter(log.LogSource, text))
        {
            return true;
        }

        if (NodeIn(text) is not { } node)
        {
            return false;
        }

        var isAwaited = uptime < StartPeriod && _servers.TryGetValue(node, out var wasConnected) && !wasConnected;
        var isClient = node.Contains($"://{OperatorCommands.CommandSystem}@") || node.Contains($"@{ClientAddress.Host}:");
        return isClient || (isAwaited && NotListening().IsMatch(text));
    }

    /// <summary>
    /// Returns the server whose connection has closed, if the line says that. It may be back in a moment, and AkkaRaft warns if it is not.
    /// </summary>
    public string? ClosedServerIn(LogEvent log)
    {
        var text = $"{log.Message}";
        return NodeIn(text) is { } node && _servers.ContainsKey(node) && text.Contains("EndpointDisassociatedException") ? node : null;
    }

    /// <summary>
    /// Whether a line reports a dead letter to one of Akka.Remote's own actors. The actors of a closed connection still get their timers.
    /// The source of such a line is the recipient, which for a lost message of the application is never one of these actors.
    /// </summary>
    private static bool IsOwnDeadLetter(string source, string text) =>
        text.Contains("dead letters encountered") && (source.Contains("/system/endpointManager") || source.Contains("/system/transports"));

    private static string? NodeIn(string text) => AboutConnection().Match(text) is { Success: true } line ? line.Groups[1].Value : null;

    [GeneratedRegex(
        @"^(?:AssociationError \[\S+\] (?:->|<-) |Tried to associate with unreachable remote address \[|Association with remote system "
        + @"|Removing receive buffers for \[\S+\]->\[)([a-z.]+://[^@\s]+@(?:\[[^\]]+\]|[^:\s]+):\d+)")]
    private static partial Regex AboutConnection();

    /// <summary>
    /// Matches the lines about a node that does not listen yet. A name that does not resolve, or a failed handshake, is more likely a
    /// mistake than a late start.
    /// </summary>
    [GeneratedRegex("Connection refused|connection was refused|actively refused|^Removing receive buffers")]
    private static partial Regex NotListening();
}
