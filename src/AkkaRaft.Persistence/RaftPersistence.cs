using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Plugins;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence;

/// <summary>The connection of an actor system to the store of its events and snapshots. All its plugins share it.</summary>
public sealed class RaftPersistence : IExtension
{
    /// <summary>The name of the store's state machine, for <c>akkaraft --name</c>, health checks and keyed clients.</summary>
    public const string Name = "persistence";

    /// <summary>The id of the journal plugin.</summary>
    public const string JournalId = "akka.persistence.journal.raft";

    /// <summary>The id of the snapshot store plugin.</summary>
    public const string SnapshotStoreId = "akka.persistence.snapshot-store.raft";

    internal const string ContactPointsKey = "akka.persistence.raft.contact-points";

    internal static readonly Config Reference = ConfigurationFactory.FromResource<RaftPersistence>("AkkaRaft.Persistence.reference.conf");

    /// <summary>Each node must be able to take the batches, pages and parts of all others, whatever the size of their frames.</summary>
    private const int MinCommandBytes = StoreLimits.PageBytes + StoreClient.HeaderBytes;

    private readonly PluginSections _sections;
    private readonly StoreClient _store;
    private readonly StoreClient _queries;
    private readonly ConcurrentDictionary<string, NamespaceClient> _namespaces = new();

    private RaftPersistence(ActorSystem system)
    {
        var config = system.Settings.Config;
        if (!config.HasPath(ContactPointsKey))
        {
            const string needed = "this system needs RaftPersistence.DefaultConfig as a fallback."
                + " In a host, call WithRaftPersistence or WithRaftPersistenceClient";
            throw new RaftConfigurationException(ContactPointsKey, "missing", needed);
        }

        // Without a session, a failover would stop each actor that has an open write.
        var settings = RaftClientSettings.From(config, Name) with { Session = true };
        _sections = new PluginSections(system, settings.Timeout);
        CheckCommandSize(settings);
        RequireOtherServers(system);
        Client = CreateClient(system, settings);
        _store = new StoreClient(Client, settings);
        _queries = new StoreClient(CreateClient(system, settings), settings) { RetriesOnOverload = false };
    }

    /// <summary>
    /// The defaults of the three plugins, the store's serializer, frames of 2 MiB, and <see cref="Raft.DefaultConfig"/>. Without
    /// Akka.Hosting, add them as a fallback before you create the actor system. They do not select Akka's default plugins.
    /// </summary>
    public static Config DefaultConfig { get; } = Reference.WithFallback(Raft.DefaultConfig);

    /// <summary>
    /// The plugins' client, for example to wait for a leader or to take a backup. It ends with the actor system, so do not dispose of it.
    /// </summary>
    public RaftClient Client { get; }

    /// <summary>Returns a system's connection. The first call checks the settings, and does not wait for the cluster.</summary>
    /// <exception cref="RaftConfigurationException">A setting is invalid; the message names its key.</exception>
    public static RaftPersistence Get(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<RaftPersistence, Provider>();
    }

    /// <summary>Creates an empty store, for <c>Raft.Start</c>, <c>Raft.RestoreAsync</c> or <c>RaftData.InspectBackup</c>.</summary>
    public static ISnapshotStateMachine CreateStateMachine() => new PersistenceStore();

    /// <summary>
    /// Returns the sections of a journal, a snapshot store and a read journal with a namespace of their own. For the name <c>audit</c>,
    /// their ids are <c>akka.persistence.journal.audit-raft</c>, <c>akka.persistence.snapshot-store.audit-raft</c> and
    /// <c>akka.persistence.query.journal.audit-raft</c>. In a host, call <c>WithRaftPersistenceNamespace</c> instead.
    /// </summary>
    /// <param name="name">The permanent name: up to 32 lower-case letters, digits and hyphens.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static string NamespaceHocon(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (PluginSections.WhyInvalidName(name) is { } why)
        {
            throw new ArgumentException($"'{name}' cannot name a namespace: {why}.", nameof(name));
        }

