using System.Globalization;
using Akka.Actor;

namespace AkkaRaft.Node.Commands;

internal static class ContactPoint
{
    public const string SystemName = "akkaraft";

    public static readonly IReadOnlyList<string> Defaults = ["127.0.0.1:4051", "127.0.0.1:4052", "127.0.0.1:4053"];

    public static string ShortName(string path)
    {
        var address = ActorPath.Parse(path).Address;
        return $"{address.Host}:{address.Port}";
    }

    /// <summary>The shortest value of <c>--contact</c> that reaches a node.</summary>
    public static string OptionFor(string path) =>
        ActorPath.Parse(path).Address.System is not SystemName and var system ? $"{system}@{ShortName(path)}" : ShortName(path);

    public static bool IsTls(string path) => path.StartsWith("akka.ssl.", StringComparison.Ordinal);

    public static string AddressAt(string host, int port, bool tls, string system = SystemName) =>
        $"{(tls ? "akka.ssl.tcp" : "akka.tcp")}://{system}@{host}:{port}";

    /// <summary>Turns <c>host:port</c>, <c>system@host:port</c> or an Akka address into the server's full actor path.</summary>
    public static string Parse(string text, bool tls = false, string system = SystemName)
    {
        if (text.StartsWith("akka.tcp://", StringComparison.Ordinal) || text.StartsWith("akka.ssl.tcp://", StringComparison.Ordinal))
        {
            if (ActorPath.TryParse(text, out var path) && path.Address is { Host: { } at, Port: > 0 and <= 65535 } && IsHost(at))
            {
                return path.Elements.Count > 0 && path.Elements[0].Length > 0 ? path.ToString() : $"{path.Address}/user/raft";
            }
        }
        else if (text.Split('@') is [{ Length: > 0 } name, var place] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
        {
            return Parse(place, tls, name);
        }
        else if (text.LastIndexOf(':') is var colon and > 0
            && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is > 0 and <= 65535 && IsHost(text[..colon]))
        {
            var host = text[..colon].Contains(':') ? $"[{text[..colon].Trim('[', ']')}]" : text[..colon];
            return $"{AddressAt(host, port, tls, system)}/user/raft";
        }

        var hint = (text.Contains(',') ? " Separate contact points with spaces, not commas." : "")
            + (text.Contains("://") ? " Remove the scheme before the host." : "");
        throw new NodeException(
            $"'{text}' is not a contact point. Use host:port, like 127.0.0.1:4051, or akka.tcp://system@host:port/user/raft.{hint}",
            ExitCodes.WrongUse);
    }

    private static bool IsHost(string host) =>
        Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6;
}
