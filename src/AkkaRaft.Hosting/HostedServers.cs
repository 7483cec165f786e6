using System.Text.Json;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>The servers and clients of a host. It carries them from the builder to the services, which see only the actor system.</summary>
internal sealed class HostedServers : Setup
{
    /// <summary>The actors that the members of an Akka.Cluster select, for gossip and for heartbeats.</summary>
    private static readonly string[] ClusterPaths = ["/system/cluster/core/daemon", "/system/cluster/heartbeatReceiver"];

    private readonly List<HostedServer> _servers = [];
    private readonly Dictionary<string, RaftClientOptions> _clients = [];
    private readonly List<HostedHandler> _handlers = [];
    private readonly List<string> _regions = [];
    private readonly List<RaftHealth> _healthChecks = [];
    private readonly List<string> _trustedPaths = [];
    private bool _hasHealthChecks;
    private bool _hasGuards;
    private string? _refusal;

    public IReadOnlyList<HostedServer> All => _servers;

    /// <summary>The names of the regions that AkkaRaft.Sharding has added.</summary>
    public IReadOnlyList<string> Regions => _regions;

    public bool HasDefault => _servers.Exists(server => server.Options.Name is null);

    public StateMachineList Listed =>
        new([.. _servers.Select(server => new ListedStateMachine(server.Name, server.ActorPath))]) { Regions = [.. _regions] };

    public IReadOnlyList<RaftHealth> HealthChecks => _healthChecks;

    /// <summary>The names of the configured clients; null for the default one.</summary>
    public IEnumerable<string?> ClientNames => _clients.Keys.Select(name => name.Length == 0 ? null : name);

    /// <summary>Whether the application has asked its services for the default client.</summary>
    public bool UsesDefaultClient { get; set; }

    /// <summary>
    /// Whether the default client's options may exist only to be inherited. Named clients and regions inherit them, so there may be no
    /// default state machine.
    /// </summary>
    public bool MayOnlyShareClientOptions =>
        !UsesDefaultClient && (ClientNames.Any(MayNeedDefaultClient) || _regions.Count > 0 || (_servers.Count > 0 && !HasDefault));

    public static HostedServers Of(AkkaConfigurationBuilder akka)
    {
        HostedTls.AddFromHocon(akka);
        HostSettings.AddEventLoop(akka);
        if (akka.Setups.OfType<HostedServers>().FirstOrDefault() is { } existing)
        {
            return existing;
        }

        var servers = new HostedServers();
        akka.WithRaftStartCheck(system => EventLoopRemoting.Check(system.Settings.Config));
        akka.AddSetup(servers).WithActors(new ActorStarterWithResolver(servers.Start));
        return servers;
    }

    public static HostedServers Of(ActorSystem system) => system.Settings.Setup.Get<HostedServers>().GetOrElse(new HostedServers());

    /// <summary>The name of a state machine that was given none: <c>key-value-store</c> for <c>KeyValueStore</c>.</summary>
    public static string NameOf(Type stateMachine) => JsonNamingPolicy.KebabCaseLower.ConvertName(stateMachine.Name.Split('`')[0]);

    public HostedServer? Find(string name) => _servers.Find(server => server.Name == name);

    /// <summary>
    /// Adds a server, or returns false if that is not possible. The host's start reports why, as it does for any other wrong setting.
    /// </summary>
    public bool TryAdd(HostedServer server, AkkaConfigurationBuilder akka)
    {
        var invalidName = server.Options.Name is { } name ? NamedSettings.WhyInvalid(name) : null;
        _refusal ??= invalidName ?? _servers.Select(other => ConflictOf(server, other)).FirstOrDefault(conflict => conflict is not null);
        if (_refusal is not null)
        {
            return false;
        }

        _servers.Add(server);
        Trust(RemoteGuards.PathsOf(server.Options.Name), akka);
        Add(RaftHealth.Of(server.Name, server.ActorName, server.Health), akka);
        return true;
    }

    /// <summary>Adds a region and its health checks. AkkaRaft.Sharding calls this for each of its regions.</summary>
    public void AddRegion(string name, HealthProbes health, AkkaConfigurationBuilder akka)
    {
        _regions.Add(name);
        Add(RaftHealth.Of(name, RegionRequest.ActorNameOf(name), health), akka);
    }

    /// <summary>Adds the guards of Akka.Remote for all servers and regions, including those that are added later.</summary>
    public void AddGuards(IEnumerable<string> ownPaths, AkkaConfigurationBuilder akka)
    {
        _hasGuards = true;
        akka.WithRaftDefaults(RemoteGuards.NoJson);
        Trust([.. RemoteGuards.PathsOf(name: null), .. StateMachineList.AnyHostPaths, .. ClusterPaths, .. ownPaths], akka);
    }

    /// <summary>Lets remote systems select these paths if the host has guards.</summary>
    public void Trust(IEnumerable<string> paths, AkkaConfigurationBuilder akka)
    {
        _trustedPaths.AddRange(paths);
        if (_hasGuards)
        {
            var lists = RemoteGuards.ListsOver(akka.Configuration.GetOrElse(Config.Empty), _trustedPaths);
            akka.AddHocon(lists.WithFallback(RemoteGuards.Switches), HoconAddMode.Prepend);
        }
    }

