using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>A group's member on this node. Its server uses <see cref="IGroupHost"/>, and the node's actor all other members.</summary>
internal sealed class Replica(int group, ReplicaId id, GroupPlacement placement, long history, NodeServices node) : IGroupHost
{
    private readonly Dictionary<NodeId, ClientRef> _clients = [];
    private volatile IReadOnlySet<ServerId> _linked = new HashSet<ServerId>();
    private volatile IActorRef? _server;

    public int Group => group;

    public ReplicaId Id => id;

    public GroupPlacement Placement { get; set; } = placement;

    /// <summary>Null until the node has started it.</summary>
    public IActorRef? Supervisor { get; set; }

    public IActorRef? Server => _server;

    /// <summary>What the server last reported; null while its protocol is not running.</summary>
    public GroupReport? State { get; set; }

    public bool Leads => State?.Role == RaftRole.Leader;

    public long Incarnation => MemberSteps.IncarnationOf(id.Node);

    public ClusterConfiguration? Initial { get; } =
        placement.Founders is { } founders && founders.Contains(id) ? MemberSteps.Initial(founders, history) : null;

    public IReadOnlySet<ServerId> Linked => _linked;

    public bool IsDiskFull => node.IsDiskFull;

    public MetricSeries Metrics => node.Metrics;

    /// <summary>
    /// Returns whether the linked members have changed. A member on a starting node counts only once it has sent something. Otherwise all
    /// sleeping leaders would wake at once, and their heartbeats would take the CPU time that the node needs to start its replicas.
    /// </summary>
    public bool UpdateLinks(Func<NodeId, bool> isUp, Func<NodeId, bool> isStarting, NodeId? heard = null)
    {
        var linked = Placement.All.Where(IsLinked).Select(other => other.Name).ToHashSet();
        var hasChanged = !linked.SetEquals(_linked);
        _linked = linked;
        return hasChanged;

        bool IsLinked(ReplicaId other) =>
            other != id && isUp(other.Node) && (!isStarting(other.Node) || other.Node == heard || _linked.Contains(other.Name));
    }

    public ClientRef ClientOn(NodeId client)
    {
        if (!_clients.TryGetValue(client, out var known))
        {
            known = new ClientRef((IInternalActorRef)node.Actor, node.Outbox, client, group);
            _clients.Add(client, known);
        }

        return known;
    }

    public RaftClient CreateClient() => node.CreateClient(group);

    public void Attach(IActorRef? server)
    {
        _server = server;
        if (server is null)
        {
            node.Actor.Tell(new ReplicaChanged(this, State: null), ActorRefs.NoSender);
        }
    }

    public void Send(ServerId member, object message) => node.Outbox.Add(NodeId.In(member.Value), group, message);

    public void Report(GroupReport report) => node.Actor.Tell(new ReplicaChanged(this, report), ActorRefs.NoSender);

    public void AwaitTurn(ElectionTimeout timeout) => node.Actor.Tell(new TurnWanted(this, timeout), ActorRefs.NoSender);

    public bool MaySend(SendSnapshotChunk chunk) => node.Snapshots.TryUse(group, chunk, node.Clock.HighResMonotonicClock);
}

/// <summary>What the replicas of a node share. Any thread may use it.</summary>
internal sealed record NodeServices(
    IActorRef Actor, Outbox Outbox, SnapshotPermits Snapshots, MetricSeries Metrics, ITimeProvider Clock,
    Func<int, RaftClient> CreateClient)
{
    private volatile bool _isDiskFull;

    public bool IsDiskFull
    {
        get => _isDiskFull;
        set => _isDiskFull = value;
    }
}

internal sealed record ReplicaChanged(Replica Replica, GroupReport? State) : IDeadLetterSuppression;

internal sealed record TurnWanted(Replica Replica, ElectionTimeout Timeout) : IDeadLetterSuppression;
