using Akka.Configuration;
using AkkaRaft.Data;
using AkkaRaft.Settings;
using AkkaRaft.Tables;

namespace AkkaRaft;

/// <summary>
/// The options of a server, for <c>WithRaft</c> in AkkaRaft.Hosting. A property that is set takes precedence over HOCON; one that is null
/// is read from HOCON. The journal packages add <c>UseSqlite</c>, <c>UsePostgreSql</c> and <c>UseFileJournal</c>, and
/// AkkaRaft.Storage.RocksDb adds <c>UseStateOnDisk</c>.
/// </summary>
public sealed record RaftServerOptions : IJournalOptions, IRaftOptions
{
    /// <summary><c>akka-raft.cluster-id</c>: the cluster's permanent name. The default is the name of the actor system.</summary>
    public string? ClusterId { get; set; }

    /// <summary><c>akka-raft.server-id</c>: this server's permanent name, one of <see cref="Members"/>. Required.</summary>
    public string? ServerId { get; set; }

    /// <summary>
    /// <c>akka-raft.members</c>: the initial members by id. An address is <c>host:port</c> or <c>akka.tcp://system@host:port</c>; it is
    /// empty with <see cref="MemberDiscovery.Cluster"/>. Unless remoting is configured, the server listens at its own <c>host:port</c>.
    /// In <c>appsettings.json</c>, it is an object of ids and addresses, or an array of <c>id=host:port</c>.
    /// </summary>
    public IDictionary<string, string> Members { get; } = new Dictionary<string, string>();

    /// <summary>
    /// Where to listen, if not at the server's own address in <see cref="Members"/>: an IP address and a port, such as <c>0.0.0.0:5001</c>.
    /// Set it in a container, behind NAT, or where the machine's own name stands for loopback.
    /// </summary>
    public string? BindAddress { get; set; }

    /// <summary><c>akka-raft.join</c>: whether a server without data waits until it is added to a running cluster.</summary>
    public bool? Join { get; set; }

    /// <summary><c>akka-raft.discovery</c>: whether addresses come from <see cref="Members"/> or from Akka.Cluster.</summary>
    public MemberDiscovery? Discovery { get; set; }

    /// <summary><c>akka-raft.discovery-role</c>: the role of the Akka.Cluster nodes that run servers; <c>raft</c> by default.</summary>
    public string? DiscoveryRole { get; set; }

    /// <summary><c>akka-raft.allow-plaintext</c>: whether the server may use an address other than loopback without TLS.</summary>
    public bool? AllowPlaintext { get; set; }

    /// <summary>
    /// <c>akka-raft.snapshot-directory</c>: the directory for snapshots. The default is <c>snapshots</c> in the directory given to
    /// <c>UseSqlite</c>, <c>UsePostgreSql</c> or <c>UseFileJournal</c>.
    /// </summary>
    public string? SnapshotDirectory { get; set; }

    /// <summary>
    /// The path of a backup to start from. It is used only if this server has never run. Set it on one host; the others start empty and
    /// receive the data from it. Unless all members are on loopback, the cluster then waits for <c>akkaraft form</c>. A
    /// <see cref="BackupDirectory"/>, or an archive in it, stands for its last entry.
    /// </summary>
    public string? RestoreFrom { get; set; }

    /// <summary>
    /// The point up to which <see cref="RestoreFrom"/> replays its archive: the index of the last entry to keep, or a time with its zone,
    /// such as <c>2030-01-31T14:05:00Z</c>.
    /// </summary>
    public string? RestoreUpTo { get; set; }

    /// <summary>
    /// The former data directory of one survivor, to rebuild a cluster whose majority has lost its data. Writes that the survivor lacks are
    /// lost. Set it on one host with an empty data directory; the others start empty. It acts only once for that directory, which must have
    /// the same kind of journal: SQLite or the file journal. See <see cref="Raft.RecoverAsync"/>.
    /// </summary>
    public string? RecoverFrom { get; set; }

    /// <summary>
    /// Whether <see cref="RestoreFrom"/> and <see cref="RecoverFrom"/> hold the event handlers and timers until <c>akkaraft release</c>.
    /// They always do if the data comes from a cluster with another id.
    /// </summary>
    public bool HoldAfterRestore { get; set; }

    /// <summary>
    /// Whether a server with a damaged SQLite journal, file journal or snapshots renames these files and copies the data from the other
    /// members; true by default. It waits until a majority is running with intact data. If false, or with
    /// <c>akka-raft.repair = off</c>, damage stops the host.
    /// </summary>
    public bool Repair { get; set; } = true;

    /// <summary><c>akka-raft.backup-directory</c>: the directory for scheduled backups. By default there are none.</summary>
    public string? BackupDirectory { get; set; }

    /// <summary><c>akka-raft.backup-interval</c>: the time between scheduled backups; one hour by default.</summary>
    public TimeSpan? BackupInterval { get; set; }

    /// <summary><c>akka-raft.backups-to-keep</c>: how many scheduled backups this server keeps; 24 by default.</summary>
    public int? BackupsToKeep { get; set; }

    /// <summary>
    /// <c>akka-raft.archive-log</c>: whether to copy each committed entry to <see cref="BackupDirectory"/>, for <see cref="RaftReplay"/>
    /// and for a restore to any point. Off by default.
    /// </summary>
    public bool? ArchiveLog { get; set; }

    /// <summary><c>akka-raft.election-timeout-min</c>: the shortest wait for a silent leader; 600 ms by default.</summary>
    public TimeSpan? ElectionTimeoutMin { get; set; }

    /// <summary><c>akka-raft.election-timeout-max</c>: the longest wait for a silent leader; 1 second by default.</summary>
    public TimeSpan? ElectionTimeoutMax { get; set; }

