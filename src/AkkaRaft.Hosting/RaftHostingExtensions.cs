using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>Raft servers, clients and leases for <c>AddAkka</c> of Akka.Hosting.</summary>
public static class RaftHostingExtensions
{
    private static readonly Lazy<Config> Reference = new(() =>
        ConfigurationFactory.FromResource("AkkaRaft.Hosting.reference.conf", typeof(RaftHostingExtensions).Assembly)
            .WithFallback(Raft.DefaultConfig));

    /// <summary>
    /// Starts a Raft server with the host, and stops it with the host: it transfers leadership first. Its actor is in the registry by the
    /// key <see cref="Raft"/>, so that <c>IRequiredActor&lt;Raft&gt;</c> gives it, and actors that are added after it find it started.
    /// </summary>
    /// <typeparam name="TStateMachine">
    /// The state machine. One is made for each run of the server, with its constructor's arguments from the host's services; what they
    /// answer must not change the state, which is to be the same on all servers.
    /// </typeparam>
    /// <param name="akka">The system's builder.</param>
    /// <param name="configure">Sets the server's options. A system has one server.</param>
    public static AkkaConfigurationBuilder WithRaft<TStateMachine>(this AkkaConfigurationBuilder akka, Action<RaftServerOptions> configure)
        where TStateMachine : IStateMachine =>
        akka.WithRaft(services => ActivatorUtilities.CreateInstance<TStateMachine>(services), configure);

    /// <summary>Starts a Raft server with the host, as the other overload does.</summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="stateMachine">Makes an empty state machine, a new one each time, with the host's services.</param>
    /// <param name="configure">Sets the server's options. A system has one server.</param>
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
    /// Prepares a system for clients of a Raft cluster, for <see cref="RaftServiceExtensions.AddRaftClient"/>. A system that has a server
    /// needs this only where options differ.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="configure">Sets the client's options.</param>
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

    /// <summary>Serializes a type, and all types derived from it, with your functions instead of JSON. Call it on servers and clients.</summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="id">A unique Akka serializer id, at least 100. The log stores it, so it must never change.</param>
    /// <param name="write">Serializes a value.</param>
    /// <param name="read">Deserializes a value.</param>
    public static AkkaConfigurationBuilder WithRaftSerializer<T>(
        this AkkaConfigurationBuilder akka, int id, Func<T, byte[]> write, Func<byte[], T> read)
        where T : notnull
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(id, 100);
        return akka.WithCustomSerializer($"raft-{id}", [typeof(T)], system => new DelegateSerializer<T>(system, id, write, read));
    }

    /// <summary>
    /// Adds the section <c>akka.coordination.lease.raft</c>, whose leases a Raft cluster with the key-value store keeps. The options are
    /// what Akka.Cluster.Hosting takes as a <c>LeaseImplementation</c>.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="options">The options of leases; null to use only HOCON.</param>
    public static AkkaConfigurationBuilder WithRaftLease(this AkkaConfigurationBuilder akka, RaftLeaseOptions? options = null)
    {
        (options ?? new RaftLeaseOptions()).Apply(akka);
        return akka;
    }

    /// <summary>
    /// Sends the system's log to Microsoft.Extensions.Logging, as <c>AddLoggerFactory</c> of Akka.Hosting does, and AkkaRaft's lines in
    /// it to the category <c>AkkaRaft</c>, with the fields <c>Cluster</c>, <c>Server</c>, <c>Term</c> and <c>Index</c>.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    public static AkkaConfigurationBuilder WithRaftLogging(this AkkaConfigurationBuilder akka) =>
        akka.ConfigureLoggers(loggers => loggers.AddLogger<RaftLogger>());

    /// <summary>
    /// Adds the health checks <c>raft-live</c> and <c>raft-ready</c> in Akka.Hosting's form. The application serves them with the others
    /// of its actor system, if it calls <c>AddHealthChecks</c>.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    public static AkkaConfigurationBuilder WithRaftHealthChecks(this AkkaConfigurationBuilder akka)
    {
        ArgumentNullException.ThrowIfNull(akka);
        foreach (var (name, tag, look) in RaftHealth.All)
        {
            akka.WithHealthCheck(new AkkaHealthCheckRegistration(name, new RaftHealth(look), HealthStatus.Unhealthy, ["raft", tag]));
        }

        return akka;
    }
}
