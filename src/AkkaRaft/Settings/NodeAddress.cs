using System.Net;
using Akka.Actor;

namespace AkkaRaft.Settings;

/// <summary>
/// Normalizes addresses. Akka.Remote treats each spelling as a different node, and one message to a second spelling (<c>localhost</c> for
/// <c>127.0.0.1</c>, or another system name) permanently breaks the first association.
/// </summary>
internal static class NodeAddress
{
    public static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host.Trim('[', ']'), out var address) && IPAddress.IsLoopback(address));

    /// <summary>Judges an address as it is written. What a name resolves to can differ between machines, and between starts.</summary>
    public static bool IsBeyondLoopback(Address address) => address.Host is { } host && !IsLoopback(host);

    private const string Loopback = "127.0.0.1";

    public static string Normal(string path)
    {
        if (!ActorPath.TryParse(path, out var parsed) || parsed.Address is not { HasGlobalScope: true, Host: { } host } address)
        {
            return path;
        }

        var normal = address.WithHost(NormalHost(host)).ToString();
        return normal + path[address.ToString().Length..];
    }

    /// <summary>
    /// Replaces the protocol of a remote address. Whether to use TLS is a setting of the nodes, which the log cannot know.
    /// </summary>
    public static string WithProtocol(string path, string protocol)
    {
        var end = path.IndexOf("://", StringComparison.Ordinal);
        var isRemote = path.Contains('@', StringComparison.Ordinal);
        return end > 0 && isRemote && !path.AsSpan(0, end).SequenceEqual(protocol) ? protocol + path[end..] : path;
    }

    /// <summary>Whether two addresses are equal apart from the protocol, which changes when TLS is turned on or off.</summary>
    public static bool IsSameNode(string one, string other) => WithProtocol(one, "akka") == WithProtocol(other, "akka");

    public static string? WhyNotNormal(string host)
    {
        var normal = NormalHost(host);
        return normal == host ? null : $"'{host}' must be written '{normal}': a node's address must have only one spelling";
    }

    public static bool IsAlias(Address one, Address other) =>
        one != other && one.Port is not null && one.Port == other.Port && one.Host is { } host && other.Host is { } otherHost
        && NormalHost(host) == NormalHost(otherHost);

    private static string NormalHost(string host)
    {
        var bare = host.Trim('[', ']').TrimEnd('.').ToLowerInvariant();
        if (bare is "localhost" or "localhost.localdomain")
        {
            return Loopback;
        }

        if (!IPAddress.TryParse(bare, out var ip))
        {
            return bare;
        }

        return host.StartsWith('[') ? $"[{ip}]" : ip.ToString();
    }
}
