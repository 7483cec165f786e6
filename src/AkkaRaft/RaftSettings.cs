using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Settings;
using AkkaRaft.Tables;

namespace AkkaRaft;

/// <summary>The settings of a server, from <c>akka-raft</c>; each is described in <c>reference.conf</c>.</summary>
public sealed record RaftSettings
{
    private RaftSettings()
    {
    }

    /// <summary>
    /// The default of <c>snapshot-entries</c> with state on disk. The replay after a start is then most of its cost. That many small rows
    /// about fill the engine's buffer, which it would write anyway.
    /// </summary>
    private const long SnapshotEntriesOnDisk = 20_000;

    /// <summary>The cluster's name.</summary>
    public required string ClusterId { get; init; }

    /// <summary>This server's name, also used as its persistence id.</summary>
    public required ServerId ServerId { get; init; }

    /// <summary>The initial members, including this server.</summary>
    public required IReadOnlyList<RaftMember> Members { get; init; }

    /// <summary>Whether a server with an empty journal waits to be added to a cluster instead of forming one.</summary>
    internal bool Join { get; init; }

    /// <summary>Whether the addresses in <see cref="Members"/> take precedence over those in the log.</summary>
    internal bool UseConfiguredAddresses { get; init; }

    /// <summary>Where the addresses of members come from.</summary>
    public required MemberDiscovery Discovery { get; init; }

    /// <summary>The Akka.Cluster role of the nodes that run servers.</summary>
    internal string DiscoveryRole { get; init; } = "";

    /// <summary>Whether to lift Akka.Remote's quarantine of a member's node even if the actor system uses Akka.Cluster.</summary>
    internal bool LiftQuarantine { get; init; }

    /// <summary>Whether the leader activates a new version of the state machine as soon as every member supports it.</summary>
    internal bool AutoActivateVersion { get; init; }

    /// <summary>A directory on the disk whose free space is monitored; empty for none.</summary>
    internal string DiskDirectory { get; init; } = "";

    /// <summary>The free disk space in bytes below which the server refuses entries; 0 disables the check.</summary>
    internal long MinFreeDiskBytes { get; init; }

    /// <summary>
    /// Whether a busy process with a large heap starts a background garbage collection every 15 seconds, so that .NET 10 does not fall back
    /// to a blocking one (<c>keep-background-gc-alive</c>).
    /// </summary>
    internal bool KeepBackgroundGcAlive { get; init; }

    /// <summary>The protocol's settings.</summary>
    internal ProtocolOptions Protocol { get; init; } = new();

    /// <summary>The journal plugin's configuration path; empty for Akka's default one.</summary>
    internal string JournalPluginId { get; init; } = "";

    /// <summary>The folder of this server's snapshots; empty for none.</summary>
    internal string SnapshotDirectory { get; init; } = "";

    /// <summary>Whether commands, queries and results may use Akka's JSON serializer.</summary>
    internal bool AllowJsonPayloads { get; init; }

    /// <summary>The dispatcher of the server's actor.</summary>
    internal string Dispatcher { get; init; } = "";

    /// <summary>The dispatcher of the state machine's actor.</summary>
    internal string StateMachineDispatcher { get; init; } = "";

    /// <summary>The maximum size of an answer in bytes, limited by the frame size.</summary>
    internal int MaxAnswerBytes { get; init; }

    /// <summary>What happens when <c>Apply</c> throws.</summary>
    internal OnException OnException { get; init; }

    /// <summary>How many bytes of events this server keeps for subscribers that lag or reconnect.</summary>
    internal long EventRetentionBytes { get; init; } = 16L << 20;

    /// <summary>The age at which an event is discarded, unless a handler still needs it.</summary>
    internal TimeSpan MaxEventAge { get; init; } = TimeSpan.FromDays(7);

    /// <summary>The size of an event handler's backlog, in bytes, at which the leader rejects commands.</summary>
    internal long MaxEventBacklogBytes { get; init; } = 64L << 20;

    /// <summary>How long an event may wait for a handler before the leader reports <see cref="ProblemKind.EventHandlerLags"/>.</summary>
    internal TimeSpan MaxEventDelay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The event handlers that this server runs while it is the leader. All servers should have the same ones.</summary>
    public IReadOnlyList<RaftEventHandler> EventHandlers { get; init; } = [];

