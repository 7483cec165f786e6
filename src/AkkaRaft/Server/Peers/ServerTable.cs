using System.Collections.Immutable;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Remoting;

namespace AkkaRaft.Server.Peers;

/// <summary>Maps servers to nodes. A server moves only when it is found elsewhere and its old node is gone or unresponsive.</summary>
internal sealed class ServerTable(RaftMember self, string clusterId, TimeSpan reconnectAfter, TimeSpan timeout)
{
    private const int MaxServers = 256;
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);
    private Dictionary<Address, ProbedNode> _nodes = [];
    private readonly Dictionary<ServerId, ProbedNode> _servers = [];

    /// <summary>Another node that uses this server's id. It is set only if the conflict lasts long enough to rule out a restart.</summary>
    public ServerNode? Double { get; private set; }

    public FoundServers Found => new(_servers
        .ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value.Server! with { IsPresent = IsPresent(pair.Value) })
        .Add(self.Id, new FoundServer(self.Address, IsPresent: true)));

    /// <summary>Doubles the delay with each attempt. The limit on the shift prevents an overflow.</summary>
    public static TimeSpan Backoff(TimeSpan first, int attempts, TimeSpan longest) =>
        TimeSpan.FromTicks(Math.Min(first.Ticks << Math.Min(attempts, 10), longest.Ticks));

    public void Update(IReadOnlyList<ServerNode> nodes)
    {
        var previous = _nodes;
        _nodes = [];
        foreach (var seen in nodes.Where(node => !node.IsSelf))
        {
            _nodes[seen.Address] = previous.TryGetValue(seen.Address, out var known) && known.Seen.Uid == seen.Uid
                ? known
                : new ProbedNode(seen);
            _nodes[seen.Address].Seen = seen;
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
            node.AskAt = now + Backoff(interval, node.Asked, LongestWait);
            node.Asked++;
        }

        return [.. due.Select(node => node.Seen.Address)];
    }

    public void OnAnswer(Address from, RaftStatus answer, string address, TimeSpan now)
    {
        if (!_nodes.TryGetValue(from, out var node))
        {
            return;
        }

        if (answer.ClusterId != clusterId)
        {
            node.AskAt = TimeSpan.MaxValue;
        }
        else if (answer.DownReason is not null)
        {
            // Keep probing: the node may come back with a different server.
            node.DoubtedAt = null;
        }
        else if (answer.Server == self.Id)
        {
            node.DoubtedAt = node.Seen.IsSettled ? node.DoubtedAt ?? now : null;
            if (now - node.DoubtedAt >= timeout)
            {
                Double = node.Seen;
            }
        }
        else if (!_servers.TryGetValue(answer.Server, out var holder) || holder == node || !IsPresent(holder) || !holder.Seen.IsSettled
            || now - holder.DoubtedAt >= reconnectAfter)
        {
            _servers[answer.Server] = node;
            node.Server = new FoundServer(address, IsPresent: true);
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

    private bool IsPresent(ProbedNode node) => _nodes.GetValueOrDefault(node.Seen.Address) == node;

    private sealed class ProbedNode(ServerNode seen)
    {
        public ServerNode Seen { get; set; } = seen;

        public FoundServer? Server { get; set; }

        public TimeSpan AskAt { get; set; }

        public int Asked { get; set; }

        /// <summary>When another node first claimed the same server id.</summary>
        public TimeSpan? DoubtedAt { get; set; }

        public void AskAgain()
        {
            AskAt = TimeSpan.Zero;
            Asked = 0;
        }
    }
}