    public void ThrowIfRefused(ActorSystem system)
    {
        if (_refusal is not null)
        {
            throw new HostFailures(system).CannotStart(_refusal, new InvalidOperationException(_refusal));
        }
    }

    /// <summary>Adds the checks of all servers, regions and clients, including those that are added later.</summary>
    public void AddHealthChecks(AkkaConfigurationBuilder akka)
    {
        _hasHealthChecks = true;
        Register(_healthChecks, akka);
        foreach (var name in ClientNames)
        {
            Register(new ClientHealth(name), akka);
        }
    }

    public void AddHandler(HostedHandler handler) => _handlers.Add(handler);

    public IEnumerable<HostedHandler> HandlersOf(HostedServer server) => _handlers.Where(handler => handler.BelongsTo(server));

    public IEnumerable<HostedHandler> HandlersOf(string region) => _handlers.Where(handler => handler.StateMachine == region);

    public void AddClient(string? name, RaftClientOptions options, AkkaConfigurationBuilder akka)
    {
        _clients[name ?? ""] = options;
        if (_hasHealthChecks)
        {
            Register(new ClientHealth(name), akka);
        }
    }

    /// <summary>Whether a client uses the members of a server in this host. The checks of that server then cover it.</summary>
    public bool IsClientOfOwnServer(string? name) =>
        (name is null ? HasDefault : Find(name) is not null) && !HasContactPoints(name);

    public RaftClientOptions? ClientOptionsOf(string? name) => _clients.GetValueOrDefault(name ?? "");

    private static void Register(IEnumerable<RaftHealth> checks, AkkaConfigurationBuilder akka)
    {
        foreach (var check in checks)
        {
            akka.WithHealthCheck(new AkkaHealthCheckRegistration(check.Name, check, HealthStatus.Unhealthy, check.Tags));
        }
    }

    /// <summary>
    /// Whether a named client may rely on the default client's options. If both have contact points, the default client's are not there to
    /// be inherited.
    /// </summary>
    private bool MayNeedDefaultClient(string? name) => name is not null && !(HasContactPoints(name) && HasContactPoints(null));

    private bool HasContactPoints(string? name) => ClientOptionsOf(name) is { ContactPoints.Count: > 0 };

    private static void Register(ClientHealth check, AkkaConfigurationBuilder akka) =>
        akka.WithHealthCheck(new AkkaHealthCheckRegistration(check.Name, check, HealthStatus.Unhealthy, check.Tags));

    private static string? ConflictOf(HostedServer server, HostedServer other)
    {
        if (server.Name == other.Name)
        {
            return $"WithRaft was called twice for '{server.Name}'. Give the second state machine its own name: WithRaft(name, ...).";
        }

        var both = $"The state machines '{other.Name}' and '{server.Name}'";
        if (server.Options.DataDirectory is { } directory && directory == other.Options.DataDirectory)
        {
            return $"{both} have the same data directory, {directory}. Give each its own.";
        }

        if (server.Options.Journal is { } journal && other.Options.Journal is { } otherJournal && journal.SharesStorageWith(otherJournal))
        {
            return $"{both} have the same journal. Give each its own database.";
        }

        return null;
    }

    private void Add(RaftHealth[] checks, AkkaConfigurationBuilder akka)
    {
        _healthChecks.AddRange(checks);
        if (_hasHealthChecks)
        {
            Register(checks, akka);
        }
    }

    private bool IsOrphan(HostedHandler handler) => !_servers.Exists(handler.BelongsTo) && !_regions.Contains(handler.StateMachine ?? "");

    /// <summary>
    /// Returns why remote systems could not select this host's actors, or null. The application may have hidden the list of the guards, or
    /// have set <c>untrusted-mode</c> with a list of its own.
    /// </summary>
    private string? WhyUnreachable(ActorSystem system)
    {
        var config = system.Settings.Config;
        var missing = _trustedPaths.Except(config.GetStringList(RemoteGuards.PathsKey, [])).ToList();
        var mustTrustAll = _hasGuards || _regions.Count > 0;
        return mustTrustAll && config.GetBoolean(RemoteGuards.UntrustedKey) && missing.Count > 0
            ? $"{RemoteGuards.UntrustedKey} is on, but {RemoteGuards.PathsKey} lacks {string.Join(", ", missing)}. Remove both settings,"
                + " and pass your own paths to WithRaftGuards."
            : null;
    }

    private Task Start(ActorSystem system, IActorRegistry registry, IDependencyResolver resolver)
    {
        if (_handlers.Find(IsOrphan) is { } orphan)
        {
            var missing = orphan.StateMachine is { } name ? $"no state machine named '{name}'" : "no default state machine";
            _refusal ??= $"The event handler '{orphan.Name}' cannot run, because this host has {missing}. A handler runs next to a server.";
        }

        _refusal ??= WhyUnreachable(system);
        ThrowIfRefused(system);
        HostedTls.Check(system, isServer: false);
        var listeners = resolver.GetService<IServiceProvider>().GetServices<IHasListeners>().SelectMany(service => service.Listeners);
        Exposure.Of(system).Add(listeners);
        new HostFailures(system).WatchStop();
        if (_servers.Count > 0 && !HasDefault)
        {
            var standIn = system.ActorOf(Props.Create(() => new NoDefaultServer(Listed)), NamedSettings.DefaultActorName);
            ClientPermissions.Of(system).Open(standIn);
        }

        return Task.CompletedTask;
    }
}
