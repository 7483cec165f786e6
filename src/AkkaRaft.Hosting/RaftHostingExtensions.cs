using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>Adds Raft servers and clients to Akka.Hosting.</summary>
public static class RaftHostingExtensions
{
    /// <summary>Akka.NET reserves the lower ids for its own serializers.</summary>
    private const int FirstUserSerializerId = 100;

    private static readonly Lazy<Config> Reference = new(() =>
        ConfigurationFactory.FromResource("AkkaRaft.Hosting.reference.conf", typeof(RaftHostingExtensions).Assembly)
            .WithFallback(Raft.DefaultConfig));

    /// <summary>
    /// Runs a Raft server in the host, at most one per actor system. The server starts before actors that are added later, and transfers
    /// leadership before it stops. Get its actor with <c>IRequiredActor&lt;Raft&gt;</c>.
    /// </summary>
    /// <typeparam name="TStateMachine">
    /// Created from the host's services each time the server starts. Those services must not influence the state, which has to be the same
    /// on all servers.
    /// </typeparam>
    /// <remarks>If a setting is invalid or the journal is unusable, starting the host throws <see cref="RaftStartException"/>.</remarks>
    public static AkkaConfigurationBuilder WithRaft<TStateMachine>(this AkkaConfigurationBuilder akka, Action<RaftServerOptions> configure)
        where TStateMachine : IStateMachine =>
        akka.WithRaft(services => ActivatorUtilities.CreateInstance<TStateMachine>(services), configure);

    /// <summary>Runs a Raft server in the host. The factory must return a new, empty state machine each time.</summary>
    /// <remarks>If a setting is invalid or the journal is unusable, starting the host throws <see cref="RaftStartException"/>.</remarks>
    public static AkkaConfigurationBuilder WithRaft(
        this AkkaConfigurationBuilder akka, Func<IServiceProvider, IStateMachine> stateMachine, Action<RaftServerOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new RaftServerOptions();
        configure(options);
        options.PutInto(akka);
        var server = new HostedServer(options, stateMachine);
        akka.AddHocon(Reference.Value, HoconAddMode.Append).AddSetup(server);
        return akka.WithActors(new ActorStarterWithResolver(server.StartAsync));
    }

    /// <summary>
    /// Configures the client for <see cref="RaftServiceExtensions.AddRaftClient"/>. Optional if the system runs a server.
    /// </summary>
    public static AkkaConfigurationBuilder WithRaftClient(this AkkaConfigurationBuilder akka, Action<RaftClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new RaftClientOptions();
        configure(options);
        options.ToHocon().PutInto(akka);
        return akka.AddHocon(Reference.Value, HoconAddMode.Append).AddSetup(new HostedClient(options))
            .WithActors((system, _) => new HostFailures(system).WatchBackgroundServices());
    }

    /// <summary>
    /// Serializes a type, and all types derived from it, with your functions instead of JSON. Call it on servers and clients.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="id">A unique Akka serializer id, at least 100. The log stores it, so it must never change.</param>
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
    public static AkkaConfigurationBuilder WithRaftLogging(this AkkaConfigurationBuilder akka) =>
        akka.ConfigureLoggers(loggers => loggers.AddLogger<RaftLogger>());

    /// <summary>Adds <c>raft-live</c> and <c>raft-ready</c> to Akka.Hosting's health checks. Requires <c>AddHealthChecks</c>.</summary>
    public static AkkaConfigurationBuilder WithRaftHealthChecks(this AkkaConfigurationBuilder akka)
    {
        ArgumentNullException.ThrowIfNull(akka);
        return akka.WithHealthCheck(Check("live")).WithHealthCheck(Check("ready"));

        static AkkaHealthCheckRegistration Check(string tag) =>
            new($"raft-{tag}", new RaftHealth(tag), HealthStatus.Unhealthy, ["raft", tag]);
    }
}
