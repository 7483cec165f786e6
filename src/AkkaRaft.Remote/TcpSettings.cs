using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;

namespace AkkaRaft.Remote;

/// <summary>The supported subset of <c>akka.remote.dot-netty.tcp</c>.</summary>
internal sealed class TcpSettings(Config config)
{
    private const string Section = "akka.remote.dot-netty.tcp";

    private readonly bool _noDelay = config.GetBoolean("tcp-nodelay", true);
    private readonly bool _keepAlive = config.GetBoolean("tcp-keepalive", true);
    private readonly bool _reuseAddress =
        config.GetString("tcp-reuse-addr", "off-for-windows") is "on" or "true" or "yes" or "off-for-windows";
    private readonly bool _ipv6 = config.GetBoolean("dns-use-ipv6");
    private readonly int? _sendBuffer = (int?)config.GetByteSize("send-buffer-size", null);
    private readonly int? _receiveBuffer = (int?)config.GetByteSize("receive-buffer-size", null);

    public int MaxFrameBytes { get; } = (int)config.GetByteSize("maximum-frame-size", null)!.Value;

    public TimeSpan ConnectTimeout { get; } = config.GetTimeSpan("connection-timeout");

    public int Backlog { get; } = config.GetInt("backlog", 4096);

    public void Check()
    {
        if (config.GetBoolean("enable-ssl"))
        {
            throw Refused("enable-ssl", "on", "the event loop has no TLS");
        }

        if (config.GetString("byte-order", "little-endian") is var order and not "little-endian")
        {
            throw Refused("byte-order", order, "the event loop supports only little-endian");
        }
    }

    public async Task<IPEndPoint> ListenAddressAsync()
    {
        var host = config.GetString("hostname");
        var port = config.GetInt("port", 2552);
        return string.IsNullOrWhiteSpace(host)
            ? new IPEndPoint(IPAddress.Any, port)
            : new IPEndPoint(await ResolveAsync(host).ConfigureAwait(false), port);
    }

    public Address PublicAddress(string system, IPEndPoint listens)
    {
        var named = config.GetString("public-hostname");
        var host = string.IsNullOrWhiteSpace(named) ? config.GetString("hostname") : named;
        var port = config.GetInt("public-port");
        return new Address(
            "tcp", system, string.IsNullOrWhiteSpace(host) ? ToText(listens.Address) : Bracketed(host), port > 0 ? port : listens.Port);
    }

    public static Address AddressOf(string system, IPEndPoint endpoint) => new("tcp", system, ToText(endpoint.Address), endpoint.Port);

    public async Task<IPAddress> ResolveAsync(string host)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return address;
        }

        var family = _ipv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        var found = await Dns.GetHostAddressesAsync(host, family).ConfigureAwait(false);
        return found.Length > 0 ? found[0] : throw new SocketException((int)SocketError.HostNotFound);
    }

    public Socket NewListener(AddressFamily family)
    {
        var socket = new Socket(family, SocketType.Stream, ProtocolType.Tcp);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, _reuseAddress);
        return socket;
    }

    public Socket NewSocket(AddressFamily family) => Configured(new Socket(family, SocketType.Stream, ProtocolType.Tcp));

    public Socket Configured(Socket socket)
    {
        socket.NoDelay = _noDelay;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, _keepAlive);
        socket.SendBufferSize = _sendBuffer ?? socket.SendBufferSize;
        socket.ReceiveBufferSize = _receiveBuffer ?? socket.ReceiveBufferSize;
        return socket;
    }

    private static ConfigurationException Refused(string key, string value, string why) =>
        new($"{Section}.{key} = {value}: {why}. Leave {Section}.transport-class at its default.");

    private static string ToText(IPAddress address) => Bracketed(address.ToString());

    private static string Bracketed(string host) => host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host;
}
