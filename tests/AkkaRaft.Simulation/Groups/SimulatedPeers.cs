using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Links;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Simulation;

/// <summary>The links of one run of a node, on the simulated network. It stands in for the actors of Akka.Remote.</summary>
internal sealed class SimulatedPeers(GroupWorld world, SimulatedNode owner) : KnownNodes(owner.Disk.Id, GroupWorld.Protocol)
{
    private readonly Dictionary<NodeId, Peer> _peers = [];
    private readonly long _writtenAtStart = owner.Disk.Written;

    public PeerPromises Promises { get; } = new(owner.Disk.Promises);

    public NodeStartCheck StartCheck => field ??= new(world.Random.NextULong() | 1, _writtenAtStart, Promises);

    public override TimeSpan Now => world.Now;

    public override string OwnLocation => owner.Address;

    public override int OwnFormat => owner.LatestFormat;

    public override IEnumerable<KnownNode> All => _peers.Values;

    public override KnownNode? Find(NodeId node) => _peers.GetValueOrDefault(node);

    public override IReadOnlySet<NodeId> InCluster() =>
        _peers.Values.Where(peer => peer.Machine.IsRunning).Select(peer => peer.Id).ToHashSet();

    /// <summary>How many writes another node has reported to this run.</summary>
    public long WrittenBy(NodeId node) => _peers.GetValueOrDefault(node)?.Written ?? 0;

    public void OnMap(PlacementMap map)
    {
        foreach (var node in map.Nodes.Where(node => node.Id != Self))
        {
            PeerOf(node.Id, world.Nodes.Single(machine => machine.Address == node.Address));
        }
    }

    public void OnTick()
    {
        Links.OnTick(Now);
        foreach (var peer in _peers.Values)
        {
            SendHeartbeat(peer);
        }

        foreach (var unknown in world.Nodes.Where(node => node != owner && _peers.Values.All(peer => peer.Machine != node)))
        {
            var from = Stamp();
            world.Send(owner, unknown, () => unknown.OnHeartbeat(from, to: default, new Proto.Heartbeat()));
        }
    }

    /// <summary>Runs an action on another node, if that still has the same disk. Messages for a link that is down are dropped.</summary>
    public void Send(NodeId to, Action<SimulatedNode> arrive)
    {
        if (_peers.GetValueOrDefault(to) is not { IsUp: true, Machine: var machine })
        {
            return;
        }

        var from = Stamp();
        world.Send(owner, machine, () =>
        {
            if (machine.Disk.Id == to)
            {
                machine.Peers.OnReceived(from);
                arrive(machine);
            }
        });
    }

    public IReadOnlyList<GroupInput> OnHeartbeat(Sender from, NodeId to, Proto.Heartbeat heartbeat)
    {
        var peer = OnReceived(from);
        if (to != Self)
        {
            return [];
        }

        peer.Heartbeat = heartbeat;
        peer.LatestFormat = from.LatestFormat;
        if (!StartCheck.OnAnswer(from.Id, new SeenStart(heartbeat.SeenStart, heartbeat.SeenWritten)))
        {
            return [];
        }

        var inputs = Links.OnHeartbeat(from.Id.Name, HeartbeatFormat.Read(heartbeat), Now);
        if (Links.HasUpdatesFor(from.Id.Name))
        {
            SendHeartbeat(peer);
        }

        return inputs;
    }

    /// <summary>Returns whether a link has gone up or down.</summary>
    public bool UpdateLinks()
    {
        var changed = _peers.Values.Where(peer => peer.IsUp != Links.IsUp(peer.Name)).ToList();
        foreach (var peer in changed)
        {
            peer.IsUp = !peer.IsUp;
            peer.Since = Now;
            SendHeartbeat(peer);
        }

        return changed.Count > 0;
    }

    private Peer OnReceived(Sender from)
    {
        var peer = PeerOf(from.Id, from.Machine);
        peer.Written = Math.Max(peer.Written, from.Written);
        StartCheck.OnReceived(from.Id, from.Start, from.Written);
        return peer;
    }

    private void SendHeartbeat(Peer peer)
    {
        if (!peer.Machine.IsRunning)
        {
            return;
        }

        var heartbeat = HeartbeatFormat.Write(Links.HeartbeatFor(peer.Name));
        (heartbeat.SeenStart, heartbeat.SeenWritten) = StartCheck.AnswerFor(peer.Id);
        owner.AddNodeState(heartbeat);
        var from = Stamp();
        world.Send(owner, peer.Machine, () => peer.Machine.OnHeartbeat(from, peer.Id, heartbeat));
    }

    private Peer PeerOf(NodeId id, SimulatedNode machine)
    {
        if (!_peers.TryGetValue(id, out var peer))
        {
            peer = new Peer(id, machine, Now);
            _peers.Add(id, peer);
        }

        return peer;
    }

    private Sender Stamp() => new(owner, Self, StartCheck.Start, owner.Disk.Written, OwnFormat);

    /// <summary>What every envelope says about its sender.</summary>
    internal sealed record Sender(SimulatedNode Machine, NodeId Id, ulong Start, long Written, int LatestFormat);

    private sealed class Peer(NodeId id, SimulatedNode machine, TimeSpan now) : KnownNode(id, now)
    {
        public SimulatedNode Machine => machine;

        public Core.ServerId Name { get; } = id.Name;

        public override string Location => machine.Address;

        public long Written { get; set; }
    }
}
