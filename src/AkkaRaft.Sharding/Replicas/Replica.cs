using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>Joins the server of a replica to what the replicas of a node share.</summary>
internal sealed class Replica(LocalReplica local, ReplicaServices node) : IReplica
{
    private readonly Dictionary<Recipient, ClientRef> _clients = [];
    private volatile IActorRef? _server;

    // Only the server's actor uses the fields below. Attach resets them for each new actor.
    private ServerContext _context = null!;
    private GroupReporter _reporter = null!;
    private IReadOnlyList<ServerProblem> _problems = [];
    private bool _isGathering;

    /// <summary>The timeout that the node will send back.</summary>
    private ElectionTimeout? _awaited;

    public IActorRef Supervisor { get; set; } = ActorRefs.Nobody;

    public IActorRef? Server => _server;

    /// <summary>The election timeout that the server is waiting to get back. Only the node's actor uses this.</summary>
    public ElectionTimeout? HeldBack { get; set; }

    public IReadOnlySet<ServerId> Linked => local.Linked;

    public IActorRef Node => node.Actor;

    /// <summary>A flood of entities must not hold up the placement.</summary>
    public WorkBudget? Budget => local.Group == RegionGroup.Placement ? null : node.Budget;

    /// <summary>A group needs all its voters to activate a version.</summary>
    /// <remarks>
    /// After a restore or a recovery, the seed is alone. It must not activate a version that the group's other nodes lack.
    /// </remarks>
    public int MinVotersForActivation => local.Placement.Replicas.Length;

    public bool HasNodeRestarted => node.Setup.Map is not null;

    public static string TooFewVoters(int voters) =>
        $"it has {voters} of its {PlacementMap.ReplicasPerGroup} voters, and waits until the other replicas have its data";

    /// <summary>Returns the setup of the server. It has no directory, repair or certificates, because those belong to the node.</summary>
    public ServerSetup SetupAt(Address address) => new(GroupSettings.Of(node.Setup, local.Group, local.Id))
    {
        Replica = this,
        Incarnation = MemberSteps.IncarnationOf(local.Id.Node),
        Background = node.Setup.Background,
        Cut = node.Setup.Data.Cut,
        Mark = new MarkSlot(() => node.Marks, local.Group - RegionGroup.Placement),
        ClientFactory = () => new OwnClient(node.CreateClient(local.Group), local.Id.Name.Value),

        // The events of a thousand groups would bury everything else.
        RoutineLogLevel = LogLevel.DebugLevel,
        Metrics = node.Metrics,
        Commands = OperatorCommands.At($"{address}").ForGroup(node.Setup.Name, local.Group),
        Overload = node.Overload,
        WhenRefused = OnRefused,
    };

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

    public void Send(ServerId member, object message) => node.Outbox.Add(NodeId.In(member.Value), local.Group, message);

    // What the server's actor calls.

    public IPeerDirectory Attach(ServerContext server)
    {
        _context = server;
        _reporter = new GroupReporter();
        _problems = [];
        _isGathering = false;
        _awaited = null;
        _server = server.Self;
        return new GroupDirectory(this, server);
    }

    public void Detach()
    {
        _server = null;
        node.Actor.Tell(new ReplicaChanged(local, State: null), ActorRefs.NoSender);
    }

    public IReadOnlyList<RaftInput> OnStarted() =>
        local.Initial is { } initial ? [new Bootstrap(_context.Now, initial), .. News()] : News();

    public IReadOnlyList<RaftInput> Handle(IRegionNews message) => message is LeaderNews news ? [news.Input] : News();

    /// <remarks>
    /// If all groups campaigned at once, their votes would queue for longer than the timeout, and each round would start another.
    /// </remarks>
    public bool MustAwaitTurn(TimerTick tick)
    {
        if (tick is not ElectionTimeout timeout || ReferenceEquals(timeout, _awaited))
        {
            return false;
        }

        if (!GroupReporter.WouldCampaign(_context.Protocol, _context.Now))
        {
            return false;
        }

        _awaited = timeout;
        node.Actor.Tell(new TurnWanted(local, timeout), ActorRefs.NoSender);
        return true;
    }

