using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;

namespace AkkaRaft.Remote;

/// <summary>A transport that does its I/O on the remoting actors' thread. It is wire-compatible with Akka's TCP transport.</summary>
internal sealed class EventLoopTransport : Transport
{
    private const string Section = "akka.remote.dot-netty.tcp";

    // The defaults of Akka's own transport.
    private const int DefaultPort = 2552;
    private const int DefaultBacklog = 4096;

    private static readonly TimeSpan PauseAfterFailedAccept = TimeSpan.FromMilliseconds(100);

    private readonly EventLoop _loop;
    private readonly TimeSpan _connectTimeout;
    private readonly SocketSettings _options;
    private readonly ILoggingAdapter _log;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    // Compare by reference, because Akka treats two connections between the same addresses as equal.
    private readonly HashSet<TcpConnection> _connections = new(ReferenceEqualityComparer.Instance);
    private Socket? _server;
    private Address? _address;
    private bool _isShutDown;

    public EventLoopTransport(ActorSystem system, Config config)
    {
        if (config.GetBoolean("enable-ssl"))
        {
            throw Refused("enable-ssl", "on", "the event loop has no TLS");
        }

        var order = config.GetString("byte-order", "little-endian");
        if (order != "little-endian")
        {
            throw Refused("byte-order", order, "the event loop supports only little-endian");
        }

        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size", null)!.Value;
        _connectTimeout = config.GetTimeSpan("connection-timeout");
        _options = new SocketSettings(
            NoDelay: config.GetBoolean("tcp-nodelay", true),
            KeepAlive: config.GetBoolean("tcp-keepalive", true),
            SendBuffer: config.GetByteSize("send-buffer-size", null),
            ReceiveBuffer: config.GetByteSize("receive-buffer-size", null));
        _log = new ConnectionLog(Logging.GetLogger(system, typeof(EventLoopTransport)));
        _loop = EventLoopDispatcher.LoopOf(system);
    }

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var host = HostSetting("hostname");
        var address = host is null ? IPAddress.Any : await ResolveAsync(host).ConfigureAwait(false);
        var endpoint = new IPEndPoint(address, Config.GetInt("port", DefaultPort));
        var reuse = Config.GetString("tcp-reuse-addr", "off-for-windows") is "on" or "true" or "yes" or "off-for-windows";
        var server = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, reuse);
        try
        {
            server.Bind(endpoint);
            server.Listen(Config.GetInt("backlog", DefaultBacklog));
        }
        catch (SocketException cause)
        {
            server.Dispose();
            throw new RemoteTransportException($"Failed to bind to [{endpoint}]. See InnerException for details.", cause);
        }

        _server = server;
        var publicPort = Config.GetInt("public-port");
        var port = publicPort > 0 ? publicPort : ((IPEndPoint)server.LocalEndPoint!).Port;
        _address = AddressOf(HostSetting("public-hostname") ?? host ?? address.ToString(), port);
        _ = AcceptAsync(server);
        return (_address, _listener);
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        Socket? socket = null;
        try
        {
            var host = await ResolveAsync(remoteAddress.Host).ConfigureAwait(false);
            socket = new Socket(host.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            Configure(socket);
            await ConnectAsync(socket, new IPEndPoint(host, remoteAddress.Port!.Value)).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is SocketException or TimeoutException or ObjectDisposedException)
        {
            // Omit the inner exception: Akka logs every failed attempt in full, and the stack trace adds nothing.
            socket?.Dispose();
            throw new InvalidAssociationException($"{cause.Message} {remoteAddress}");
        }

        return Connected(socket, remoteAddress)
            ?? throw new InvalidAssociationException($"The transport was shut down while connecting to {remoteAddress}.");
    }

    public override Task<bool> Shutdown()
    {
        TcpConnection[] open;
        lock (_connections)
        {
            _isShutDown = true;
            open = [.. _connections];
        }

        _server?.Dispose();
        foreach (var connection in open)
        {
            connection.Disassociate("the transport is shut down", _log);
        }

        return Task.FromResult(true);
    }

    /// <summary>
    /// Connects with a blocking call on a separate thread. An async call would register the socket with .NET's own epoll thread, which
    /// would then wake up for every incoming message.
    /// </summary>
    private Task ConnectAsync(Socket socket, IPEndPoint endpoint) => Task.Factory
        .StartNew(() => socket.Connect(endpoint), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .WaitAsync(_connectTimeout);

    private async Task AcceptAsync(Socket server)
    {
        var listener = await _listener.Task.ConfigureAwait(false);
        while (!_isShutDown)
        {
            Socket? socket = null;
            try
            {
                socket = await server.AcceptAsync().ConfigureAwait(false);
                Configure(socket);
                var remote = (IPEndPoint)socket.RemoteEndPoint!;
                if (Connected(socket, AddressOf(remote.Address.ToString(), remote.Port)) is { } connection)
                {
                    listener.Notify(new InboundAssociation(connection));
                }
            }
            catch (Exception) when (_isShutDown)
            {
                return;
            }
            catch (Exception cause)
            {
                // The peer disconnected or descriptors ran out. Keep accepting.
                socket?.Dispose();
                _log.Warning("A connection could not be accepted: {0}", cause.Message);
                await Task.Delay(PauseAfterFailedAccept).ConfigureAwait(false);
            }
        }
    }

    private TcpConnection? Connected(Socket socket, Address remote)
    {
        socket.Blocking = false;
        lock (_connections)
        {
            if (_isShutDown)
            {
                socket.Dispose();
                return null;
            }

            var connection = new TcpConnection(socket, _loop, (int)MaximumPayloadBytes, _address!, remote, _log, Forget);
            _connections.Add(connection);
            return connection;
        }
    }

    private void Forget(TcpConnection connection)
    {
        lock (_connections)
        {
            _connections.Remove(connection);
        }
    }

    private async Task<IPAddress> ResolveAsync(string host)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return address;
        }

        var family = Config.GetBoolean("dns-use-ipv6") ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        var found = await Dns.GetHostAddressesAsync(host, family).ConfigureAwait(false);
        return found.Length > 0 ? found[0] : throw new SocketException((int)SocketError.HostNotFound);
    }

    internal void Configure(Socket socket)
    {
        socket.NoDelay = _options.NoDelay;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, _options.KeepAlive);

        // As in Akka's transport, 0 keeps the platform's default. The socket would take it for its minimum of a few kilobytes.
        if (_options.SendBuffer is > 0 and var sendBytes)
        {
            socket.SendBufferSize = (int)sendBytes;
        }

        if (_options.ReceiveBuffer is > 0 and var receiveBytes)
        {
            socket.ReceiveBufferSize = (int)receiveBytes;
        }
    }

    private string? HostSetting(string key)
    {
        var host = Config.GetString(key);
        return string.IsNullOrWhiteSpace(host) ? null : host;
    }

    private Address AddressOf(string host, int port) =>
        new("tcp", System.Name, host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host, port);

    private static ConfigurationException Refused(string key, string value, string why) =>
        new($"{Section}.{key} = {value}: {why}. Leave {Section}.transport-class at its default.");

    private sealed record SocketSettings(bool NoDelay, bool KeepAlive, long? SendBuffer, long? ReceiveBuffer);
}
