using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using AkkaRaft.Remote.Tls;
using AkkaRaft.Security;
using AkkaRaft.Settings;

namespace AkkaRaft.Remote;

/// <summary>
/// A transport that is wire-compatible with Akka's TCP transport, also with TLS. Unlike that one, it knows the certificate of each
/// connection. It does its I/O on the <see cref="EventLoop"/> if the remoting actors run there, and on the thread pool otherwise.
/// </summary>
#pragma warning disable CA1001 // Akka.Remote ends a transport with Shutdown. The token source has no timer, so it holds nothing.
internal sealed class TcpTransport : Transport
#pragma warning restore CA1001
{
    public const string ClassKey = $"{AkkaChecks.Tcp}.transport-class";
    public const string ClassName = "AkkaRaft.Remote.TcpTransport, AkkaRaft.Remote";

    // The defaults of Akka's own transport.
    private const int DefaultPort = 2552;
    private const int DefaultBacklog = 4096;

    private static readonly TimeSpan PauseAfterFailedAccept = TimeSpan.FromMilliseconds(100);

    private readonly EventLoop? _loop;
    private readonly TlsPort? _tls;
    private readonly TimeSpan _connectTimeout;
    private readonly SocketSettings _options;
    private readonly ILoggingAdapter _log;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _shutDown = new();

    // Compare by reference, because Akka treats two connections between the same addresses as equal.
    private readonly HashSet<TcpConnection> _connections = new(ReferenceEqualityComparer.Instance);
    private Socket? _server;
    private Address? _address;

    public TcpTransport(ActorSystem system, Config config)
    {
        var order = config.GetString("byte-order", "little-endian");
        if (order != "little-endian")
        {
            throw new ConfigurationException($"{AkkaChecks.Tcp}.byte-order = {order}: AkkaRaft's transport supports only little-endian.");
        }

        System = system;
        Config = config;
        _tls = config.GetBoolean("enable-ssl") ? new TlsPort(system, TlsOf(system)) : null;
        SchemeIdentifier = _tls is null ? "tcp" : "ssl.tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size", null)!.Value;
        _connectTimeout = config.GetTimeSpan("connection-timeout");
        _options = new SocketSettings(
            NoDelay: config.GetBoolean("tcp-nodelay", true),
            KeepAlive: config.GetBoolean("tcp-keepalive", true),
            SendBuffer: config.GetByteSize("send-buffer-size", null),
            ReceiveBuffer: config.GetByteSize("receive-buffer-size", null));
        _log = new ConnectionLog(Logging.GetLogger(system, typeof(TcpTransport)));
        _loop = EventLoopDispatcher.LoopOf(system);
    }

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var host = HostSetting("hostname");
        var address = host is null ? IPAddress.Any : await ResolveAsync(host).ConfigureAwait(false);
        var endpoint = new IPEndPoint(address, Config.GetInt("port", DefaultPort));
        var reuse = Config.GetString("tcp-reuse-addr", "off-for-windows") switch
        {
            "off-for-windows" => !OperatingSystem.IsWindows(),
            var setting => setting is "on" or "true" or "yes",
        };
        var server = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, reuse);
        if (address.Equals(IPAddress.IPv6Any))
        {
            server.DualMode = true;
        }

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
        _ = _tls?.WatchAsync(_shutDown.Token);
        return (_address, _listener);
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        if (ClientAddress.IsClients(remoteAddress))
        {
            throw new InvalidAssociationException($"The client has closed its connection: {remoteAddress}");
        }

        using var deadline = new CancellationTokenSource(_connectTimeout);
        var socket = await ConnectAsync(remoteAddress, deadline.Token).ConfigureAwait(false);
        var connection = Connected(socket, remoteAddress)
            ?? throw new InvalidAssociationException($"The transport was shut down while connecting to {remoteAddress}.");
        if (_tls is not null)
        {
            await _tls.ConnectAsync(connection, deadline.Token).ConfigureAwait(false);
        }

        connection.Open();
        return connection;
    }

    public override async Task<bool> Shutdown()
    {
        TcpConnection[] open;
        lock (_connections)
        {
            _shutDown.Cancel();
            open = [.. _connections];
        }

        _server?.Dispose();
        foreach (var connection in open)
        {
            connection.Disassociate("the transport is shut down", _log);
        }

        // The last frames tell the peers that this system is stopping. Each connection has a short deadline for them.
        await Task.WhenAll(open.Select(connection => connection.WhenClosed)).ConfigureAwait(false);
        return true;
    }

    private static TlsTransportSetup TlsOf(ActorSystem system)
    {
        if (system.Settings.Setup.Get<TlsTransportSetup>() is not { HasValue: true, Value: var setup })
        {
            throw new ConfigurationException(
                $"{RemotePort.TlsKey} = on: AkkaRaft's transport does not read Akka's certificate settings. Call WithRaftTls, or leave out"
                + " WithEventLoop.");
        }

        // Akka would dial a client to answer it, but only members are dialed.
        const string passiveKey = "akka.remote.use-passive-connections";
        return setup.Identity.Files.ClientCa is null || system.Settings.Config.GetBoolean(passiveKey)
            ? setup
            : throw new ConfigurationException($"{passiveKey} = off: a client is answered on its own connection. Remove this setting.");
    }

    private async Task<Socket> ConnectAsync(Address remote, CancellationToken deadline)
    {
        Socket? socket = null;
        try
        {
            var endpoint = new IPEndPoint(await ResolveAsync(remote.Host).ConfigureAwait(false), remote.Port!.Value);
            socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            Configure(socket);
            var connecting = _loop is null ? socket.ConnectAsync(endpoint, deadline).AsTask() : ConnectOnOwnThread(socket, endpoint);
            await connecting.WaitAsync(deadline).ConfigureAwait(false);
            return socket;
        }
        catch (Exception cause) when (cause is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // Omit the inner exception: Akka logs every failed attempt in full, and the stack trace adds nothing.
            socket?.Dispose();
            var why = cause is OperationCanceledException ? "Connection timed out" : cause.Message;
            throw new InvalidAssociationException($"{why} {remote}");
        }
    }

    /// <summary>
    /// Connects with a blocking call. An async call would register the socket with .NET's own epoll thread, which would then wake up for
    /// every incoming message.
    /// </summary>
    private static Task ConnectOnOwnThread(Socket socket, IPEndPoint endpoint) => Task.Factory
        .StartNew(() => socket.Connect(endpoint), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task AcceptAsync(Socket server)
    {
        var listener = await _listener.Task.ConfigureAwait(false);
        while (!_shutDown.IsCancellationRequested)
        {
            Socket? socket = null;
            try
            {
                socket = await server.AcceptAsync().ConfigureAwait(false);
                Configure(socket);
                var caller = (IPEndPoint)socket.RemoteEndPoint!;
                var ip = caller.Address.IsIPv4MappedToIPv6 ? caller.Address.MapToIPv4() : caller.Address;
                if (Connected(socket, AddressOf(ip.ToString(), caller.Port)) is { } connection)
                {
                    _ = OfferAsync(connection, listener);
                }
            }
            catch (Exception) when (_shutDown.IsCancellationRequested)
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

    /// <summary>Gives Akka an incoming connection, unless its TLS handshake fails.</summary>
    private async Task OfferAsync(TcpConnection connection, IAssociationEventListener listener)
    {
        try
        {
            var accepted = _tls is null ? connection : await _tls.AcceptAsync(connection).ConfigureAwait(false);
            if (accepted is not null)
            {
                connection.Open();
                listener.Notify(new InboundAssociation(accepted));
            }
        }
        catch (Exception cause)
        {
            connection.Close();
            _log.Error(cause, "The connection from {0} could not be opened.", connection.RemoteAddress);
        }
    }

    private TcpConnection? Connected(Socket socket, Address remote)
    {
        lock (_connections)
        {
            if (_shutDown.IsCancellationRequested)
            {
                socket.Dispose();
                return null;
            }

            var connection = new TcpConnection(socket, _loop, (int)MaximumPayloadBytes, _address!, remote, _log);
            _connections.Add(connection);
            connection.WhenClosed.ContinueWith(_ => Forget(connection), TaskScheduler.Default);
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
        new(SchemeIdentifier, System.Name, host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host, port);

    private sealed record SocketSettings(bool NoDelay, bool KeepAlive, long? SendBuffer, long? ReceiveBuffer);
}
