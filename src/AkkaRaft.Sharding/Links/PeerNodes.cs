using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Links;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Transport;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Links;

/// <summary>
/// This node's links to the other nodes. It finds them at the addresses in the placement and in Akka.Cluster, so a restarted node does not
/// wait until Akka.Cluster admits it. It never uses DeathWatch, because a failed remote watch quarantines the node.
/// </summary>
/// <remarks>A proxy has these links too. But it is no peer of the nodes: they only answer it, see <see cref="ProxyReplies"/>.</remarks>
/// <param name="context">The node's actor. The other nodes run theirs at the same path.</param>
/// <param name="setup">The node's id and settings.</param>
/// <param name="addNodeState">Adds what this node has to say, apart from its claims, to a heartbeat.</param>
internal sealed class PeerNodes(IActorContext context, LinkSetup setup, Action<Proto.Heartbeat> addNodeState)
    : KnownNodes(setup.Self, setup.Settings.Protocol)
{
    /// <summary>Limits the nodes that are not in the placement, because a sender can claim any id.</summary>
    private const int MaxUnknownNodes = 256;

    /// <summary>The most bytes of envelopes between two heartbeats. They take a tenth of a second at 10 Mbit/s.</summary>
    private const int BytesPerHeartbeat = 128 << 10;

    private static readonly TimeSpan ForgetUnknownNodeAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ComplaintInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<NodeId, Peer> _peers = [];
    private readonly Associations _associations = Associations.Of(context.System, setup.Settings.LiftQuarantine);
    private readonly Courier _courier = Courier.Of(context.System);
    private readonly BoundedLog _log = BoundedLog.For(context);
    private readonly string _path = context.Self.Path.ToStringWithoutAddress();
    private volatile Dictionary<NodeId, Address> _addresses = [];
    private PlacementMap? _map;
    private TimeSpan _nextComplaint;
    private long _sent;

    public NodeStartCheck StartCheck { get; } = new((ulong)Random.Shared.NextInt64(1, long.MaxValue), setup.Written, setup.Promises);

    public ClusterMembers Cluster { get; } = new(context.System, setup.Options.Role);

    public DialResults Dials { get; } = DialResults.Of(context.System);

    public override string OwnLocation => $"{Cluster.Self}";

    public override int OwnFormat => ClusterFormat.Latest;

    public OlderNodes Older { get; } = new(silence: 4 * setup.Settings.Protocol.ElectionTimeoutMax);

    /// <summary>The format that a node must read to take part in the region.</summary>
    public int NeededFormat => _map?.Format ?? ClusterFormat.Base;

    public override IEnumerable<Peer> All => _peers.Values;

    /// <summary>
    /// Whether to send no heartbeats. A node whose journal has stalled must look dead, or its sleeping groups would keep their leaders.
    /// </summary>
    public bool IsSilent { get; set; }

    /// <summary>How many envelopes this node has sent. Any thread may read it.</summary>
    public long Sent => Volatile.Read(ref _sent);

    public override TimeSpan Now => context.System.Scheduler.HighResMonotonicClock;

    /// <inheritdoc cref="SecondRegion.HoldsData" />
    public bool HoldsData { get; private set; }

    private long History => _map?.History ?? 0;

    public override Peer? Find(NodeId node) => _peers.GetValueOrDefault(node);

    public override IReadOnlySet<NodeId> InCluster()
    {
        // A downed node knows no members, but may still lead the placement group. If it is the first seed node, no other node can join
        // either. Such a planner trusts the nodes that have passed on the placement.
        var members = Cluster.Others();
        var cannotKnow = members.Count == 0 && (Cluster.IsDowned || All.Any(peer => peer is { IsUp: true, Heartbeat.IsDowned: true }));
        return All.Where(peer => cannotKnow || members.Contains(peer.Address)).Select(peer => peer.Id).ToHashSet();
    }

    /// <summary>Where a node was last seen. Without a majority, the placement cannot follow a move. Any thread may call this.</summary>
    public Address? AddressOf(NodeId node) => _addresses.GetValueOrDefault(node);

    /// <summary>Appends the known reasons why this node cannot connect to its peers, or to these addresses.</summary>
    public string WithCauses(string message, IEnumerable<Address> others) =>
        DialResults.Append(message, Dials.Explain(All.Where(peer => !peer.IsUp).Select(peer => peer.Address).Concat(others)));

    /// <summary>Whether a node of the placement has this address.</summary>
    public bool IsPlacedAt(Address address) => All.Any(peer => peer.Address == address && _map?.Find(peer.Id) is not null);

    /// <summary>Lets a proxy follow another history. The former nodes become unknown nodes, and are forgotten in time.</summary>
    public void ForgetMap() => _map = null;

    public void OnMap(PlacementMap map)
    {
        foreach (var node in map.Nodes.Where(node => node.Id != setup.Self && node.Address != _map?.Find(node.Id)?.Address))
        {
            // The placement may have addresses from before TLS was turned on or off.
            var address = Address.Parse(NodeAddress.WithProtocol(node.Address, Cluster.Self.Protocol));
            var peer = Find(node.Id) ?? Add(node.Id, address);
            peer.Address = peer.IsUp ? peer.Address : address;
        }

        _map = map;
        HoldsData = SecondRegion.HoldsData(map, setup.Self);
        PublishAddresses();
    }

    /// <summary>Whether an envelope has this node's version of the messages.</summary>
    public bool CanRead(Proto.Envelope envelope, IActorRef sender)
    {
        var isSame = envelope.Version == RegionSerializer.Format;
        if (!isSame)
        {
            Complain(sender, $"it uses version {envelope.Version} of the messages, and this node version {RegionSerializer.Format}");
        }

        return isSame;
    }

    /// <summary>Whether an envelope comes from a node of this region, or from one that has none yet.</summary>
    public bool Accepts(Proto.Envelope envelope, IActorRef sender)
    {
        var from = new NodeId(envelope.From);
        if (!CanRead(envelope, sender))
        {
            return false;
        }

        if (History != 0 && envelope.History != 0 && envelope.History != History)
        {
            Complain(sender, "it belongs to a region of the same name that was formed separately. Both keep their data; stop one of them");
            return false;
        }

        if (!setup.IsProxy && from != default && !ReadsNeededFormat(envelope, sender))
        {
            return false;
        }

        var isOwnAddress = !sender.Path.Address.HasGlobalScope;
        var isCopy = from == setup.Self || (Find(from) is { IsUp: true } peer && peer.Address != sender.Path.Address);
        if (isCopy && !isOwnAddress)
        {
            Complain(sender, $"another node already runs with the id {from}. Never start a copy of a data directory");
        }

        var isAccepted = !isCopy && !isOwnAddress && from != default;
        if (isAccepted && Find(from) is not null)
        {
            StartCheck.OnReceived(from, envelope.Start, envelope.Written);
        }

        return isAccepted;
    }

    /// <summary>Handles a heartbeat, and returns the inputs for the groups that must wake.</summary>
    public IReadOnlyList<GroupInput> OnHeartbeat(Proto.Envelope envelope, IActorRef sender)
    {
        var id = new NodeId(envelope.From);
        if (Find(id) is null && _peers.Count >= MaxUnknownNodes + (_map?.Nodes.Length ?? 0))
        {
            return [];
        }

        var peer = Find(id) ?? Add(id, sender.Path.Address);
        peer.Address = sender.Path.Address;
        peer.Speaker = sender;
        peer.Watch.RecordContact();
        if (envelope.To != setup.Self.Value)
        {
            // It does not know yet which node is here. Our next heartbeat tells it.
            return [];
        }

        peer.Heartbeat = envelope.Heartbeat;
        peer.LatestFormat = Older.Resolve(envelope.LatestFormat);
        if (!setup.IsProxy)
        {
            _courier.NoteMember(peer.Address, peer.LatestFormat);
        }

        if (peer.Watch.KeepsReporting(!peer.Heartbeat.HearsReceiver && !IsSilent, Now))
        {
            _associations.RenewUnanswered(peer.Address, setup.Settings.ReconnectAfter);
        }

        if (!StartCheck.OnAnswer(id, new SeenStart(peer.Heartbeat.SeenStart, peer.Heartbeat.SeenWritten)))
        {
            return [];
        }

        var inputs = Links.OnHeartbeat(id.Name, HeartbeatFormat.Read(peer.Heartbeat), Now);
        if (Links.HasUpdatesFor(id.Name))
        {
            SendHeartbeat(peer);
        }

        return inputs;
    }

    /// <summary>
    /// Keeps a proxy's link up while large answers arrive, because the node's heartbeats wait behind them. Small ones do not count: a node
    /// that <see cref="IsSilent"/> still sends those.
    /// </summary>
    public void OnAnswers(Proto.Envelope envelope)
    {
        if (envelope.Items.CalculateSize() >= SendWindow.NarrowLinkBytes && Find(new NodeId(envelope.From)) is { IsUp: true } peer)
        {
            peer.Watch.RecordContact();
            Links.OnTraffic(peer.Id.Name, Now);
        }
    }

    public void OnConnectionEnded(Address address)
    {
        foreach (var peer in All.Where(peer => peer.Address == address))
        {
            Links.OnDisconnected(peer.Id.Name);
        }
    }

    public void OnTick()
    {
        Links.OnTick(Now);
        Older.OnTick(Now);
        foreach (var peer in All)
        {
            var isPlaced = _map?.Find(peer.Id) is not null;
            if (!isPlaced && !peer.IsUp && Now - peer.Since >= ForgetUnknownNodeAfter)
            {
                _peers.Remove(peer.Id);
                StartCheck.Forget(peer.Id);
                continue;
            }

            // A node that was replaced at its address stays silent, but the connection is in use.
            if (!IsSilent && isPlaced && (peer.IsUp || !IsUpAt(peer.Address)))
            {
                _associations.NoteRequest(peer.Watch, peer.Address, Now);
                Dials.Report(peer.Address);
            }

            SendHeartbeat(peer);
        }
    }

    /// <summary>Sends a first heartbeat to each of these addresses at which no node is known.</summary>
    public void Greet(IEnumerable<Address> addresses)
    {
        foreach (var address in addresses.Where(address => All.All(peer => peer.Address != address)))
        {
            var greeting = Stamp(new Proto.Envelope { Heartbeat = new Proto.Heartbeat() }, to: default);

            // A single node stops at the first answer. Until then it must not pass for an older region, which would stop a real one.
            greeting.Envelope.HoldsData &= !setup.Options.SingleNode;
            context.ActorSelection(address + _path).Tell(greeting, context.Self);
            Dials.Report(address);
        }
    }

    /// <summary>Takes note of the links that have gone up or down, and returns whether there were any.</summary>
    public bool UpdateLinks()
    {
        var changed = All.Where(peer => peer.IsUp != Links.IsUp(peer.Id.Name)).ToList();
        foreach (var peer in changed)
        {
            peer.IsUp = !peer.IsUp;
            peer.Since = Now;
            LogLink(peer);
            PublishAddresses();

            // The other end must count the link as up before the groups' messages arrive, or it would drop its replies.
            SendHeartbeat(peer);
        }

        return changed.Count > 0;
    }

    public void SendHeartbeat(Peer peer)
    {
        peer.BytesSinceHeartbeat = 0;
        if (!IsSilent)
        {
            var heartbeat = HeartbeatFormat.Write(Links.HeartbeatFor(peer.Id.Name));
            var seen = StartCheck.AnswerFor(peer.Id);
            heartbeat.SeenStart = seen.Start;
            heartbeat.SeenWritten = seen.WrittenBefore;
            heartbeat.IsDowned = Cluster.IsDowned;
            addNodeState(heartbeat);
            Send(peer, new Proto.Envelope { Heartbeat = heartbeat });
        }
    }

    public void Send(Peer peer, Proto.Envelope envelope)
    {
        ICanTell target = peer.IsUp ? peer.Speaker : context.ActorSelection(peer.Address + _path);
        target.Tell(Stamp(envelope, peer.Id), context.Self);
    }

    /// <summary>Sends an envelope to a proxy, or to a node that is known.</summary>
    public void Send(Recipient recipient, Proto.Envelope envelope)
    {
        if (recipient.Proxy is { } proxy)
        {
            proxy.Tell(Stamp(envelope, recipient.Id), context.Self);
        }
        else
        {
            Send(_peers[recipient.Id], envelope);
        }
    }

    /// <summary>Sends the groups' messages. Each group has its own window, so together they can fill a narrow link for long.</summary>
    public void SendItems(Recipient recipient, Proto.Items items, int sizeBytes)
    {
        Send(recipient, new Proto.Envelope { Items = items });
        if (recipient.Proxy is not null || setup.IsProxy)
        {
            return;
        }

        var peer = _peers[recipient.Id];
        peer.BytesSinceHeartbeat += sizeBytes;
        if (peer.BytesSinceHeartbeat >= BytesPerHeartbeat)
        {
            SendHeartbeat(peer);
        }
    }

    /// <summary>Whether a request or an answer of this size must take <see cref="SendInParts"/>.</summary>
    public bool NeedsParts(Recipient recipient, int sizeBytes) =>
        recipient.Proxy is null && _courier.WouldPace(_peers[recipient.Id].Address, sizeBytes);

    /// <summary>Sends an envelope to a node that is up. Heartbeats and the messages between replicas overtake it.</summary>
    public void SendInParts(NodeId to, Proto.Envelope envelope, int sizeBytes) =>
        _courier.Tell(_peers[to].Speaker, Stamp(envelope, to), sizeBytes, context.Self);

    public LinkMessage Stamp(Proto.Envelope envelope, NodeId to)
    {
        Interlocked.Increment(ref _sent);
        envelope.Version = RegionSerializer.Format;
        envelope.LatestFormat = OwnFormat;
        envelope.From = setup.Self.Value;
        envelope.To = to.Value;
        envelope.History = History;
        envelope.HoldsData = HoldsData;
        envelope.IsFromProxy = setup.IsProxy;
        envelope.Start = StartCheck.Start;
        envelope.Written = setup.Written;
        return new LinkMessage(envelope);
    }

    /// <summary>Logs why a sender is ignored. It repeats itself ten times a second, so the log gets one line a minute.</summary>
    public void Complain(IActorRef sender, string why)
    {
        if (Now >= _nextComplaint)
        {
            _nextComplaint = Now + ComplaintInterval;
            _log.Error("{Region}: ignoring a message from {Sender}, because {Why}", setup.Name, sender.Path.Address, why);
        }
    }

    /// <summary>
    /// Whether a node can take part. One that cannot gets no link, so neither side's planner gives the other replicas that would never
    /// catch up.
    /// </summary>
    private bool ReadsNeededFormat(Proto.Envelope envelope, IActorRef sender)
    {
        var latest = Older.Resolve(envelope.LatestFormat);
        if (envelope.Heartbeat is null)
        {
            return latest >= NeededFormat;
        }

        Older.OnHeartbeat(sender.Path.Address, envelope.LatestFormat, Now);
        if (latest >= NeededFormat)
        {
            return true;
        }

        // That node logs an envelope with a version that it does not know, so its operator learns why it is alone.
        var refusal = Stamp(new Proto.Envelope(), new NodeId(envelope.From));
        refusal.Envelope.Version = (uint)NeededFormat;
        sender.Tell(refusal, context.Self);
        return false;
    }

    private void PublishAddresses()
    {
        var addresses = All.ToDictionary(peer => peer.Id, peer => peer.Address);
        addresses[setup.Self] = Cluster.Self;
        _addresses = addresses;
        if (!setup.IsProxy)
        {
            var placed = addresses.Where(node => _map?.Find(node.Key) is not null);
            Relay.Of(context.System).SetPeers(context.Self, placed.Select(node => node.Value + _path));
        }
    }

    private void LogLink(Peer peer)
    {
        if (peer.IsUp)
        {
            _log.Info("{Region}: the node {Node} at {Address} is reachable", setup.Name, peer.Id, peer.Address);
        }
        else
        {
            _log.Warning("{Region}: the node {Node} at {Address} is unreachable", setup.Name, peer.Id, peer.Address);
        }
    }

    private bool IsUpAt(Address address) => All.Any(peer => peer.IsUp && peer.Address == address);

    private Peer Add(NodeId id, Address address)
    {
        var peer = new Peer(id, address, new AssociationMonitor(setup.Settings.ReconnectAfter), Now);
        _peers.Add(id, peer);
        context.System.EventStream.Publish(new ServerExpected(address));
        return peer;
    }
}
