using System.Collections.Immutable;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Maps servers to nodes. It asks the nodes of Akka.Cluster, and those that a hint names. Only a node's own answer counts, and a server
/// moves only when it is found elsewhere and no longer answers where it was.
/// </summary>
internal sealed class ServerTable(RaftMember self, string clusterId, TimeSpan reconnectAfter, TimeSpan timeout)
{
    private const int MaxServers = 256;

    /// <summary>How often a server that answers is asked again, for the addresses that it knows.</summary>
    /// <remarks>Only these answers show whether a server has moved. A node that Akka.Cluster has removed may still run.</remarks>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    /// <summary>How long a node outside of Akka.Cluster is asked after its last hint. Each status that lists it is a hint.</summary>
    private static readonly TimeSpan HintLifetime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<Address, ProbedNode> _nodes = [];
    private readonly Dictionary<ServerId, Sighting> _servers = [];
    private RaftStatus? _own;

    /// <summary>This server's history. While it has none, that of a server in Akka.Cluster, or else 0.</summary>
    private long _history;

    /// <summary>A node with a better claim to this server's id. It is set only if that lasts long enough to rule out a restart.</summary>
    public Address? Double { get; private set; }

    public FoundServers Found(TimeSpan now) => new(_servers
        .ToImmutableSortedDictionary(pair => pair.Key, pair => new FoundServer(pair.Value.Address, IsPresent(pair.Key, now)))
        .Add(self.Id, new FoundServer(self.Address, IsPresent: true)));

    /// <summary>Takes note of Akka.Cluster's current nodes, and forgets the nodes that nothing points to.</summary>
    public void Update(IReadOnlyList<ServerNode> members, TimeSpan now)
    {
        foreach (var member in members)
        {
            // A node that has restarted at its address is asked at once.
            if (_nodes.GetValueOrDefault(member.Address)?.Member?.Uid != member.Uid)
            {
                NodeAt(member.Address).AskAgain();
            }
        }

        var byAddress = members.DistinctBy(member => member.Address).ToDictionary(member => member.Address);
        foreach (var (address, node) in _nodes)
        {
            node.Member = byAddress.GetValueOrDefault(address);
            if (node.Member is null && now >= node.HintedUntil)
            {
                _nodes.Remove(address);
            }
        }

        if (_servers.Count > MaxServers)
        {
            foreach (var id in _servers.Keys.Where(id => !IsPresent(id, now)))
            {
                _servers.Remove(id);
            }
        }
    }

    /// <summary>Takes note of an address from which a message has claimed to come from a member.</summary>
    public void OnSender(Address address, TimeSpan now) => Hint(address, now).AskAgain();

    /// <summary>Returns the nodes that should be asked now.</summary>
    public IReadOnlyList<Address> TakeDue(TimeSpan now, TimeSpan interval)
    {
        var due = _nodes.Where(pair => pair.Value.AskAt <= now).ToList();
        foreach (var (_, node) in due)
        {
            node.AskAt = now + ExponentialBackoff.Double(interval, LongestWait, times: node.Asked);
            node.Asked++;
            node.SilentSince ??= now;
        }

        return [.. due.Select(pair => pair.Key)];
    }

    public void OnAnswer(Address from, RaftStatus answer, string address, TimeSpan now)
    {
        if (!_nodes.TryGetValue(from, out var node))
        {
            return;
        }

        if (!Counts(answer, node))
        {
            // Keep probing: the node may come back with a different server.
            node.Server = null;
            node.DoubleSince = null;
            return;
        }

        node.OnAnswer(answer.Server, askAt: now + RefreshInterval);
        if (answer.History != 0 && (from == self.Node || _history == 0))
        {
            _history = answer.History;
        }

        if (from == self.Node)
        {
            _own = answer;
        }
        else if (answer.Server == self.Id)
        {
            node.DoubleSince = Outranks(answer, node) ? node.DoubleSince ?? now : null;
            if (now - node.DoubleSince >= timeout)
            {
                Double = from;
            }
        }
        else if (!IsPresent(answer.Server, now))
        {
            _servers[answer.Server] = new Sighting(from, address);
        }

        // This is how two servers that have both moved find each other through a third.
        foreach (var member in answer.Members.Where(member => member.Address.Length > 0 && answer.History == _history))
        {
            Hint(member.Node, now);
        }
    }

    /// <summary>
    /// Whether an answer comes from a running server of this cluster. Outside of Akka.Cluster, an old address may lead to another
    /// deployment with the same names. So there the server must share this one's history, or have none yet.
    /// </summary>
    private bool Counts(RaftStatus answer, ProbedNode node)
    {
        var sharesHistory = _history != 0 && (answer.History == _history || answer.History == 0);
        return answer.ClusterId == clusterId && answer.DownReason is null && (node.Member is not null || sharesHistory);
    }

    /// <summary>Whether another process with this server's id is the one to keep it. Only Akka.Cluster knows which is older.</summary>
    private bool Outranks(RaftStatus answer, ProbedNode node) =>
        node.Member is { } member ? member is { IsSettled: true, IsOlder: true } : answer.Leader is not null && _own?.Leader is null;

    private bool IsPresent(ServerId id, TimeSpan now)
    {
        if (!_servers.TryGetValue(id, out var sighting) || !_nodes.TryGetValue(sighting.Node, out var node))
        {
            return false;
        }

        return node.Server == id && (node.SilentSince is not { } since || now - since < reconnectAfter);
    }

    private ProbedNode Hint(Address address, TimeSpan now)
    {
        var node = NodeAt(address);
        node.HintedUntil = now + HintLifetime;
        return node;
    }

    private ProbedNode NodeAt(Address address)
    {
        _nodes.TryAdd(address, new ProbedNode());
        return _nodes[address];
    }

    /// <summary>Where a server has last answered: its node, and the address to put into the log.</summary>
    private sealed record Sighting(Address Node, string Address);

    private sealed class ProbedNode
    {
        /// <summary>What Akka.Cluster says about the node, or null if only hints name it.</summary>
        public ServerNode? Member { get; set; }

        public TimeSpan HintedUntil { get; set; }

        /// <summary>The server that has given the node's last answer, if that answer counted.</summary>
        public ServerId? Server { get; set; }

        public TimeSpan AskAt { get; set; }

        public int Asked { get; set; }

        /// <summary>When the first probe since the last answer was sent.</summary>
        public TimeSpan? SilentSince { get; set; }

        /// <summary>Since when the node has had a better claim to this server's id.</summary>
        public TimeSpan? DoubleSince { get; set; }

        public void AskAgain()
        {
            AskAt = TimeSpan.Zero;
            Asked = 0;
        }

        public void OnAnswer(ServerId server, TimeSpan askAt)
        {
            Server = server;
            SilentSince = null;
            AskAt = askAt;
            Asked = 0;
        }
    }
}
