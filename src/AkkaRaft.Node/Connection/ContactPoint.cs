using System.Globalization;
using System.Net;
using Akka.Actor;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Connection;

/// <summary>Converts between the addresses that users type and the actor paths of servers.</summary>
internal static class ContactPoint
{
    public const string SystemName = OperatorCommands.ProgramSystem;

    public static readonly IReadOnlyList<string> Defaults = ["127.0.0.1:4051", "127.0.0.1:4052", "127.0.0.1:4053"];

    public static string ShortName(string path)
    {
        var address = ActorPath.Parse(path).Address;
        return $"{address.Host}:{address.Port}";
    }

    public static bool IsTls(string path) => path.StartsWith("akka.ssl.", StringComparison.Ordinal);

    public static string AddressAt(string host, int port, bool tls, string system = SystemName) =>
        $"{(tls ? "akka.ssl.tcp" : "akka.tcp")}://{system}@{host}:{port}";

    /// <summary>Turns <c>host:port</c>, <c>system@host:port</c> or an Akka address into the server's full actor path.</summary>
    public static string Parse(string text, bool tls = false, string system = SystemName)
    {
        if (text.StartsWith("akka.tcp://", StringComparison.Ordinal) || text.StartsWith("akka.ssl.tcp://", StringComparison.Ordinal))
        {
            return ParseAddress(text);
        }

        if (text.Split('@') is [var name, var hostAndPort] && IsSystemName(name))
        {
            return Parse(hostAndPort, tls, name);
        }

        return ParseHostAndPort(text, tls, system);
    }

    private static string ParseAddress(string text)
    {
        if (!ActorPath.TryParse(text, out var path) || path.Address is not { Host: { } host, Port: { } port } || !IsValid(host, port))
        {
            throw Malformed(text);
        }

        var namesActor = path.Elements.Count > 0 && path.Elements[0].Length > 0;
        return namesActor ? path.ToString() : $"{path.Address}/user/raft";
    }

    private static string ParseHostAndPort(string text, bool tls, string system)
    {
        // An IPv6 address has colons too, so the port follows the last one.
        var colon = text.LastIndexOf(':');
        if (colon <= 0 || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port))
        {
            throw Malformed(text);
        }

        var host = text[..colon];
        if (!IsValid(host, port))
        {
            throw Malformed(text);
        }

        var bracketed = host.Contains(':') ? $"[{host.Trim('[', ']')}]" : host;
        return $"{AddressAt(bracketed, port, tls, system)}/user/raft";
    }

    private static NodeException Malformed(string text)
    {
        var commaHint = text.Contains(',') ? " Separate contact points with spaces, not commas." : "";
        var schemeHint = text.Contains("://") ? " Remove the scheme before the host." : "";
        return new NodeException(
            $"'{text}' is not a contact point. Use host:port, like 127.0.0.1:4051, or akka.tcp://system@host:port/user/raft."
                + commaHint + schemeHint,
            ExitCodes.WrongUse);
    }

    private static bool IsSystemName(string name) => name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    private static bool IsValid(string host, int port) => port is > 0 and <= IPEndPoint.MaxPort && IsHost(host);

    private static bool IsHost(string host) =>
        Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6;
}