    /// <remarks>
    /// Each of many groups gets its commands one by one, and a round of replication costs about the same for one as for several. So a
    /// leader waits while earlier entries are in progress. The wait ends when entries are applied, or at the next timer.
    /// </remarks>
    public bool Gathers(bool canWait)
    {
        _isGathering = canWait && _context.Protocol.LastApplied < _context.Protocol.LastLogIndex;
        return _isGathering;
    }

    public bool EndGathering()
    {
        var wasGathering = _isGathering;
        _isGathering = false;
        return wasGathering && _context.Protocol.Role == RaftRole.Leader;
    }

    public bool MaySend(SendSnapshotChunk chunk) => node.Snapshots.TryUse(local.Group, chunk, node.Clock.HighResMonotonicClock);

    /// <summary>Returns why a seeded group of entities must wait for its other voters, or null.</summary>
    /// <remarks>The placement group goes on, because only a new placement can replace a node that fails to catch up.</remarks>
    public string? WhyTooFewVoters()
    {
        var voters = _context.Protocol.Configuration.Voters.Length;
        var isBeingFilled = local is { Placement.Seed: not null, Group: not RegionGroup.Placement };
        return isBeingFilled && voters < local.Placement.Replicas.Length ? TooFewVoters(voters) : null;
    }

    public void ReportIfChanged()
    {
        if (_reporter.Next(_context.Protocol, _problems, _context.Now) is { } report)
        {
            node.Actor.Tell(new ReplicaChanged(local, report), ActorRefs.NoSender);
        }
    }

    public void ReportProblems(IReadOnlyList<ServerProblem> problems)
    {
        if (!problems.SequenceEqual(_problems))
        {
            _problems = problems;
        }

        // The handlers move with each event, so the node learns of them only here, about once a second.
        var handlers = _context.Protocol.Role == RaftRole.Leader ? _context.Protocol.State.Handlers : [];
        if (!handlers.SequenceEqual(_reporter.Handlers))
        {
            _reporter.Handlers = handlers;
        }

        ReportIfChanged();
    }

    private List<RaftInput> News()
    {
        List<RaftInput> news = [new LinksChanged(_context.Now, Linked)];

        // The others wake a leader, so report only real changes.
        var isFull = node.IsDiskFull;
        if (isFull != _context.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.DiskFull))
        {
            news.Add(new DiskSpaceChanged(_context.Now, isFull));
        }

        if (local.MaxFormat > _context.Protocol.MaxFormat)
        {
            news.Add(new FormatAllowed(_context.Now, local.MaxFormat));
        }

        return news;
    }

    private void OnRefused(RaftStatus status, Exception cause)
    {
        node.Actor.Tell(new ReplicaRefused(local, status, IsDamaged: cause is DataDamagedException), ActorRefs.NoSender);
        var ban = cause switch
        {
            { InnerException: OutdatedCopyException proof } => DirectoryBan.Outdated($"in {status.ClusterId}, {proof.Message}"),
            InvariantViolationException { IsLostWrite: true } => DirectoryBan.HasLostWrites($"in {status.ClusterId}, {cause.Message}"),
            _ => null,
        };
        if (ban is not null)
        {
            node.Actor.Tell(new BanDirectory(ban), ActorRefs.NoSender);
        }
    }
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

/// <summary>Tells a replica's server that the links, the disk or the format of its node have changed.</summary>
internal sealed record NodeNews : IRegionNews;

/// <summary>Gives a replica's server a <see cref="LeaderGone"/> or a <see cref="LeaderMissed"/>.</summary>
internal sealed record LeaderNews(RaftInput Input) : IRegionNews;
