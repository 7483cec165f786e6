using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace AkkaRaft.Sharding;

/// <summary>Adds regions of replicated entities to Akka.Hosting.</summary>
public static class RaftRegionExtensions
{
    internal static readonly Lazy<Config> Reference = new(() =>
        ConfigurationFactory.FromResource("AkkaRaft.Sharding.reference.conf", typeof(RaftRegionExtensions).Assembly));

    /// <summary>
    /// Runs a region in the host: many Raft groups with three replicas each, spread over the nodes of the Akka.Cluster. Each entity has a
    /// state of its own. Get the region's actor with <c>IRequiredActor&lt;TEntity&gt;</c>, and its client with <see cref="AddRaftRegion"/>.
    /// </summary>
    /// <typeparam name="TEntity">
    /// A <see cref="StateMachine{TState, TCommand, TQuery}"/>. It is created from the host's services, once for each group.
    /// </typeparam>
    /// <param name="akka">The system's builder. It also needs <c>WithClustering</c>, unless the region runs on a single node.</param>
    /// <param name="name">Up to 32 lower-case letters, digits and hyphens. The data belongs to this name, so it must never change.</param>
    /// <param name="extractor">Maps an entity to its group, as it would to a shard. That mapping must never change.</param>
    /// <param name="configure">Sets the options. It must select a journal.</param>
    /// <remarks>If an option is invalid or the data is unusable, starting the host throws <see cref="RaftStartException"/>.</remarks>
    /// <exception cref="ArgumentException">The name is invalid, or the host already has a region of that name.</exception>
    public static AkkaConfigurationBuilder WithRaftRegion<TEntity>(
        this AkkaConfigurationBuilder akka, string name, IMessageExtractor extractor, Action<RaftRegionOptions> configure)
        where TEntity : IStateMachine =>
        akka.WithRaftRegion(name, services => ActivatorUtilities.CreateInstance<TEntity>(services), extractor, configure);