    /// <summary>How many blocking queries, such as watches, may wait on this server.</summary>
    internal int MaxWaitingQueries { get; init; } = 100_000;

    /// <summary>The directory for scheduled backups; empty for none.</summary>
    internal string BackupDirectory { get; init; } = "";

    /// <summary>The time between scheduled backups.</summary>
    internal TimeSpan BackupInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How many scheduled backups of the current history this server keeps.</summary>
    internal int BackupsToKeep { get; init; } = 24;

    /// <summary>Whether the server copies its committed entries to <see cref="BackupDirectory"/>.</summary>
    internal bool ArchivesLog { get; init; }

    /// <summary>How many bytes of entries may wait for the archive, in memory and in the journal.</summary>
    internal long MaxArchiveBacklogBytes { get; init; } = 64L << 20;

    /// <summary>How long a peer may be silent before the server reconnects. Akka.Remote can keep a dead association for minutes.</summary>
    internal TimeSpan ReconnectAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long the leader waits for a new member to answer. This allows for two connection attempts.</summary>
    internal TimeSpan MemberProbeTimeout { get; init; } = TimeSpan.FromSeconds(3);

    internal TimeSpan RestartBackoffMin { get; init; } = TimeSpan.FromMilliseconds(200);

    internal TimeSpan RestartBackoffMax { get; init; } = TimeSpan.FromSeconds(10);

    internal TimeSpan TimeEntryInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    internal TimeSpan QueryWaitMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The timeout for requests that actors send directly to the server.</summary>
    internal TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    internal int MaxPendingRequests { get; init; } = 100_000;

    internal string SnapshotDispatcher { get; init; } = "akka-raft.default-snapshot-dispatcher";

    internal string SnapshotPluginId { get; } = "akka-raft.no-snapshot-store";

    /// <summary>The engine that keeps the rows of tables on disk; null if they are in memory.</summary>
    internal IStorageEngine? StorageEngine { get; init; }

    /// <summary><c>akka-raft.repair</c>.</summary>
    internal bool Repairs { get; init; } = true;

    /// <summary>Whether the application has left <c>snapshot-entries</c> at its default.</summary>
    internal bool HasDefaultSnapshotEntries { get; init; }

    /// <summary>The state machine's name in its host; null for the default one.</summary>
    internal string? Name { get; init; }

    /// <summary>Names the server's records in its journal. Servers that share a journal need more than their id.</summary>
    internal string PersistenceId
    {
        get => field ?? ServerId.Value;
        init;
    }

    /// <summary>Reads and checks the settings.</summary>
    /// <param name="config">The system's whole configuration. Remoting and persistence settings are checked too.</param>
    /// <exception cref="RaftConfigurationException">A value is invalid or a key is unknown; the message names the key.</exception>
    public static RaftSettings From(Config config) => From(config, hasJournal: true);

    /// <summary>
    /// Reads and checks the settings of a running actor system. Unlike <see cref="From(Config)"/>, this takes the default cluster id from
    /// the system, and completes addresses of the form <c>host:port</c>.
    /// </summary>
    /// <param name="system">The actor system in which the server will run.</param>
    /// <param name="name">
    /// The name of a state machine, whose section <c>akka-raft.state-machines.NAME</c> overrides <c>akka-raft</c>; null for the default.
    /// </param>
    /// <exception cref="RaftConfigurationException">A value is invalid or a key is unknown; the message names the key.</exception>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static RaftSettings Of(ActorSystem system, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        if (name is not null)
        {
            NamedSettings.CheckName(name);
        }

