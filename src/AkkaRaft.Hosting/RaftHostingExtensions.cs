using System.Reflection;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Hosting.Logging;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Hosting;

/// <summary>Adds Raft servers and clients to Akka.Hosting.</summary>
public static class RaftHostingExtensions
{
    /// <summary>The lowest id of a user's serializer. Akka.NET reserves the lower ids for its own serializers.</summary>
    private const int FirstUserSerializerId = 100;

    internal static readonly Lazy<Config> Reference = new(() =>
        ConfigurationFactory.FromResource("AkkaRaft.Hosting.reference.conf", typeof(RaftHostingExtensions).Assembly)
            .WithFallback(ConfiguredServers.Defaults));

    /// <summary>
    /// Runs a Raft server in the host. The server starts before actors that are added later, and transfers leadership before it stops. Get
    /// its actor with <c>IRequiredActor&lt;TStateMachine&gt;</c>.
    /// </summary>
    /// <typeparam name="TStateMachine">
    /// Created from the host's services each time the server starts. Those services must not influence the state, which has to be the same
    /// on all servers.
    /// </typeparam>
    /// <remarks>
    /// The first call adds the host's default state machine, at <c>/user/raft</c>. Each further call adds one that is named after its
    /// class, such as <c>payments</c> for <c>Payments</c>. If a setting is invalid or the journal is unusable, starting the host throws
    /// <see cref="RaftStartException"/>. HOCON with <c>akka-raft.data-directory</c> or <c>akka-raft.tls</c> must be added before this call.
    /// </remarks>
    public static AkkaConfigurationBuilder WithRaft<TStateMachine>(this AkkaConfigurationBuilder akka, Action<RaftServerOptions> configure)
        where TStateMachine : IStateMachine =>
        akka.WithRaft(Create<TStateMachine>, configure);

    /// <summary>Runs a Raft server in the host. The factory must return a new, empty state machine each time.</summary>
    /// <inheritdoc cref="WithRaft{TStateMachine}(AkkaConfigurationBuilder, Action{RaftServerOptions})" />
    public static AkkaConfigurationBuilder WithRaft<TStateMachine>(
        this AkkaConfigurationBuilder akka, Func<IServiceProvider, TStateMachine> stateMachine, Action<RaftServerOptions> configure)
        where TStateMachine : IStateMachine
    {
        ArgumentNullException.ThrowIfNull(akka);
        var name = HostedServers.Of(akka).HasDefault ? HostedServers.NameOf(typeof(TStateMachine)) : null;
        return AddServer(akka, name, stateMachine, configure);
    }

    /// <summary>
    /// Runs a named state machine in the host, at <c>/user/raft-NAME</c>. It is a Raft cluster of its own, and needs its own data
    /// directory. It inherits the other options from the default state machine.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="name">Up to 32 lower-case letters, digits and hyphens. The data belongs to this name, so it must never change.</param>
    /// <param name="configure">Sets the options.</param>
    public static AkkaConfigurationBuilder WithRaft<TStateMachine>(
        this AkkaConfigurationBuilder akka, string name, Action<RaftServerOptions> configure)
        where TStateMachine : IStateMachine =>
        akka.WithRaft(name, Create<TStateMachine>, configure);

