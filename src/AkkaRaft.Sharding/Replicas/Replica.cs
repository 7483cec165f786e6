using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Host;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Storage;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>A group's member on this node. Its server uses <see cref="IServerHost"/>, and the node's actor all other members.</summary>
internal sealed class Replica(int group, ReplicaId id, GroupPlacement placement, long history, ReplicaServices node) : IServerHost
{
    private readonly Dictionary<NodeId, ClientRef> _clients = [];
    private volatile IReadOnlySet<ServerId> _linked = new HashSet<ServerId>();
    private volatile IActorRef? _server;
    private volatile RaftStatus? _refusal;

    public int Group => group;

    public ReplicaId Id => id;

    public GroupPlacement Placement { get; set; } = placement;

    public long History => history;

    /// <summary>Whether its journal must get the <see cref="Decisions.SeedRecords"/> before it starts.</summary>
    public bool NeedsSeeding { get; set; } = placement.Seed == id;

    /// <summary>Null until the node has started it.</summary>
    public IActorRef? Supervisor { get; set; }

    public IActorRef? Server => _server;

    /// <summary>What the server last reported; null while its protocol is not running.</summary>
    public GroupReport? State { get; set; }

    /// <summary>Whether the server has reported since the node started.</summary>
    public bool HasRun { get; set; }

    /// <summary>The status of a server that stays down until an operator acts; otherwise null.</summary>
    public RaftStatus? Refusal => _refusal;

    public bool Leads => State?.Role == RaftRole.Leader;

    /// <summary>Whether it runs in a group that has fewer than three voters, as after a restore or a recovery.</summary>
    public bool LacksVoters => State?.Configuration.Voters.Length < PlacementMap.ReplicasPerGroup;

    public RaftSettings Settings => field ??= GroupSettings.Of(node.Setup, group, id);

    public ServerHooks Hooks => ServerHooks.None;

    public TaskScheduler Background => node.Setup.Background;

    public long? Incarnation => MemberSteps.IncarnationOf(id.Node);

    public ClusterConfiguration? Initial { get; } =
        placement.Founders is { } founders && founders.Contains(id) ? MemberSteps.Initial(founders, history) : null;

    public IReadOnlySet<ServerId> Linked => _linked;

    public DataDirectory? Data => null;

    /// <summary>The replicas share one journal, so only their node can set it aside.</summary>
    public DataRepair? Repair => null;

    public MarkSlot Mark { get; } = new(() => node.Marks, group - RegionGroup.Placement);

    /// <summary>A member's name says which node it is on.</summary>
    public Props? Finder => null;

    public StateMachineList StateMachines => new([]);

    /// <summary>The placement adds members only on nodes that are up.</summary>
    public IActorRef? MemberManager => node.Actor;

    /// <summary>The ordinary events of a thousand groups would bury everything else.</summary>
    public LogLevel RoutineLogLevel => LogLevel.DebugLevel;

    public MetricSeries Metrics => node.Metrics;

    /// <summary>A time series per group would be too many.</summary>
    public bool HasGaugesPerServer => false;

    /// <summary>The node warns about them, or each group would repeat the warning.</summary>
    public IReadOnlyList<CertificateInUse> Certificates => [];

    public bool GathersProposals => true;

    public static string TooFewVoters(int voters) =>
        $"it has {voters} of its {PlacementMap.ReplicasPerGroup} voters, and waits until the other replicas have its data";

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

    public string? PathOf(ServerId member) => node.Paths.Of(group, ReplicaId.Of(member));

    public ClientRef ClientOn(NodeId client)
    {
        if (!_clients.TryGetValue(client, out var known))
        {
            known = new ClientRef((IInternalActorRef)node.Actor, node.Outbox, client, group);
            _clients.Add(client, known);
        }

        return known;
    }

    public IPeerDirectory CreateDirectory(IActorContext context, ServerContext server) => new GroupDirectory(this, server);

    public (RaftClient Client, string Contact) CreateClient(ActorSystem system, IActorRef supervisor) =>
        (node.CreateClient(group), id.Name.Value);

    /// <summary>The placement group goes on, because only a new placement can replace a node that fails to catch up.</summary>
    public string? WhyTooFewVoters(ServerContext server, IPeerDirectory peers) =>
        server.Configuration.Voters.Length is < PlacementMap.ReplicasPerGroup and var voters && group != RegionGroup.Placement
            ? TooFewVoters(voters)
            : null;

    public IReadOnlyList<RaftInput> NewsFor(ServerContext server)
    {
        // A change of the disk wakes a leader, so report only real ones.
        var links = new LinksChanged(server.Now, _linked);
        var isFull = node.IsDiskFull;
        var wasFull = server.Protocol.Unfitness.HasFlag(Unfitness.DiskFull);
        return isFull == wasFull ? [links] : [links, new DiskSpaceChanged(server.Now, isFull)];
    }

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

    public void OnRefused(RaftStatus status, Exception cause)
    {
        _refusal = status;
        if (cause.InnerException is OutdatedCopyException proof)
        {
            node.Actor.Tell(new CopyIsOutdated($"in {Settings.ClusterId}, {proof.Message}"), ActorRefs.NoSender);
        }
    }

    public void OnStopped()
    {
        // The node closes the file of the marks, once for all its replicas.
    }

    public bool TryDefer(ElectionTimeout timeout)
    {
        node.Actor.Tell(new TurnWanted(this, timeout), ActorRefs.NoSender);
        return true;
    }

    public bool MaySend(SendSnapshotChunk chunk) => node.Snapshots.TryUse(group, chunk, node.Clock.HighResMonotonicClock);
}

/// <summary>What the replicas of a node share. Any thread may use it.</summary>
internal sealed record ReplicaServices(
    NodeSetup Setup, IActorRef Actor, Outbox Outbox, SnapshotPermits Snapshots, MetricSeries Metrics, ITimeProvider Clock,
    MarkFile Marks, ReplicaPaths Paths, Func<int, RaftClient> CreateClient)
{
    private volatile bool _isDiskFull;

    public bool IsDiskFull
    {
        get => _isDiskFull;
        set => _isDiskFull = value;
    }
}

internal sealed record ReplicaChanged(Replica Replica, GroupReport? State) : IDeadLetterSuppression;

/// <summary>A replica has proof that the node's directory is an outdated copy.</summary>
internal sealed record CopyIsOutdated(string Proof) : IDeadLetterSuppression;

internal sealed record TurnWanted(Replica Replica, ElectionTimeout Timeout) : IDeadLetterSuppression;
