using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence;

/// <summary>The connection of an actor system to the store of its events and snapshots. The three plugins share it.</summary>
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
        CheckLimits(config.WithFallback(Akka.Persistence.Persistence.DefaultConfig()), settings);
        Client = CreateClient(system, settings);
        Store = new StoreClient(Client, settings);
        Queries = new StoreClient(CreateClient(system, settings), settings) { RetriesOnOverload = false };
        Writes = new WriteBatcher(Store);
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

    internal StoreClient Store { get; }

    /// <summary>The read journal's own client. Under overload, the recoveries of actors then do not wait for its queries.</summary>
    internal StoreClient Queries { get; }

    internal WriteBatcher Writes { get; }

    /// <summary>Returns a system's connection. The first call checks the settings, and does not wait for the cluster.</summary>
    /// <exception cref="RaftConfigurationException">A setting is invalid; the message names its key.</exception>
    public static RaftPersistence Get(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<RaftPersistence, Provider>();
    }

    /// <summary>Creates an empty store, for <c>Raft.Start</c>, <c>Raft.RestoreAsync</c> or <c>RaftData.InspectBackup</c>.</summary>
    public static ISnapshotStateMachine CreateStateMachine() => new PersistenceStore();

    internal static IList<string> ContactPointsIn(Config config)
    {
        var contactPoints = config.GetValue(ContactPointsKey);
        return contactPoints.GetString() is { Length: > 0 } single
            ? throw new RaftConfigurationException(ContactPointsKey, $"'{single}'", $"a list is expected, such as [\"{single}\"]")
            : contactPoints.GetStringList();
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

    /// <summary>Each timeout must end before the one around it. Otherwise an actor stops during a failover, or without a reason.</summary>
    private static void CheckLimits(Config config, RaftClientSettings client)
    {
        const string clientKey = $"akka-raft.state-machines.{Name}.client.timeout";
        const string journalKey = $"{JournalId}.circuit-breaker.call-timeout";
        const string ownRecoveryKey = $"{JournalId}.recovery-event-timeout";
        const string sharedRecoveryKey = "akka.persistence.journal-plugin-fallback.recovery-event-timeout";
        var recoveryKey = config.HasPath(ownRecoveryKey) ? ownRecoveryKey : sharedRecoveryKey;
        RequireLonger(journalKey, clientKey, client.Timeout);
        RequireLonger($"{SnapshotStoreId}.circuit-breaker.call-timeout", clientKey, client.Timeout);
        RequireLonger(recoveryKey, journalKey, TimeOf(config, journalKey));
        TimeOf(config, $"{RaftReadJournal.Identifier}.{RaftReadJournal.RefreshKey}");
        if (client.MaxCommandBytes < MinCommandBytes)
        {
            var needed = $"the plugins need at least {MinCommandBytes}. Leave it at auto, and set"
                + " akka.remote.dot-netty.tcp.maximum-frame-size = 2MiB on all nodes";
            throw new RaftConfigurationException("akka-raft.max-command-size", $"{client.MaxCommandBytes} bytes", needed);
        }

        void RequireLonger(string key, string innerKey, TimeSpan inner)
        {
            if (TimeOf(config, key) <= inner)
            {
                throw new RaftConfigurationException(
                    key, config.GetString(key), $"it must be longer than {innerKey}, which is {inner.TotalSeconds}s");
            }
        }
    }

    private static TimeSpan TimeOf(Config config, string key)
    {
        const string expected = "a positive duration such as 25s is expected";
        try
        {
            var time = config.GetTimeSpan(key, allowInfinite: false);
            return time > TimeSpan.Zero ? time : throw new RaftConfigurationException(key, $"'{config.GetString(key)}'", expected);
        }
        catch (Exception cause) when (cause is FormatException or OverflowException or ArgumentException)
        {
            throw new RaftConfigurationException(key, $"'{config.GetString(key)}'", expected, cause);
        }
    }

    private sealed class Provider : ExtensionIdProvider<RaftPersistence>
    {
        public override RaftPersistence CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
