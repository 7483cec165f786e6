using System.Collections.Concurrent;
using System.Net.Sockets;

namespace AkkaRaft.Testing.Network;

/// <summary>Finds out who has opened a connection. Returns null if the connection has ended.</summary>
public delegate Task<Caller?> IdentifyCaller(Socket connection, CancellationToken cancellationToken);

/// <summary>Who has opened a connection, and the bytes that were read to find that out.</summary>
public sealed record Caller(string Name, byte[] FirstBytes);

/// <summary>
/// A network that a test can break. Each node is known to the others by the address of its proxy. The proxies identify each caller, so each
/// link has faults of its own.
/// </summary>
public sealed class TestNetwork(IdentifyCaller identify) : IDisposable
{
    /// <summary>The name of each caller that is not a node.</summary>
    public const string Client = "client";

    private readonly ConcurrentDictionary<(string From, string To), Link> _links = new();
    private readonly ConcurrentDictionary<NodeProxy, string> _proxies = new();

    /// <summary>The connections that are open.</summary>
    public IEnumerable<ProxiedConnection> Connections => _proxies.Keys.SelectMany(proxy => proxy.Connections);

    /// <summary>Opens a proxy for a node, from the port that the others know to the one that it listens on.</summary>
    public void Add(string node, int publicPort, int listeningPort) =>
        _proxies[new NodeProxy(this, identify, node, publicPort, listeningPort)] = node;

    /// <summary>Sends a node's next connections to another port. The open ones stay.</summary>
    public void Redirect(string node, int listeningPort)
    {
        foreach (var (proxy, _) in _proxies.Where(proxy => proxy.Value == node))
        {
            proxy.ListeningPort = listeningPort;
        }
    }

    /// <summary>Closes the proxies of a node that has gone.</summary>
    public void Remove(string node)
    {
        foreach (var (proxy, _) in _proxies.Where(proxy => proxy.Value == node))
        {
            _proxies.TryRemove(proxy, out _);
            proxy.Dispose();
        }
    }

    /// <summary>The link from one node to another.</summary>
    public Link Link(string from, string to) => _links.GetOrAdd((from, to), ends => new Link(ends.From, ends.To));

    /// <summary>Injects a fault into the link from one node to another.</summary>
    public void Break(string from, string to, LinkFault fault) => Link(from, to).Set(fault);

    /// <summary>Cuts all links between two groups, both ways.</summary>
    public void Part(IReadOnlyCollection<string> one, IReadOnlyCollection<string> other)
    {
        foreach (var (a, b) in one.SelectMany(_ => other, (a, b) => (a, b)))
        {
            Break(a, b, LinkFault.Cut);
            Break(b, a, LinkFault.Cut);
        }
    }

    /// <summary>Resets the connections between two nodes, in both directions.</summary>
    public void Reset(string one, string other)
    {
        foreach (var connection in Connections.Where(connection => Joins(connection, one, other)))
        {
            connection.Reset();
        }
    }

    /// <summary>Heals all links. Connections that have lost bytes are reset.</summary>
    public void Heal()
    {
        foreach (var link in _links.Values)
        {
            link.Set(default);
        }

        foreach (var connection in Connections.Where(connection => connection.HasLostBytes))
        {
            connection.Reset();
        }
    }

    public void Dispose()
    {
        foreach (var proxy in _proxies.Keys)
        {
            proxy.Dispose();
        }
    }

    private static bool Joins(ProxiedConnection connection, string one, string other) =>
        (connection.Outward.From == one && connection.Outward.To == other)
        || (connection.Outward.From == other && connection.Outward.To == one);
}
