using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using AkkaRaft.Settings;
using Google.Protobuf;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace AkkaRaft.Transport;

/// <summary>
/// A transport that is wire-compatible with Akka's TCP transport, also with TLS. Unlike that one, it knows the certificate of each
/// connection. It does its I/O on the <see cref="EventLoop"/> if the remoting actors run there, and on the thread pool otherwise.
/// </summary>
#pragma warning disable CA1001 // Akka.Remote ends a transport with Shutdown. The token source has no timer, so it holds nothing.
internal sealed class TcpTransport : AkkaTransport
#pragma warning restore CA1001
{
    public const string ClassKey = $"{AkkaChecks.Tcp}.transport-class";
    public const string ClassName = "AkkaRaft.Transport.TcpTransport, AkkaRaft";
    public const string SilentHandshake = "it accepts the connection, but the handshake timed out";

    // The defaults of Akka's own transport.
    private const int DefaultPort = 2552;
    private const int DefaultBacklog = 4096;

    /// <summary>Akka checks a message's size before it adds a tag and two lengths. With those, the peer could close the link.</summary>
    private const int FrameOverheadBytes = 10;

    private static readonly TimeSpan PauseAfterFailedAccept = TimeSpan.FromMilliseconds(100);

    private readonly EventLoop? _loop;
    private readonly TlsPort? _tls;
    private readonly int _maxFrameBytes;
    private readonly TimeSpan _connectTimeout;
    private readonly SocketSettings _options;
    private readonly ILoggingAdapter _log;
    private readonly HostNames _names = new(Dns.GetHostAddressesAsync);
    private readonly DialResults _results;
    private readonly Dialer _dialer;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _shutDown = new();

    // Compare by reference, because Akka treats two connections between the same addresses as equal.
    private readonly HashSet<TcpConnection> _connections = new(ReferenceEqualityComparer.Instance);
    private readonly List<Socket> _servers = [];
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
        _maxFrameBytes = (int)config.GetByteSize("maximum-frame-size", null)!.Value;
        MaximumPayloadBytes = _maxFrameBytes - FrameOverheadBytes;
        _connectTimeout = config.GetTimeSpan("connection-timeout");
        _options = new SocketSettings(
            NoDelay: config.GetBoolean("tcp-nodelay", true),
            KeepAlive: config.GetBoolean("tcp-keepalive", true),
            SendBuffer: config.GetByteSize("send-buffer-size", null),
            ReceiveBuffer: config.GetByteSize("receive-buffer-size", null));
        _log = new ConnectionLog(Logging.GetLogger(system, typeof(TcpTransport)));
        _loop = EventLoopDispatcher.LoopOf(system);
        _results = DialResults.Of(system);
        _results.IsFedByTransport = true;
        _dialer = new Dialer(_names, _results, ConnectAsync);
    }

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var host = HostSetting("hostname") ?? $"{IPAddress.Any}";
        var port = Config.GetInt("port", DefaultPort);
        try
        {
            BindAll(await AddressesToBindAsync(host).ConfigureAwait(false), port);
        }
        catch (SocketException cause)
        {
            _servers.ForEach(server => server.Dispose());
            var endpoint = $"{AddressOf(host, port).Host}:{port}";
            throw new RemoteTransportException($"Failed to bind to [{endpoint}]. See InnerException for details.", cause);
        }

        var bound = _servers.ConvertAll(server => (IPEndPoint)server.LocalEndPoint!);
        BoundAddresses.Set(System, [.. bound.Select(endpoint => endpoint.Address)]);
        var publicPort = Config.GetInt("public-port");
        _address = AddressOf(HostSetting("public-hostname") ?? host, publicPort > 0 ? publicPort : bound[0].Port);
        _servers.ForEach(server => _ = AcceptAsync(server));
        _ = _tls?.WatchAsync(_shutDown.Token);
        return (_address, _listener);
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        if (ClientAddress.IsAssigned(remoteAddress))
        {
            throw new InvalidAssociationException($"The client has closed its connection: {remoteAddress}");
        }

        using var deadline = new CancellationTokenSource(_connectTimeout);
        var socket = await _dialer.ConnectAsync(remoteAddress, deadline.Token).ConfigureAwait(false);
        var connection = Connected(socket, remoteAddress)
            ?? throw new InvalidAssociationException($"The transport was shut down while connecting to {remoteAddress}.");
        _ = ReportSilenceAsync(connection);
        if (_tls is not null)
        {
            await _tls.ConnectAsync(connection, deadline.Token).ConfigureAwait(false);
        }

        connection.OnFirstFrame = frame => OnAnswered(remoteAddress, frame);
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

        _servers.ForEach(server => server.Dispose());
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
                $"{RemotePort.TlsKey} = on: AkkaRaft's transport does not read Akka's certificate settings. Call WithRaftTls, or do without"
                + $" {EventLoopRemoting.Key} and WithEventLoop. Without a host, set akka-raft.tls and use Raft.CreateSetup.");
        }

        // Akka would dial a client to answer it, but only members are dialed.
        const string passiveKey = "akka.remote.use-passive-connections";
        return setup.Identity.Files.ClientCa is null || system.Settings.Config.GetBoolean(passiveKey)
            ? setup
            : throw new ConfigurationException($"{passiveKey} = off: a client is answered on its own connection. Remove this setting.");
    }

    private async Task<IPAddress[]> AddressesToBindAsync(string host)
    {
        // As in etcd, the wildcard stands for both families. Without certificates it does not, because a firewall may cover only IPv4.
        if (host == $"{IPAddress.Any}" && Socket.OSSupportsIPv6 && _tls is { IsMutual: true })
        {
            return [IPAddress.IPv6Any];
        }

        // For the machine's own name, .NET appends the addresses of all interfaces. The user has not asked to listen on those.
        var addresses = await _names.ResolveAsync(host, _shutDown.Token).ConfigureAwait(false);
        var firstIpv4 = Array.FindIndex(addresses, address => address.AddressFamily == AddressFamily.InterNetwork);
        var isOwnName = host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase);
        return [.. (isOwnName ? addresses.Take(Math.Max(firstIpv4, 0) + 1) : addresses).Distinct()];
    }

    /// <summary>Listens on those of the addresses that this machine has.</summary>
    private void BindAll(IPAddress[] addresses, int port)
    {
        var unavailable = new SocketException((int)SocketError.HostNotFound);
        foreach (var address in addresses)
        {
            try
            {
                _servers.Add(Bind(new IPEndPoint(address, port)));
                port = ((IPEndPoint)_servers[0].LocalEndPoint!).Port;
            }
            catch (SocketException cause)
                when (cause.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported)
            {
                unavailable = cause;
            }
        }

        if (_servers.Count == 0)
        {
            throw unavailable;
        }
    }

    private Socket Bind(IPEndPoint endpoint)
    {
        var reuse = Config.GetString("tcp-reuse-addr", "off-for-windows") switch
        {
            "off-for-windows" => !OperatingSystem.IsWindows(),
            var setting => setting is "on" or "true" or "yes",
        };
        var server = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, reuse);
            if (endpoint.Address.Equals(IPAddress.IPv6Any))
            {
                server.DualMode = true;
            }

            server.Bind(endpoint);
            server.Listen(Config.GetInt("backlog", DefaultBacklog));
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    private async Task<Socket> ConnectAsync(IPEndPoint endpoint, CancellationToken deadline)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            Configure(socket);
            var connecting = _loop is null ? socket.ConnectAsync(endpoint, deadline).AsTask() : ConnectOnOwnThread(socket, endpoint);
            await connecting.WaitAsync(deadline).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Reports a node that hangs, without waiting for the handshake's timeout. A client's request would end before that.</summary>
    private async Task ReportSilenceAsync(TcpConnection connection)
    {
        await Task.Delay(Dialer.Timeout).ConfigureAwait(false);
        if (!connection.HasReceived && !connection.WhenClosed.IsCompleted)
        {
            _results.OnFailed(connection.RemoteAddress, SilentHandshake);
        }
    }

    private void OnAnswered(Address remote, ByteString? frame)
    {
        if (frame is null)
        {
            _results.OnFailed(remote, _tls?.OnTurnedAway(remote) ?? DialResults.NeedsTls);
        }
        else if (Frames.GreetingIn(frame) is { } greeting)
        {
            _results.OnGreeted(remote, Frames.AddressOf(greeting.Origin), greeting.TakesAnyAddress);
        }
        else
        {
            _results.OnFailed(remote, "it does not speak Akka.Remote");
        }
    }

    /// <summary>
    /// Connects with a blocking call. An async call would register the socket with .NET's own epoll thread, which would then wake up for
    /// every incoming message.
    /// </summary>
    /// <remarks>See tests/Upstream/dotnet-one-asynchronous-call-keeps-a-socket-watched.sh.</remarks>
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
            var caller = _tls is null
                ? new RemoteCaller(connection.Endpoint, HasClientRole: false)
                : await _tls.AcceptAsync(connection).ConfigureAwait(false);
            if (caller is not null)
            {
                connection.Open();
                listener.Notify(new InboundAssociation(new InboundConnection(connection, caller, System, _connectTimeout)));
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

            var connection = new TcpConnection(socket, _loop, _maxFrameBytes, _address!, remote, _log);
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