        // The system has started, but Akka reads some of its settings only later.
        var config = SystemConfig.Of(system, name);
        AkkaChecks.Check(config);
        return From(config) with { Name = name };
    }

    /// <summary>Reads the settings. The proxy of a region has the timeouts and limits of a server, but no journal.</summary>
    internal static RaftSettings From(Config config, bool hasJournal)
    {
        var reader = SettingsReader.WithDefaults(config);
        KeyChecks.RefuseUnknownKeys(config);

        // The actor system has used this key, unless it has no remoting.
        reader.Switch(Transport.EventLoopRemoting.Key);
        var settings = new RaftSettings
        {
            ClusterId = reader.Text("akka-raft.cluster-id"),
            ServerId = new ServerId(reader.Text("akka-raft.server-id")),
            Members = reader.Members("akka-raft.members"),
            Join = reader.Switch("akka-raft.join"),
            UseConfiguredAddresses = reader.Switch("akka-raft.use-configured-addresses"),
            Discovery = Enum.Parse<MemberDiscovery>(reader.Choice("akka-raft.discovery"), ignoreCase: true),
            DiscoveryRole = reader.Text("akka-raft.discovery-role"),
            ReconnectAfter = SettingsChecks.AtLeastElectionTimeout(reader, TimeSpan.FromSeconds(1)),
            LiftQuarantine = reader.Switch("akka-raft.lift-quarantine"),
            AutoActivateVersion = reader.Switch("akka-raft.auto-activate-version"),
            OnException = Enum.Parse<OnException>(reader.Choice("akka-raft.on-exception").Replace("-", ""), ignoreCase: true),
            EventRetentionBytes = reader.Size("akka-raft.event-retention"),
            MaxEventAge = reader.Time("akka-raft.max-event-age", maxDays: 36500),
            MaxEventBacklogBytes = reader.Size("akka-raft.max-event-backlog"),
            MaxEventDelay = reader.Time("akka-raft.max-event-delay"),
            Repairs = reader.Switch("akka-raft.repair"),
            DiskDirectory = reader.Text("akka-raft.disk-directory"),
            MinFreeDiskBytes = reader.Size("akka-raft.min-free-disk", min: 0, max: 1024 * SettingsReader.TiB),
            KeepBackgroundGcAlive = reader.Switch("akka-raft.keep-background-gc-alive"),
            Protocol = ReadProtocol(reader),
            HasDefaultSnapshotEntries = !DefaultValue.IsOverridden(config, "akka-raft.snapshot-entries"),
            JournalPluginId = reader.Text("akka-raft.journal-plugin-id"),
            SnapshotDirectory = reader.Text("akka-raft.snapshot-directory"),
            AllowJsonPayloads = reader.Switch("akka-raft.allow-json-payloads"),
            Dispatcher = PluginChecks.ReadDispatcher(reader, "akka-raft.dispatcher"),
            StateMachineDispatcher = PluginChecks.ReadDispatcher(reader, "akka-raft.state-machine-dispatcher"),
            RequestTimeout = reader.Time("akka-raft.client.timeout"),
            MaxPendingRequests = reader.Number("akka-raft.client.max-pending-requests"),
            MaxWaitingQueries = reader.Number("akka-raft.max-waiting-queries"),
            BackupDirectory = reader.Text("akka-raft.backup-directory"),
            BackupInterval = reader.Time("akka-raft.backup-interval", maxDays: 365),
            BackupsToKeep = reader.Number("akka-raft.backups-to-keep"),
            ArchivesLog = reader.Switch("akka-raft.archive-log"),
            MaxArchiveBacklogBytes = reader.Size("akka-raft.max-archive-backlog"),
            MaxAnswerBytes = SettingsChecks.PayloadBytes(reader),
        };
        SettingsChecks.Check(reader, settings, hasJournal);
        return settings;
    }

    /// <summary>Returns the settings of a state machine that runs without a server. It has no subscribers, and no frames.</summary>
    internal static RaftSettings ForReplay(string clusterId, string workDirectory, IStorageEngine? engine) => new()
    {
        ClusterId = clusterId,
        ServerId = default,
        Members = [],
        Discovery = MemberDiscovery.Static,
        SnapshotDirectory = workDirectory,
        StorageEngine = engine,
        EventRetentionBytes = 0,
        MaxAnswerBytes = 1 << 30,
    };

    /// <summary>Returns these settings with the rows of tables on disk, or unchanged if the engine is null.</summary>
    internal RaftSettings WithStorageEngine(IStorageEngine? engine)
    {
        if (engine is null)
        {
            return this;
        }

        var entries = HasDefaultSnapshotEntries ? Math.Min(Protocol.SnapshotEntries, SnapshotEntriesOnDisk) : Protocol.SnapshotEntries;
        return this with { StorageEngine = engine, Protocol = Protocol with { SnapshotEntries = entries } };
    }

    private static ProtocolOptions ReadProtocol(SettingsReader reader) => new()
    {
        ElectionTimeoutMin = reader.Time("akka-raft.election-timeout-min"),
        ElectionTimeoutMax = reader.Time("akka-raft.election-timeout-max"),
        HeartbeatInterval = reader.Time("akka-raft.heartbeat-interval"),
        MaxBatchBytes = SettingsChecks.BatchBytes(reader),
        MaxPartBytes = SettingsChecks.BatchBytes(reader),
        MaxCommandBytes = SettingsChecks.CommandBytes(reader),
        MaxUncommittedBytes = BacklogBytes(reader),
        MaxUnappliedBytes = 4 * BacklogBytes(reader),
        SnapshotEntries = reader.Number("akka-raft.snapshot-entries", min: 0),
        SnapshotBytes = SnapshotBytes(reader),
        SnapshotGrowth = SnapshotGrowthOf(reader.Number("akka-raft.snapshot-entries", min: 0)),
        MaxTransferLogBytes = TransferLogBytes(reader),
        SnapshotChunkBytes = SettingsChecks.BatchBytes(reader),
        MaxWriteStall = SettingsChecks.AtLeastElectionTimeout(reader, TimeSpan.FromSeconds(3)),
        MaxApplyDelay = reader.Time("akka-raft.max-apply-delay"),
        ListenBeforeForming = ListeningTime(reader),
        LeaseReads = reader.Switch("akka-raft.lease-reads"),
        MaxClockDrift = reader.Fraction("akka-raft.max-clock-drift", max: 0.5),
        Priority = reader.Number("akka-raft.priority", min: int.MinValue),
    };

    private static TimeSpan ListeningTime(SettingsReader reader)
    {
        const string key = "akka-raft.listen-before-forming";
        if (reader.Text(key) != "auto")
        {
            return reader.Time(key, what: "auto or a duration");
        }

        // Without remoting, no unknown member can exist. With it, a member may need an election timeout and a new connection.
        return SettingsChecks.HasRemoting(reader)
            ? reader.Time("akka-raft.election-timeout-max") + TimeSpan.FromMilliseconds(500)
            : TimeSpan.Zero;
    }

    /// <summary>
    /// Reads <c>snapshot-size</c>. With <c>auto</c>, the size depends on the available memory: the log in memory reaches back to the
    /// last snapshot, so it could fill a small process.
    /// </summary>
    private static long SnapshotBytes(SettingsReader reader) => reader.Text("akka-raft.snapshot-size") == "auto"
        ? Math.Min(64L << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16)
        : reader.Size("akka-raft.snapshot-size", min: 0, what: "auto or a size");

    private static long TransferLogBytes(SettingsReader reader) => reader.Text("akka-raft.max-transfer-log") == "auto"
        ? Math.Min(256L << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8)
        : reader.Size("akka-raft.max-transfer-log", what: "auto or a size");

    /// <summary>The limit on uncommitted bytes. It must exceed the largest command, or that command would always be rejected.</summary>
    private static long BacklogBytes(SettingsReader reader) => Math.Max(16L << 20, 2L * SettingsChecks.CommandBytes(reader));

    /// <summary>
    /// The log growth required between snapshots, as a fraction of the last snapshot's size. It scales down with <c>snapshot-entries</c>,
    /// so that lowering the setting also makes snapshots of a large state more frequent.
    /// </summary>
    private static double SnapshotGrowthOf(int entries) => 0.125 * (entries is > 0 and < 100_000 ? entries / 100_000.0 : 1);
}

/// <summary>What happens when <c>Apply</c> throws.</summary>
public enum OnException
{
    /// <summary>
    /// The command fails and is skipped. The state machine halts only if a client may have seen the command succeed, which takes a change
    /// of code or an <c>Apply</c> that is not deterministic.
    /// </summary>
    FailCommand,

    /// <summary>The state machine halts until fixed code is deployed or an operator skips the entry.</summary>
    Halt,
}

/// <summary>Where to find member addresses that are not in the log.</summary>
public enum MemberDiscovery
{
    /// <summary>The settings list each member's address.</summary>
    Static,

    /// <summary>Akka.Cluster supplies the addresses; the settings list only ids.</summary>
    Cluster,
}
