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
    private static readonly TimeSpan PauseAfterFailedAccept = TimeSpan.FromMilliseconds(100);

    private readonly EventLoop _loop;
    private readonly TcpSettings _settings;
    private readonly ILoggingAdapter _log;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    // Akka considers two connections between the same addresses equal.
    private readonly HashSet<TcpConnection> _connections = new(ReferenceEqualityComparer.Instance);
    private Socket? _server;
    private Address? _address;
    private bool _isShutDown;

    public EventLoopTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        _settings = new TcpSettings(config);
        _settings.Check();
        MaximumPayloadBytes = _settings.MaxFrameBytes;
        _log = Logging.GetLogger(system, typeof(EventLoopTransport));
        _loop = EventLoopDispatcher.LoopOf(system);
    }

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var endpoint = await _settings.ListenAddressAsync().ConfigureAwait(false);
        var server = _settings.NewListener(endpoint.AddressFamily);
        try
        {
            server.Bind(endpoint);
            server.Listen(_settings.Backlog);
        }
        catch (SocketException cause)
        {
            server.Dispose();
            throw new RemoteTransportException($"Failed to bind to [{endpoint}]. See InnerException for details.", cause);
        }

        _server = server;
        _address = _settings.PublicAddress(System.Name, (IPEndPoint)server.LocalEndPoint!);
        _ = AcceptAsync(server);
        return (_address, _listener);
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        Socket? socket = null;
        try
        {
            var host = await _settings.ResolveAsync(remoteAddress.Host).ConfigureAwait(false);
            socket = _settings.NewSocket(host.AddressFamily);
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
    /// Connects synchronously. One async call would register the socket with .NET's epoll, which every message then wakes.
    /// </summary>
    private Task ConnectAsync(Socket socket, IPEndPoint endpoint) => Task.Factory
        .StartNew(() => socket.Connect(endpoint), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .WaitAsync(_settings.ConnectTimeout);

    private async Task AcceptAsync(Socket server)
    {
        var listener = await _listener.Task.ConfigureAwait(false);
        while (!_isShutDown)
        {
            Socket? socket = null;
            try
            {
                socket = await server.AcceptAsync().ConfigureAwait(false);
                _settings.Configured(socket);
                var remote = TcpSettings.AddressOf(System.Name, (IPEndPoint)socket.RemoteEndPoint!);
                if (Connected(socket, remote) is { } connection)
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

            var connection = new TcpConnection(socket, _loop, _settings.MaxFrameBytes, (_address!, remote), _log, Forget);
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
}
