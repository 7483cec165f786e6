using System.Net;
using Akka.Configuration;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Configuration;

/// <summary>The address for metrics and health checks. <c>In</c> returns null if HTTP is off.</summary>
internal sealed record HttpSettings(IPAddress Address, int Port)
{
    public const string Key = "http";

    private const string PortKey = "akkaraft.http.port";
    private const string HostKey = "akkaraft.http.hostname";

    public static HttpSettings? In(Config config)
    {
        NodeSection.Check(config, "akkaraft.http", "port", "hostname");
        var text = config.HasPath(PortKey) ? config.GetString(PortKey) : "0";
        if (!int.TryParse(text, out var port) || port is < 0 or > IPEndPoint.MaxPort)
        {
            throw new RaftConfigurationException(PortKey, $"'{text}'", "a port from 1 to 65535 is expected, or 0 for no HTTP");
        }

        return port == 0 ? null : new HttpSettings(AddressIn(config), port);
    }

    private static IPAddress AddressIn(Config config)
    {
        var host = config.HasPath(HostKey) ? config.GetString(HostKey) : "127.0.0.1";
        const string expected = "an IP address is expected, such as 127.0.0.1 or the pod's address. The port has no authentication";
        return IPAddress.TryParse(host == "localhost" ? "127.0.0.1" : host, out var address)
            ? address
            : throw new RaftConfigurationException(HostKey, $"'{host}'", expected);
    }
}
