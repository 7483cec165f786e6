namespace AkkaRaft;

/// <summary>
/// A lasting problem of a server. Each one appears in <see cref="RaftStatus.Problems"/>, in the health checks, in the metric
/// <c>raft.server.problem</c> and in the log.
/// </summary>
/// <param name="Kind">What is wrong.</param>
/// <param name="Description">The details and the remedy, in lower case and without a final period.</param>
public sealed record ServerProblem(ProblemKind Kind, string Description)
{
    /// <summary>Whether the server is neither able to lead nor ready to serve. Other problems are warnings.</summary>
    public bool MakesUnhealthy => Kind <= ProblemKind.ServerDown;

    /// <summary>Whether restarting the process can help. Only such a problem fails the liveness check.</summary>
    public bool RestartHelps => Kind is ProblemKind.StateMachineHangs or ProblemKind.ServerDown;

    /// <summary>Whether commands fail or are at risk. That includes some warnings, for which a change of leader would not help.</summary>
    internal bool IsSevere => MakesUnhealthy
        || Kind is ProblemKind.EventBacklogFull or ProblemKind.JournalFails or ProblemKind.Alarm or ProblemKind.TooFewVoters;

    /// <summary>
    /// A rank that orders problems from the mildest to the worst. Those that make a server unhealthy are declared in that order.
    /// </summary>
    internal int Severity => MakesUnhealthy ? 2 + (int)Kind : IsSevere ? 1 : 0;
}

/// <summary>The kinds of <see cref="ServerProblem"/>. Those up to <see cref="ServerDown"/> make a server unhealthy.</summary>
public enum ProblemKind
{
    /// <summary>The journal has confirmed no write for several seconds.</summary>
    JournalStalled,

    /// <summary>The free disk space is below <c>akka-raft.min-free-disk</c>.</summary>
    DiskFull,

    /// <summary>A committed entry or a query has waited for the state machine for <c>akka-raft.max-apply-delay</c>.</summary>
    ApplyLagging,

    /// <summary>
    /// The state machine has applied nothing for ten times <c>akka-raft.max-apply-delay</c>, while another member has moved on.
    /// </summary>
    StateMachineHangs,

    /// <summary>The state machine has halted at an entry. See <see cref="RaftStatus.StateMachineFailure"/>.</summary>
    StateMachineHalted,

    /// <summary>The state contradicts a digest in the log. See <see cref="RaftStatus.StateMachineFailure"/>.</summary>
    Diverged,

    /// <summary>The server was removed from the cluster.</summary>
    Removed,

    /// <summary>The server formed a new cluster while an older one was unreachable, and has stopped serving.</summary>
    SecondCluster,

    /// <summary>A violated invariant or damaged data has stopped a running server. It stays down until its process restarts.</summary>
    ServerDown,

    /// <summary>Other members have diverged. See <see cref="RaftStatus.Divergence"/>.</summary>
    StatesDisagree = 32,

    /// <summary>The state cannot be compared with that of other members, or cannot be replaced with theirs.</summary>
    ComparisonFails,

    /// <summary>The state would not come back from a snapshot as it is, so no snapshot or backup is kept.</summary>
    StateNotRestorable,

    /// <summary>The last snapshot could not be taken, read back or stored, so the log keeps growing.</summary>
    SnapshotsFail,

    /// <summary>Snapshots that are no longer needed could not be deleted.</summary>
    SnapshotsNotDeleted,

    /// <summary>Journal records that a snapshot covers could not be deleted.</summary>
    JournalNotTrimmed,

    /// <summary>A TLS certificate has expired, or has less than 30 days and less than a fifth of its lifetime left.</summary>
    CertificateExpires,

    /// <summary>The server listens at another address than the one in the log.</summary>
    AddressChanged = 40,

    /// <summary>A server with the same cluster id belongs to another history. See <see cref="RaftStatus.OtherHistories"/>.</summary>
    OtherHistory,

    /// <summary>A member has been silent for a minute. Only the leader reports it. See <see cref="RaftStatus.LostMembers"/>.</summary>
    MemberLost,

    /// <summary>The last scheduled backup could not be taken. See <c>akka-raft.backup-directory</c>.</summary>
    BackupsFail,

    /// <summary>An event handler throws, or the leader's code lacks it. Only the leader reports it.</summary>
    EventHandlerFails,

    /// <summary>An event handler's backlog has reached <c>akka-raft.max-event-backlog</c>, so commands are rejected.</summary>
    EventBacklogFull,

    /// <summary>The server's clock is more than a minute behind the state machine's time.</summary>
    ClockBehind,

    /// <summary>The key-value store has compacted its history before a client did, so that client may rely on more than there is.</summary>
    HistoryTooShort,

    /// <summary>The write-ahead log of a SQLite journal cannot shrink, usually because another program keeps a transaction open.</summary>
    JournalHoldsSpace,

    /// <summary>A write to the journal has failed, and none has succeeded since.</summary>
    JournalFails,

    /// <summary>The leader and a member have different values for Akka.Remote's <c>maximum-frame-size</c>.</summary>
    FrameSizesDiffer,

    /// <summary>
    /// An event has waited for its handler for <c>akka-raft.max-event-delay</c>, or the handler's backlog is half full. Only the leader
    /// reports it.
    /// </summary>
    EventHandlerLags = 52,

    /// <summary>The state needs an operator (<c>AlarmOf</c>). The key-value store raises this over its quota.</summary>
    Alarm,

    /// <summary>Akka.Cluster has downed the node. Its servers keep working, but only a restart makes it a member again.</summary>
    Downed,

    /// <summary>A listener that other machines can reach asks for neither a certificate nor a login.</summary>
    Exposed,

    /// <summary>A file for TLS has changed, but cannot be used. What the node loaded before stays in use.</summary>
    CertificateNotLoaded,

    /// <summary>A member runs a version of AkkaRaft with an older format. See <see cref="RaftStatus.Format"/>.</summary>
    MixedFormats,

    /// <summary>The command of a timer keeps throwing, and the timer waits to try again.</summary>
    TimerFails,

    /// <summary>The leader's clock is more than a minute ahead of most voters' clocks.</summary>
    ClockAhead,

    /// <summary>The journal has cut off a possibly acknowledged write, so the server elects nobody until all voters answer.</summary>
    WriteCutOff,

    /// <summary>A new or restored cluster rejects commands until a majority of its members votes. Its servers are not ready.</summary>
    TooFewVoters,

    /// <summary>A write to the archive has failed, or a committed entry has waited for it for ten seconds.</summary>
    ArchiveFails,

    /// <summary>The archive has a gap that no other server's archive in its directory fills.</summary>
    ArchiveIncomplete,

    /// <summary>
    /// The cluster is a restored copy, so its event handlers and timers wait for <see cref="RaftEvents.ReleaseHoldAsync"/>.
    /// </summary>
    Held,
}