    /// <summary>Runs a named state machine in the host. The factory must return a new, empty state machine each time.</summary>
    public static AkkaConfigurationBuilder WithRaft<TStateMachine>(
        this AkkaConfigurationBuilder akka, string name, Func<IServiceProvider, TStateMachine> stateMachine,
        Action<RaftServerOptions> configure)
        where TStateMachine : IStateMachine
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(name);
        return AddServer(akka, name, stateMachine, configure);
    }

    /// <summary>
    /// Configures the clients of <see cref="RaftServiceExtensions.AddRaftClient"/>. Optional if the system runs a server.
    /// </summary>
    public static AkkaConfigurationBuilder WithRaftClient(this AkkaConfigurationBuilder akka, Action<RaftClientOptions> configure) =>
        AddClient(akka, name: null, configure);

    /// <summary>
    /// Configures the client of a named state machine. It inherits the options that it does not set from the default client.
    /// </summary>
    public static AkkaConfigurationBuilder WithRaftClient(
        this AkkaConfigurationBuilder akka, string name, Action<RaftClientOptions> configure)
    {
        NamedSettings.CheckName(name);
        return AddClient(akka, name, configure);
    }

    /// <summary>
    /// Serializes a type, and all types derived from it, with your functions instead of JSON. Call it on servers and clients.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="id">
    /// A unique Akka serializer id, at least 100. The log stores it, so it must never change. AkkaRaft's packages use 120, 121, 151 and
    /// 21066 to 21068. The host refuses to start if two serializers have this id.
    /// </param>
    /// <param name="write">Serializes a value.</param>
    /// <param name="read">Deserializes a value.</param>
    public static AkkaConfigurationBuilder WithRaftSerializer<T>(
        this AkkaConfigurationBuilder akka, int id, Func<T, byte[]> write, Func<byte[], T> read)
        where T : notnull
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(id, FirstUserSerializerId);
        return akka.WithCustomSerializer($"raft-{id}", [typeof(T)], system => new DelegateSerializer<T>(system, id, write, read));
    }

    /// <summary>
    /// Sends the system's log to Microsoft.Extensions.Logging. AkkaRaft logs under the category <c>AkkaRaft</c>, with the fields
    /// <c>Cluster</c>, <c>Server</c>, <c>Term</c> and <c>Index</c>.
    /// </summary>
    /// <remarks>Loggers that were added earlier stay, except that of <c>AddLoggerFactory</c>, which would log each line again.</remarks>
    public static AkkaConfigurationBuilder WithRaftLogging(this AkkaConfigurationBuilder akka)
    {
        ArgumentNullException.ThrowIfNull(akka);

        // ConfigureLoggers would replace the whole list.
        const string key = "akka.loggers";
        var others = akka.Configuration.GetOrElse(Config.Empty).GetStringList(key, [])
            .Where(name => Type.GetType(name) is var type && type != typeof(LoggerFactoryLogger) && type != typeof(RaftLogger));
        new HoconLines().Add(key, others.Append(typeof(RaftLogger).AssemblyQualifiedName!)).PutInto(akka);
        return akka;
    }

    /// <summary>
    /// Adds the checks of <see cref="RaftServiceExtensions.AddRaft"/> to Akka.Hosting's health checks. Requires <c>AddHealthChecks</c>.
    /// </summary>
    public static AkkaConfigurationBuilder WithRaftHealthChecks(this AkkaConfigurationBuilder akka)
    {
        ArgumentNullException.ThrowIfNull(akka);
        HostedServers.Of(akka).AddHealthChecks(akka);
        return akka;
    }

    /// <summary>
    /// Limits what a caller of the Akka.Remote port can do, as <c>akkaraft</c> does. Remote systems can then select only this host's
    /// servers, its regions, Akka.Cluster and <paramref name="trustedPaths"/>. They cannot stop, watch or deploy actors, and cannot choose
    /// a type for the JSON serializer to create. The port also limits its connections (<c>akka-raft.max-connections</c>).
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="trustedPaths">Your own actors that remote systems may select, such as <c>/user/orders</c>.</param>
    /// <remarks>
    /// This applies to the whole actor system. Akka's Sharding and Singleton do not work with it, because they watch remote actors. Your
    /// own remote messages and stored events need serializers, unless you set <c>akka.actor.serializers.json</c> yourself. Akka checks
    /// only selections: a caller who builds a reference from an actor's path can still send that actor ordinary messages.
    /// </remarks>
    /// <exception cref="ArgumentException">A path does not begin with a slash.</exception>
    public static AkkaConfigurationBuilder WithRaftGuards(this AkkaConfigurationBuilder akka, params IEnumerable<string> trustedPaths)
    {
        ArgumentNullException.ThrowIfNull(akka);
        HostedServers.Of(akka).AddGuards(trustedPaths, akka);
        return akka;
    }

    private static TStateMachine Create<TStateMachine>(IServiceProvider services) =>
        ActivatorUtilities.CreateInstance<TStateMachine>(services);

    private static AkkaConfigurationBuilder AddServer<TStateMachine>(
        AkkaConfigurationBuilder akka, string? name, Func<IServiceProvider, TStateMachine> stateMachine,
        Action<RaftServerOptions> configure)
        where TStateMachine : IStateMachine
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(configure);
        FailedStart.ExitIfUnhandled();
        var options = new RaftServerOptions { Name = name };
        configure(options);
        HostSettings.Read(akka, options.ReadJournal);
        var server = new HostedServer(options, typeof(TStateMachine), services => stateMachine(services));
        if (!HostedServers.Of(akka).TryAdd(server, akka))
        {
            return akka;
        }

        if (typeof(TStateMachine).GetCustomAttribute<DefaultConfigAttribute>() is { } needed)
        {
            akka.WithRaftDefaults(needed.Config);
            new HoconLines().Add(NamedSettings.NameKeyOf(typeof(TStateMachine)), name).PutInto(akka);
        }

        options.PutInto(akka);
        akka.WithRaftDefaults(Reference.Value);
        return akka.WithActors(new ActorStarterWithResolver(server.StartAsync));
    }

    private static AkkaConfigurationBuilder AddClient(AkkaConfigurationBuilder akka, string? name, Action<RaftClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new RaftClientOptions();
        configure(options);
        options.ToHocon().PutInto(akka, name);
        HostedServers.Of(akka).AddClient(name, options, akka);
        return akka.WithRaftDefaults(Reference.Value);
    }
}
