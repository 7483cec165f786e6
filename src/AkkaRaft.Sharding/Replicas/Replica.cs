using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Host;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Storage;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>The host of a replica's server. It joins that server to what the replicas of a node share.</summary>
internal sealed class Replica(LocalReplica local, ReplicaServices node) : IServerHost
{
    private readonly Dictionary<Recipient, ClientRef> _clients = [];
    private volatile IActorRef? _server;

    public IActorRef Supervisor { get; set; } = ActorRefs.Nobody;

    public IActorRef? Server => _server;

    /// <summary>The election timeout that the server is waiting to get back. Only the node's actor uses this.</summary>
    public ElectionTimeout? HeldBack { get; set; }

    public RaftSettings Settings => field ??= GroupSettings.Of(node.Setup, local.Group, local.Id);

    public ServerHooks Hooks => ServerHooks.None;

    public TaskScheduler Background => node.Setup.Background;

    public long? Incarnation => MemberSteps.IncarnationOf(local.Id.Node);

    public ClusterConfiguration? Initial => local.Initial;

    public IReadOnlySet<ServerId> Linked => local.Linked;

    public DataDirectory? Data => null;

    /// <summary>A replica has no repair of its own. The replicas share one journal, so only their node can set it aside.</summary>
    public DataRepair? Repair => null;

    public MarkSlot Mark { get; } = new(() => node.Marks, local.Group - RegionGroup.Placement);

    /// <summary>A replica needs no actor that finds addresses, because a member's name says which node it is on.</summary>
    public Props? Finder => null;

    public StateMachineList StateMachines => new([]);

    /// <summary>The node's actor, which alone may change the members. The placement adds members only on nodes that are up.</summary>
    public IActorRef? MemberManager => node.Actor;

    /// <summary>A group needs all its voters to activate a version.</summary>
    /// <remarks>
    /// After a restore or a recovery, the seed is alone. It must not activate a version that the group's other nodes lack.
    /// </remarks>
    public int MinVotersForActivation => local.Placement.Replicas.Length;

    /// <summary>Ordinary events are logged at the debug level. Those of a thousand groups would bury everything else.</summary>
    public LogLevel RoutineLogLevel => LogLevel.DebugLevel;

    public MetricSeries Metrics => node.Metrics;

    /// <summary>A replica has no gauges of its own, because a time series per group would be too many.</summary>
    public bool HasGaugesPerServer => false;

    /// <summary>A replica lists no certificates. The node warns about them, or each group would repeat the warning.</summary>
    public IReadOnlyList<ICertificateSource> Certificates => [];

    public OverloadPeriod Overload => node.Overload;

    /// <summary>A flood of entities must not hold up the placement.</summary>
    public WorkBudget? Budget => local.Group == RegionGroup.Placement ? null : node.Budget;

    public bool GathersProposals => true;

    public static string TooFewVoters(int voters) =>
        $"it has {voters} of its {PlacementMap.ReplicasPerGroup} voters, and waits until the other replicas have its data";

    public string? PathOf(ServerId member) => node.Paths.Of(local.Group, ReplicaId.Of(member));

    /// <summary>Returns the sender for a client's requests. Only those of nodes are kept, because proxies come and go.</summary>
    public ClientRef RefOf(Recipient client)
    {
        if (_clients.TryGetValue(client, out var known))
        {
            return known;
        }

        var created = new ClientRef((IInternalActorRef)node.Actor, node.Outbox, client, local.Group);
        if (client.Proxy is null)
        {
            _clients.Add(client, created);
        }

        return created;
    }

    public OperatorCommands CommandsAt(Address address, ActorPath supervisor) =>
        OperatorCommands.At($"{address}").ForGroup(node.Setup.Name, local.Group);

    public IPeerDirectory CreateDirectory(IActorContext context, ServerContext server) => new GroupDirectory(this, server);

    public (RaftClient Client, string Contact) CreateClient(ActorSystem system, IActorRef supervisor) =>
        (node.CreateClient(local.Group), local.Id.Name.Value);