    /// <summary>Runs a region in the host. The factory must return a new instance each time.</summary>
    public static AkkaConfigurationBuilder WithRaftRegion<TEntity>(
        this AkkaConfigurationBuilder akka, string name, Func<IServiceProvider, TEntity> entity, IMessageExtractor extractor,
        Action<RaftRegionOptions> configure)
        where TEntity : IStateMachine
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(entity);
        ArgumentNullException.ThrowIfNull(extractor);
        ArgumentNullException.ThrowIfNull(configure);
        NamedSettings.CheckName(name);
        FailedStart.ExitIfUnhandled();
        var options = new RaftRegionOptions();
        configure(options);
        return Add(akka, new HostedRegion(name, typeof(TEntity), services => entity(services), extractor, options));
    }

    /// <summary>
    /// Gives a host without replicas the <see cref="RaftRegion"/> of a region that runs on other hosts. It sends each call straight to the
    /// leader of its group, and each command is applied exactly once, even if a node dies. It needs no data directory.
    /// </summary>
    /// <typeparam name="TEntity">
    /// The entity's class, which is never created here. Any other type will do as the key in Akka.Hosting's registry, but the region's
    /// actor then recognizes a query only in a <see cref="Raft.Query"/>.
    /// </typeparam>
    /// <param name="akka">The system's builder. It also needs <c>WithClustering</c>, or <c>WithRemoting</c> and contact points.</param>
    /// <param name="name">The region's name.</param>
    /// <param name="extractor">The same as on the nodes. If it maps ids to other groups, the host stops with an error.</param>
    /// <param name="configure">Sets the options.</param>
    /// <remarks>If an option is invalid, starting the host throws <see cref="RaftStartException"/>.</remarks>
    /// <exception cref="ArgumentException">The name is invalid, or the host already has a region of that name.</exception>
    public static AkkaConfigurationBuilder WithRaftRegionProxy<TEntity>(
        this AkkaConfigurationBuilder akka, string name, IMessageExtractor extractor, Action<RaftRegionProxyOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(extractor);
        NamedSettings.CheckName(name);
        var options = new RaftRegionProxyOptions();
        configure?.Invoke(options);
        return Add(akka, new HostedRegion(name, typeof(TEntity), stateMachine: null, extractor, options.ToRegionOptions()));
    }

    /// <summary>
    /// Sets up Akka.Cluster as recommended for regions. Call it on every member, also on those without replicas. The split-brain resolver
    /// then removes dead members by itself, and a downed host with replicas or a Raft server keeps running. It reports
    /// <see cref="ProblemKind.Downed"/> until you restart it. Any other downed host, such as a proxy, ends with exit code 255, so that its
    /// service manager starts it again and it rejoins.
    /// </summary>
    /// <param name="akka">The system's builder. It also needs <c>WithClustering</c>.</param>
    /// <param name="role">
    /// The Akka.Cluster role that exactly the nodes of regions have. Their regions then need <see cref="RaftRegionOptions.Role"/> too.
    /// Null if all members run a region.
    /// </param>
    /// <remarks>If the role or another setting does not fit, starting the host throws <see cref="RaftStartException"/>.</remarks>
    public static AkkaConfigurationBuilder WithRaftDowning(this AkkaConfigurationBuilder akka, string? role = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        FailedStart.ExitIfUnhandled();
        role = role is "" ? null : role;

        // A front end needs the serializers too.
        RegionsOf(akka);
        HostedServers.Of(akka).Trust([$"/user/{DowningMonitor.Name}"], akka);
        return akka.WithRaftDefaults(DowningSettings.Of(role)).WithActors((system, _) => StartDowningMonitor(system, role));
    }

    /// <summary>
    /// Adds the <see cref="RaftRegion"/> of the host's only region, and a keyed one for each name. Ask for those with
    /// <c>[FromKeyedServices("accounts")]</c>. Call this outside the <c>AddAkka</c> delegate, which runs too late to add services.
    /// </summary>
    public static IServiceCollection AddRaftRegion(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        ActorSystemStart.AddTo(services);
        services.TryAddSingleton(provider => RaftRegion.Get(ActorSystemStart.SystemOf(provider)));
        services.TryAddKeyedSingleton(
            KeyedService.AnyKey, (provider, key) => RaftRegion.Get(ActorSystemStart.SystemOf(provider), $"{key}"));
        return services;
    }

    private static AkkaConfigurationBuilder Add(AkkaConfigurationBuilder akka, HostedRegion region)
    {
        var name = region.Name;
        FailedStart.ExitIfUnhandled();
        region.Options.Groups = (region.Extractor as HashCodeMessageExtractor)?.MaxNumberOfShards ?? region.Options.Groups;
        if (!RegionsOf(akka).ByName.TryAdd(name, region))
        {
            throw new ArgumentException($"The host already has a region or a proxy named '{name}'. Give each region its own name.");
        }

        HostedServers.Of(akka).AddRegion(name, region.Health, akka);
        var path = $"/user/{RegionRequest.ActorNameOf(name)}";
        HostedServers.Of(akka).Trust([path, $"{path}/{RegionActor.NodeName}"], akka);
        AddSettings(akka, region.Config);
        return akka.WithActors(new ActorStarterWithResolver(region.StartAsync));
    }

    private static void StartDowningMonitor(ActorSystem system, string? role)
    {
        try
        {
            DowningSettings.Check(system, role);
        }
        catch (RaftConfigurationException cause)
        {
            throw new HostFailures(system).CannotStart(cause.Message, cause);
        }

        system.ActorOf(Props.Create(() => new DowningMonitor(role)), DowningMonitor.Name);
    }

    private static HostedRegions RegionsOf(AkkaConfigurationBuilder akka)
    {
        if (akka.Setups.OfType<HostedRegions>().FirstOrDefault() is { } existing)
        {
            return existing;
        }

        // Without Sharding's configuration, a node drops a ShardingEnvelope from another.
        var regions = new HostedRegions();
        akka.AddSetup(regions);
        akka.AddHocon(Reference.Value, HoconAddMode.Append).AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append);
        akka.WithRaftDefaults(RaftHostingExtensions.Reference.Value);
        return regions;
    }

    private static void AddSettings(AkkaConfigurationBuilder akka, RegionConfig config)
    {
        akka.AddHocon(config.ToHocon(), HoconAddMode.Append);
        if (config.Storage is not { } journal)
        {
            // A proxy needs no journal. For a node, the start reports that it is missing.
            return;
        }

        akka.AddHocon(journal.Settings, HoconAddMode.Prepend).AddHocon(journal.Defaults, HoconAddMode.Append);
        if (journal.SetupFor(akka.Setups) is { } setup)
        {
            akka.AddSetup(setup);
        }
    }
}
