using System.Collections.Immutable;
using Akka.Actor;

namespace AkkaRaft.Peers.Discovery;

/// <summary>Maps servers to nodes. A server moves only when it is found elsewhere and its old node is gone or unresponsive.</summary>
internal sealed class ServerTable(RaftMember self, string clusterId, TimeSpan reconnectAfter, TimeSpan patience)
{
    private const int MaxServers = 256;
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);
    private readonly Dictionary<Address, Node> _nodes = [];
    private readonly Dictionary<ServerId, Node> _servers = [];

    /// <summary>Another node that has claimed this server's id for long enough that both must be running.</summary>
    public ServerNode? Double { get; private set; }

    public FoundServers Found => new(_servers
        .Select(pair => KeyValuePair.Create(
            pair.Key,
            new FoundServer(pair.Value.ServerAddress, IsPresent(pair.Value), pair.Value.IsWaiting)))
        .Append(KeyValuePair.Create(self.Id, new FoundServer(self.Address, IsPresent: true, IsWaiting: false)))
        .ToImmutableSortedDictionary());

    public void Update(IReadOnlyList<ServerNode> nodes)
    {
        foreach (var node in nodes.Where(node => !node.IsSelf))
        {
            if (_nodes.TryGetValue(node.Address, out var known) && known.Seen.Uid == node.Uid)
            {
                known.Seen = node;
            }
            else
            {
                _nodes[node.Address] = new Node(node);
            }
        }

        foreach (var gone in _nodes.Keys.Except(nodes.Select(node => node.Address)).ToList())
        {
            _nodes.Remove(gone);
        }

        if (_servers.Count > MaxServers)
        {
            foreach (var (id, _) in _servers.Where(pair => !IsPresent(pair.Value)))
            {
                _servers.Remove(id);
            }
        }
    }

    public IReadOnlyList<Address> TakeDue(TimeSpan now, TimeSpan interval)
    {
        var due = _nodes.Values.Where(node => node.AskAt <= now).ToList();
        foreach (var node in due)
        {
            var wait = interval * (1 << Math.Min(node.Asked++, 10));
            node.AskAt = now + (wait < LongestWait ? wait : LongestWait);
        }

        return [.. due.Select(node => node.Seen.Address)];
    }

    public void OnAnswer(Address from, MemberProbeAnswer answer, string address, TimeSpan now)
    {
        if (!_nodes.TryGetValue(from, out var node))
        {
            return;
        }

        if (answer.ClusterId != clusterId)
        {
            node.AskAt = TimeSpan.MaxValue;
            return;
        }

        if (answer.Down is not null)
        {
            // Keep probing: the node may come back with a different server.
            node.DoubtedAt = null;
            return;
        }

        if (answer.Server == self.Id)
        {
            OnDouble(node, now);
            return;
        }

        var holder = _servers.GetValueOrDefault(answer.Server);
        if (holder is null || holder.Seen.Address == from || !IsPresent(holder) || !holder.Seen.IsSettled
            || now - holder.DoubtedAt >= reconnectAfter)
        {
            _servers[answer.Server] = node;
            node.ServerAddress = address;
            node.IsWaiting = answer.IsWaiting;
            node.DoubtedAt = null;
            node.AskAt = TimeSpan.MaxValue;
        }
        else if (holder.DoubtedAt is null)
        {
            holder.DoubtedAt = now;
            holder.AskAgain();
            node.AskAgain();
        }
    }

    public void AskWaitingAgain()
    {
        foreach (var node in _nodes.Values.Where(node => node.IsWaiting))
        {
            node.AskAgain();
        }
    }

    private void OnDouble(Node node, TimeSpan now)
    {
        node.DoubtedAt = node.Seen.IsSettled ? node.DoubtedAt ?? now : null;
        if (now - node.DoubtedAt >= patience)
        {
            Double = node.Seen;
        }
    }

    private bool IsPresent(Node node) => _nodes.GetValueOrDefault(node.Seen.Address) == node;

    private sealed class Node(ServerNode seen)
    {
        public ServerNode Seen { get; set; } = seen;

        public string ServerAddress { get; set; } = "";

        public bool IsWaiting { get; set; }

        public TimeSpan AskAt { get; set; }

        public int Asked { get; set; }

        /// <summary>When another node first claimed the same server id.</summary>
        public TimeSpan? DoubtedAt { get; set; }

        public void AskAgain() => (AskAt, Asked) = (TimeSpan.Zero, 0);
    }
}
