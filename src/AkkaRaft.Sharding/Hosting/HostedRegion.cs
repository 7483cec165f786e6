using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using AkkaRaft.Client;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Entities;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Starts a host's node or proxy of a region, and stops it with the host.</summary>
internal sealed class HostedRegion(
    string name, Type type, Func<IServiceProvider, IStateMachine>? stateMachine, IMessageExtractor extractor, RaftRegionOptions options)
    : IRegionBackend
{
    private const string DamageAdvice =
        "If the other nodes run and each group has a leader without this node, move the directory aside and start the node again: it gets"
        + " its data from them. Until then the directory may hold the only copy of some writes. If the other nodes have the same error,"
        + " keep the directories of all of them.";

    /// <summary>Akka gives the phase ten seconds, and does not cancel a late task.</summary>
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromSeconds(8);

    /// <summary>What is left of that phase. It outlasts an election.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1.5);

    private volatile IActorRef? _actor;
    private volatile RunningRegion? _running;

    public string Name => name;

    public IMessageExtractor Extractor => extractor;

    public int Groups => options.Groups ?? 0;

    public RegionConfig Config { get; } = new(name, options);

    public RegionHealth Health => field ??= new RegionHealth(this);

    public HandlerGate Handlers { get; } = new();

    public RaftRegionOptions Options => options;

    public bool HasStarted => _running is not null;

    public string WhyNotStarted => $"the region '{name}' has not started on this node, because {Health.WhyAbsent.TrimEnd('.')}";

    /// <summary>The region's actor. It exists once the host has started, even while the node waits for its data.</summary>
    public IActorRef Actor => _actor
        ?? throw new InvalidOperationException($"The region '{name}' has no actor yet. It starts with the host's actor system.");

    public RunningRegion Running => _running
        ?? throw new InvalidOperationException($"Use another node, or wait until this one is ready: {WhyNotStarted}.");

    public string ShardOf(string entityId, object? message) => extractor.ShardId(entityId, message);

    public RaftClient ClientOf(int group) => Running.Clients[group] ??= Running.CreateClient(group);

    /// <summary>Whether this host has no replicas: it has asked for a proxy, or lacks the region's role.</summary>
    public bool IsProxyIn(ActorSystem system) => options switch
    {
        { IsProxy: true } => true,
        { SingleNode: false, Role: { } role } => ClusterMembers.IsIn(system) && !Cluster.Get(system).SelfRoles.Contains(role),
        _ => false,
    };

    public Task StartAsync(ActorSystem system, IActorRegistry registry, IDependencyResolver resolver)
    {
        if (IsProxyIn(system))
        {
            return StartProxyAsync(system, registry);
        }

        var sequence = new StartSequence(system, Health);
        var start = new HostedStart(system, sequence, cause => CannotStart(system, cause));
        return start.RunAsync(() => StartAsync(sequence, system, registry, resolver.GetService<IServiceProvider>()));
    }

    private async Task StartProxyAsync(ActorSystem system, IActorRegistry registry)
    {
        try
        {
            var contacts = ProxyChecks.Check(system, name, options);
            var setup = PrepareLinks(system, isProxy: true) with { Self = NodeId.Draw() };
            Exposure.Of(system).Check();
            StartActor(system, registry, setup, type);
            var calls = new CallQueue();
            await StartLinksAsync(system, setup, calls, Props.Create(() => new ProxyActor(setup, calls, contacts))).ConfigureAwait(false);
            Health.Watch(Running.Node);
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, Actor.Path.Name, DrainAsync);
        }
        catch (Exception cause) when (cause is RaftConfigurationException or OperationCanceledException)
        {
            throw CannotStart(system, cause);
        }
    }

    private async Task StartAsync(StartSequence sequence, ActorSystem system, IActorRegistry registry, IServiceProvider services)
    {
        BoundAddresses.RequireReachableBySeeds(system);
        var setup = Prepare(sequence, system, services);
        setup.Journal.Tell(new UseDirectory(setup.Data));

        // The host may start before the data is open, and the application's actors then look for this one.
        StartActor(system, registry, setup, setup.EntityType);

        setup.Options.Repair &= setup.Settings.Repairs;
        var repair = new RegionRepair(system, setup);
        var notice = OpeningNotice.Start(system, setup);
        try
        {
            await sequence.OpenAsync(repair, migration => RegionData.MigrateAsync(migration, setup)).ConfigureAwait(false);
            var read = await sequence.ReadAsync(repair, () => RegionData.ReadAsync(system, setup)).ConfigureAwait(false);
            sequence.OnStarted(await StartNodeAsync(system, read).ConfigureAwait(false));
        }
        finally
        {
            notice?.Cancel();
        }
    }

    private void StartActor(ActorSystem system, IActorRegistry registry, LinkSetup setup, Type entity)
    {
        var props = RegionActor.PropsOf(new RaftRegion(this), extractor, entity, setup.Codec, setup.ClientSettings);
        _actor = system.ActorOf(props, RegionRequest.ActorNameOf(name));
        registry.TryRegister(type, _actor);
        ClientPermissions.Of(system).Open(_actor);
    }

    private async Task<IActorRef> StartNodeAsync(ActorSystem system, NodeSetup setup)
    {
        var calls = new CallQueue();
        await StartLinksAsync(system, setup, calls, Props.Create(() => new NodeActor(setup, calls, Handlers))).ConfigureAwait(false);

        // Neither task waits for an event of Akka.Cluster: after SIGTERM the member is still up, and a downed one gets no events.
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(CoordinatedShutdown.PhaseClusterShardingShutdownRegion, Actor.Path.Name, () => AskAsync(new HandOver()));
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, Actor.Path.Name, StopNodeAsync);
        return Running.Node;
    }

    /// <summary>Has the region's actor create the actor of the node or the proxy, and waits for that.</summary>
    private Task StartLinksAsync(ActorSystem system, LinkSetup setup, CallQueue calls, Props props)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Actor.Tell(new StartNode(setup, props.WithDispatcher(Config.Dispatcher).WithMailbox(GuardedMailbox.Id), OnCreated));
        return AwaitActorAsync(Actor, started.Task);

        void OnCreated(IActorRef node)
        {
            _running = new RunningRegion(system, setup, calls, node) { Recovery = new RegionRecovery(new RaftRegion(this), system) };
            started.SetResult();
        }
    }

    private static async Task AwaitActorAsync(IActorRef actor, Task started)
    {
        using var over = new CancellationTokenSource();
        await Task.WhenAny(started, actor.WatchAsync(over.Token)).ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        if (!started.IsCompleted)
        {
            throw new OperationCanceledException(
                "The region's actor or its system has stopped during the start. If the actor has failed, its error is in the log.");
        }
    }

    private RaftStartException CannotStart(ActorSystem system, Exception cause)
    {
        var remedy = options.SingleNode ? "It was the only copy. Move the directory aside, and restore a backup." : DamageAdvice;
        var advice = cause is DataDamagedException ? $" {remedy}" : "";
        return new HostFailures(system).CannotStart($"{name}: {cause.Message}{advice}", cause);
    }

    private LinkSetup PrepareLinks(ActorSystem system, bool isProxy)
    {
        options.Check();
        Raft.Prepare(system);
        var (settings, client) = Config.Read(system, isProxy);
        return new LinkSetup(name, options, settings, client, new PayloadCodec(system, settings.AllowJsonPayloads))
        {
            SampleGroups = SampleIds.GroupsBy(new RaftRegion(this).GroupOf),
        };
    }

    private NodeSetup Prepare(StartSequence sequence, ActorSystem system, IServiceProvider services)
    {
        if (options.Journal is null)
        {
            throw options.Wrong(nameof(options.Journal), null, "a region needs one. Call UseSqlite, from AkkaRaft.Journal.Sqlite");
        }

        CheckCluster(system);
        var links = PrepareLinks(system, isProxy: false);
        var handlers = HostedServers.Of(system).HandlersOf(name).Select(handler => handler.Create(services).PausedBy(Handlers.WaitAsync));
        var settings = links.Settings with { EventHandlers = [.. handlers] };
        var sample = CreateVersions(services);
        if (ReferenceEquals(sample, CreateVersions(services)))
        {
            throw new RaftConfigurationException(type.Name, "a singleton", "each group needs a new instance");
        }

        // Mistakes in the commands and the handlers must stop the start, and not each group.
        EventHandlerManager.Bind(settings, new StateMachineFactory(CreateEntities, links.Codec));
        var data = RegionData.Lock(sequence, name, options.DataDirectory!, Config.Storage!);
        return new NodeSetup(links)
        {
            Data = data,
            Settings = settings,
            Background = Config.BackgroundOf(system),
            EntityType = sample.GetType(),
            CreateEntities = CreateEntities,
            StateMachineVersion = sample.LatestVersion,
            BuildId = BuildIds.ToText(BuildIds.Of(sample.GetType())),
            Journal = Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(Config.SharedJournalId),
            PlacementJournalId = Config.PlacementJournalId,
        };

        IStateMachine CreateEntities() => new EntityGroup(sample, () => CreateVersions(services), options.MaxEntityCopyBytes);
    }

    private IHasVersions CreateVersions(IServiceProvider services) => stateMachine!(services) as IHasVersions
        ?? throw new RaftConfigurationException(
            "The entity's class", type.Name, "it must derive from StateMachine<TState, TCommand, TQuery>, which keeps no state in fields");

    private void CheckCluster(ActorSystem system)
    {
        if (options.SingleNode)
        {
            BoundedLog.For(system).Warning("{Region}: {Warning}", name, NodeCondition.OneCopy);
            return;
        }

        if (!ClusterMembers.IsIn(system))
        {
            var advice = $"a region needs one. Call WithClustering. {RaftRegionOptions.SingleNodeAdvice}";
            throw new RaftConfigurationException("akka.actor.provider", "not 'cluster'", advice);
        }

        DowningSettings.WarnIfMissing(system, name);
    }

    private async Task<Done> StopNodeAsync()
    {
        await DrainAsync().ConfigureAwait(false);
        return await AskAsync(new StopReplicas()).ConfigureAwait(false);
    }

    /// <summary>Gives the messages that the region's actor has accepted time to end.</summary>
    /// <remarks>This is in the last phase, because the application's actors may use the region in all earlier ones.</remarks>
    private async Task<Done> DrainAsync()
    {
        // After a timeout, the actor answers the rest when it stops.
        Task drained = Actor.Ask<Done>(new Drain(), DrainTimeout);
        await drained.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Done.Instance;
    }

    private async Task<Done> AskAsync(object request)
    {
        using var over = new CancellationTokenSource(HandOverTimeout);
        var node = Running.Node;

        // A node that has failed is gone already.
        var done = node.Ask<Done>(request, Timeout.InfiniteTimeSpan, over.Token);
        await Task.WhenAny(done, node.WatchAsync(over.Token)).ConfigureAwait(false);
        if (over.IsCancellationRequested)
        {
            BoundedLog.For(Running.System).Warning(
                "{Region}: stopping without waiting longer for its groups. The other nodes elect new leaders", name);
        }

        await over.CancelAsync().ConfigureAwait(false);
        return Done.Instance;
    }
}

internal sealed record RunningRegion(ActorSystem System, LinkSetup Setup, CallQueue Calls, IActorRef Node)
{
    public required RegionRecovery Recovery { get; init; }

    /// <summary>A client for each group, once it has been used. Two threads may create one each, which does no harm.</summary>
    public RaftClient?[] Clients { get; } = new RaftClient?[Setup.Groups];

    public RaftClient CreateClient(int group) => new(System, Setup.ClientSettings, Setup.Codec, new GroupRoute(Node, Calls, group));
}