    /// <summary><c>akka-raft.heartbeat-interval</c>: how often an idle leader sends heartbeats; 100 ms by default.</summary>
    public TimeSpan? HeartbeatInterval { get; set; }

    /// <summary><c>akka-raft.priority</c>: a leader transfers leadership to a voter with a higher priority; 0 by default.</summary>
    public int? Priority { get; set; }

    /// <summary><c>akka-raft.on-exception</c>: what happens when <c>Apply</c> throws. By default only the command fails.</summary>
    public OnException? OnException { get; set; }

    /// <summary>
    /// How long host startup waits for the server to read its journal; 10 seconds by default. Startup then continues, so that health checks
    /// are served during a long replay.
    /// </summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Whether the host stops when a running server fails and cannot be restarted. By default the other actors keep running, and the
    /// liveness check reports the failure. In both cases the exit code is 1.
    /// </summary>
    public bool StopHostOnFailure { get; set; }

    /// <summary>The state machine's name in its host; null for the default one.</summary>
    internal string? Name { get; init; }

    internal RaftJournal? Journal { get; private set; }

    internal string? DataDirectory { get; private set; }

    internal bool HasJournalFromHocon { get; private set; }

    internal IStorageEngine? StorageEngine { get; set; }

    internal IEnumerable<RaftMember> MemberList => Members.SelectMany(MembersIn);

    /// <summary>Whether <see cref="Members"/> looks as if a configuration binder had skipped a string, or numbered an array.</summary>
    internal bool MayHaveMisboundMembers => !MemberList.Any() || MemberList.Any(member => member.Id.Value == "0");

    /// <summary>Adds to <see cref="Members"/>.</summary>
    /// <param name="members">
    /// Members as <c>id=host:port</c>, or only ids with <see cref="MemberDiscovery.Cluster"/>. A string may be a comma-separated list.
    /// </param>
    /// <exception cref="ArgumentException">An id appears twice.</exception>
    public RaftServerOptions AddMembers(params IEnumerable<string> members)
    {
        foreach (var (id, address) in members.SelectMany(Parse))
        {
            if (!Members.TryAdd(id.Value, address))
            {
                throw new ArgumentException($"The id '{id.Value}' appears twice. Give each member its own id.", nameof(members));
            }
        }

        return this;
    }

    /// <summary>Selects the server's journal. The journal packages call this method; call it yourself to use another plugin.</summary>
    /// <param name="journal">The plugin and its settings.</param>
    /// <param name="directory">The server's own directory, for its snapshots and its identity. It is created if it does not exist.</param>
    public RaftServerOptions UseJournal(RaftJournal journal, string directory)
    {
        ArgumentNullException.ThrowIfNull(journal);

        // An invalid name is reported when the host starts.
        Journal = Name is null || NamedSettings.WhyInvalid(Name) is not null ? journal : journal.CopyFor(Name);
        DataDirectory = DataPath.FullPathOf(directory);
        return this;
    }

    void IJournalOptions.UseJournal(RaftJournal journal, string directory) => UseJournal(journal, directory);

    /// <summary>Takes the data directory and the journal from HOCON, unless the code has selected them.</summary>
    internal void ReadJournal(Config config)
    {
        if (Journal is null && NodeJournal.DirectoryIn(config, Name) is { } directory)
        {
            Journal = NodeJournal.NextToApplication(config, Name);
            DataDirectory = directory;
            HasJournalFromHocon = true;
        }
    }

    /// <summary>The options that further state machines inherit from a named one.</summary>
    internal HoconLines SharedHocon() => new HoconLines()
        .Add("akka-raft.server-id", ServerId)
        .Add("akka-raft.members", MemberList)
        .Add("akka-raft.discovery", Discovery)
        .Add("akka-raft.discovery-role", DiscoveryRole)
        .Add("akka-raft.allow-plaintext", AllowPlaintext);

    internal HoconLines ToHocon() => new HoconLines(nameof(RaftServerOptions))
        .Add("akka-raft.cluster-id", ClusterId)
        .Add("akka-raft.server-id", ServerId)
        .Add("akka-raft.members", MemberList, nameof(Members))
        .Add("akka-raft.join", Join)
        .Add("akka-raft.discovery", Discovery)
        .Add("akka-raft.discovery-role", DiscoveryRole)
        .Add("akka-raft.allow-plaintext", AllowPlaintext)
        .Add("akka-raft.snapshot-directory", SnapshotDirectory)
        .Add("akka-raft.backup-directory", BackupDirectory)
        .Add("akka-raft.backup-interval", BackupInterval)
        .Add("akka-raft.backups-to-keep", BackupsToKeep)
        .Add("akka-raft.archive-log", ArchiveLog)
        .Add("akka-raft.election-timeout-min", ElectionTimeoutMin)
        .Add("akka-raft.election-timeout-max", ElectionTimeoutMax)
        .Add("akka-raft.heartbeat-interval", HeartbeatInterval)
        .Add("akka-raft.priority", Priority)
        .Add("akka-raft.on-exception", OnException);

    private static IEnumerable<RaftMember> Parse(string members) =>
        from member in members.Split(',')
        let parts = member.Split('=', 2, StringSplitOptions.TrimEntries)
        select new RaftMember(new(parts[0]), parts is [_, var address] ? address : "");

    /// <summary>
    /// Returns the members in one entry of <c>Members</c>. A configuration binder adds each element of an array under its position.
    /// </summary>
    private static IEnumerable<RaftMember> MembersIn(KeyValuePair<string, string> entry) =>
        int.TryParse(entry.Key, out _) && entry.Value?.Contains('=') == true
            ? Parse(entry.Value)
            : [new RaftMember(new(entry.Key), entry.Value ?? "")];
}