        var journal = $"akka.persistence.journal.{name}-raft";
        var snapshots = $"akka.persistence.snapshot-store.{name}-raft";
        var queries = $"akka.persistence.query.journal.{name}-raft";
        return $"""
            {CopyOf(Reference.GetValue(JournalId), journal)}
            {CopyOf(Reference.GetValue(SnapshotStoreId), snapshots)}
            {CopyOf(Reference.GetValue(RaftReadJournal.Identifier), queries)}
            {journal}.namespace = "{name}"
            {snapshots}.namespace = "{name}"
            {queries}.write-plugin = "{journal}"

            """;

        // Akka's own rendering leaves out the quotes of an empty string, which then swallows the next key.
        // See tests/Upstream/akka-config-rendering-moves-keys.sh.
        static string CopyOf(HoconValue value, string path) => value.IsObject()
            ? string.Join('\n', value.GetObject().Items.Select(item => CopyOf(item.Value, $"{path}.{item.Key}")))
            : $"{path} = \"{value.GetString()}\"";
    }

    internal static IList<string> ContactPointsIn(Config config)
    {
        var contactPoints = config.GetValue(ContactPointsKey);
        return contactPoints.GetString() is { Length: > 0 } single
            ? throw new RaftConfigurationException(ContactPointsKey, $"'{single}'", $"a list is expected, such as [\"{single}\"]")
            : contactPoints.GetStringList();
    }

    internal bool HasSection(string pluginId) => _sections.NamespaceOf(pluginId) is not null;

    /// <summary>Returns the client for the section of a journal or a snapshot store.</summary>
    /// <exception cref="RaftConfigurationException">There is no such section.</exception>
    internal NamespaceClient For(string pluginId)
    {
        var name = _sections.NamespaceOf(pluginId) ?? throw new RaftConfigurationException(
            pluginId, "unknown", "a section of these plugins is expected. Add it before the actor system is created");
        return _namespaces.GetOrAdd(name, space => new NamespaceClient(_store.In(space), _queries.In(space)));
    }

    private static RaftClient CreateClient(ActorSystem system, RaftClientSettings settings)
    {
        var addresses = ContactPointsIn(system.Settings.Config);
        try
        {
            return RaftClient.Create(system, settings, addresses);
        }
        catch (ArgumentException cause)
        {
            var why = $"the client cannot use that. In a host, check the ContactPoints of WithRaftPersistenceClient. {cause.Message}";
            throw new RaftConfigurationException(ContactPointsKey, $"[{string.Join(", ", addresses)}]", why.TrimEnd('.'), cause);
        }
    }

    /// <summary>A joining server learns of the others only when it is added, and cannot name them while it is down.</summary>
    private static void RequireOtherServers(ActorSystem system)
    {
        var config = system.Settings.Config;
        var join = config.GetString($"akka-raft.state-machines.{Name}.join") ?? config.GetString("akka-raft.join");
        if (join is not ("on" or "true" or "yes") || ContactPointsIn(config).Count > 0)
        {
            return;
        }

        var hasServer = config.HasPath($"akka-raft.state-machines.{Name}.journal-plugin-id");
        if (hasServer && RaftSettings.Of(system, Name) is { Discovery: not MemberDiscovery.Cluster, Members: [var own] })
        {
            const string why = "this node's persistent actors need the other servers while its own is joining or down."
                + $" List the other members too, or set {ContactPointsKey}";
            throw new RaftConfigurationException("akka-raft.members", $"only {own.Id}", why);
        }
    }

    private static void CheckCommandSize(RaftClientSettings client)
    {
        if (client.MaxCommandBytes < MinCommandBytes)
        {
            var needed = $"the plugins need at least {MinCommandBytes}. Leave it at auto, and set"
                + " akka.remote.dot-netty.tcp.maximum-frame-size = 2MiB on all nodes";
            throw new RaftConfigurationException("akka-raft.max-command-size", $"{client.MaxCommandBytes} bytes", needed);
        }
    }

    private sealed class Provider : ExtensionIdProvider<RaftPersistence>
    {
        public override RaftPersistence CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
