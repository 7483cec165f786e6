using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace AkkaRaft.Testing.Network;

/// <summary>Listens on a node's public address, and forwards connections to the node's real port.</summary>
internal sealed class NodeProxy : IDisposable
{
    private readonly TestNetwork _network;
    private readonly IdentifyCaller _identify;
    private readonly string _node;
    private readonly Socket _listener;
    private readonly CancellationTokenSource _stopped = new();
    private readonly ConcurrentDictionary<ProxiedConnection, bool> _connections = new();

    public NodeProxy(TestNetwork network, IdentifyCaller identify, string node, int publicPort, int listeningPort)
    {
        _network = network;
        _identify = identify;
        _node = node;
        ListeningPort = listeningPort;
        _listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, publicPort));
        _listener.Listen();
        _ = AcceptAsync();
    }

    /// <summary>Where the next connection goes.</summary>
    public int ListeningPort { get; set; }

    /// <summary>The connections that nodes have opened to this one.</summary>
    public IEnumerable<ProxiedConnection> Connections => _connections.Keys;

    public void Dispose()
    {
        _stopped.Cancel();
        _listener.Dispose();
        foreach (var connection in Connections)
        {
            connection.Reset();
        }
    }

    private async Task AcceptAsync()
    {
        while (!_stopped.IsCancellationRequested)
        {
            try
            {
                var near = await _listener.AcceptAsync(_stopped.Token);
                near.NoDelay = true;
                _ = ServeAsync(near);
            }
            catch (Exception failure) when (failure is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // The caller gave up before it was accepted. Keep serving the next ones.
            }
        }
    }

    private async Task ServeAsync(Socket near)
    {
        var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (await OpenAsync(near, far) is not { } connection)
            {
                near.Close(0);
                far.Dispose();
                return;
            }

            _connections.TryAdd(connection, true);
            await connection.RunAsync();
            _connections.TryRemove(connection, out _);
            connection.Dispose();
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            near.Close(0);
            far.Dispose();
        }
    }

    // No connection can be opened over a cut link, or over one that drops the reply. The caller waits, as after a lost SYN.
    private async Task<ProxiedConnection?> OpenAsync(Socket near, Socket far)
    {
        if (await _identify(near, _stopped.Token) is not { } caller)
        {
            return null;
        }

        var outward = _network.Link(caller.Name, _node);
        var homeward = _network.Link(_node, caller.Name);
        await outward.PassableAsync(_stopped.Token);
        await homeward.PassableAsync(_stopped.Token);
        await far.ConnectAsync(new IPEndPoint(IPAddress.Loopback, ListeningPort), _stopped.Token);
        var connection = new ProxiedConnection(near, far, outward, homeward);
        await connection.StartWithAsync(caller.FirstBytes);
        return connection;
    }
}