    /// <summary>Returns why a seeded group of entities must wait for its other voters, or null.</summary>
    /// <remarks>The placement group goes on, because only a new placement can replace a node that fails to catch up.</remarks>
    public string? WhyTooFewVoters(ServerContext server, IPeerDirectory peers)
    {
        var voters = server.Protocol.Configuration.Voters.Length;
        var isBeingFilled = local is { Placement.Seed: not null, Group: not RegionGroup.Placement };
        return isBeingFilled && voters < local.Placement.Replicas.Length ? TooFewVoters(voters) : null;
    }

    public IReadOnlyList<RaftInput> NewsFor(ServerContext server)
    {
        // A change of the disk wakes a leader, so report only real ones.
        var links = new LinksChanged(server.Now, Linked);
        var isFull = node.IsDiskFull;
        var wasFull = server.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.DiskFull);
        return isFull == wasFull ? [links] : [links, new DiskSpaceChanged(server.Now, isFull)];
    }

    public void Attach(IActorRef? server)
    {
        _server = server;
        if (server is null)
        {
            node.Actor.Tell(new ReplicaChanged(local, State: null), ActorRefs.NoSender);
        }
    }

    public void Send(ServerId member, object message) => node.Outbox.Add(NodeId.In(member.Value), local.Group, message);

    public void Report(GroupReport report) => node.Actor.Tell(new ReplicaChanged(local, report), ActorRefs.NoSender);

    public void OnRefused(RaftStatus status, Exception cause)
    {
        node.Actor.Tell(new ReplicaRefused(local, status, IsDamaged: cause is DataDamagedException), ActorRefs.NoSender);
        var ban = cause switch
        {
            { InnerException: OutdatedCopyException proof } => DirectoryBan.Outdated($"in {Settings.ClusterId}, {proof.Message}"),
            InvariantViolationException { IsLostWrite: true } => DirectoryBan.HasLostWrites($"in {Settings.ClusterId}, {cause.Message}"),
            _ => null,
        };
        if (ban is not null)
        {
            node.Actor.Tell(new BanDirectory(ban), ActorRefs.NoSender);
        }
    }

    public void OnStopped()
    {
        // The node closes the file of the marks, once for all its replicas.
    }

    /// <summary>Always false. The node reports that it is downed, or each group would repeat the warning.</summary>
    public bool IsDowned(ActorSystem system) => false;

    public bool TryDefer(ElectionTimeout timeout)
    {
        node.Actor.Tell(new TurnWanted(local, timeout), ActorRefs.NoSender);
        return true;
    }

    public bool MaySend(SendSnapshotChunk chunk) => node.Snapshots.TryUse(local.Group, chunk, node.Clock.HighResMonotonicClock);
}

/// <summary>What the replicas of a node share. Any thread may use it.</summary>
internal sealed record ReplicaServices(
    NodeSetup Setup, IActorRef Actor, Outbox Outbox, SnapshotPermits Snapshots, MetricSeries Metrics, ITimeProvider Clock,
    MarkFile Marks, ReplicaPaths Paths, Func<int, RaftClient> CreateClient)
{
    private volatile bool _isDiskFull;

    // Only the thread of the servers uses these two.
    public OverloadPeriod Overload { get; } = new();

    public WorkBudget Budget { get; } = new(Math.Max(1, Setup.Options.StateMachineThreads));

    public bool IsDiskFull
    {
        get => _isDiskFull;
        set => _isDiskFull = value;
    }
}

internal sealed record ReplicaChanged(LocalReplica Replica, GroupReport? State) : IDeadLetterSuppression;

/// <summary>A replica's server has stopped, and will not be restarted.</summary>
internal sealed record ReplicaRefused(LocalReplica Replica, RaftStatus Status, bool IsDamaged) : IDeadLetterSuppression;

/// <summary>A replica has proof that the node must stop, and must not use its directory again.</summary>
internal sealed record BanDirectory(string Why) : IDeadLetterSuppression;

internal sealed record TurnWanted(LocalReplica Replica, ElectionTimeout Timeout) : IDeadLetterSuppression;
