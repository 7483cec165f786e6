using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Engine;

/// <summary>An event that drives a server. The server has no clock, thread or network of its own.</summary>
/// <param name="Now">The time of the event on a monotonic clock with any origin.</param>
internal abstract record RaftInput(TimeSpan Now);

// The paper's figure 2: messages, timers, clients, the disk and the state machine.

/// <summary>The first input: the journal has been replayed and the server is ready.</summary>
internal sealed record Started(TimeSpan Now) : RaftInput(Now)
{
    /// <summary>
    /// Whether the server may have run on this disk before. The shell then asks the other voters about their logs, and reports each answer
    /// as <see cref="StartAnswered"/>.
    /// </summary>
    public bool IsRestart { get; init; }

    /// <summary>Whether the journal has cut a broken write off its end, and no leader has made up for that since.</summary>
    public bool HasCutWrite { get; init; }

    /// <summary>The members in the server's settings. An old copy of its disk may not know them all.</summary>
    public IReadOnlyList<ServerId> ListedMembers { get; init; } = [];
}

/// <summary>A message from a peer has arrived.</summary>
internal sealed record MessageReceived(TimeSpan Now, RaftMessage Message) : RaftInput(Now)
{
    /// <summary>The id of the sender's data directory.</summary>
    public long Incarnation { get; init; }

    /// <summary>The history that the sender belongs to; 0 if it has no data.</summary>
    public long History { get; init; }

    /// <summary>The latest <see cref="ClusterFormat"/> that the sender reads.</summary>
    public int LatestFormat { get; init; } = ClusterFormat.Base;
}

/// <summary>Raises <see cref="StateMachineProfile.MaxFormat"/>, because all nodes of the server's region read a later format.</summary>
internal sealed record FormatAllowed(TimeSpan Now, int Format) : RaftInput(Now);

/// <summary>A timer set by <see cref="SetTimer"/> has fired. Replaced or canceled timers may still fire harmlessly.</summary>
internal sealed record TimerElapsed(TimeSpan Now, RaftTimer Timer) : RaftInput(Now);

/// <summary>A server's timers. At most one of each kind is pending.</summary>
internal enum RaftTimer
{
    /// <summary>Follower or candidate: start an election. Leader: check that a quorum still answers.</summary>
    Election,

    /// <summary>Leader: send heartbeats.</summary>
    Heartbeat,

    /// <summary>Any server: retry or expire pending local reads.</summary>
    Reads,

    /// <summary>Leader: tell idle followers how far they may apply.</summary>
    CommitNotice,

    /// <summary>Any server: a replicated timer or a session is due, or the members must be asked about their state machines.</summary>
    Deadline,
}

/// <summary>Clients propose commands, which enter the log in the given order.</summary>
internal sealed record Propose(TimeSpan Now, IReadOnlyList<Proposal> Proposals) : RaftInput(Now);

/// <summary>One payload of a <see cref="Propose"/>. A proposal is forwarded at most once.</summary>
internal readonly record struct Proposal(IRequest Request, EntryPayload Payload, bool Forwarded)
{
    /// <summary>Whether the command only logs a user in, so that its loss would do no harm.</summary>
    public bool IsLogin { get; init; }
}

/// <summary>All writes up to and including a <see cref="Persist.Sequence"/> are durable.</summary>
internal sealed record Persisted(TimeSpan Now, long UpTo) : RaftInput(Now);

/// <summary>The state machine has applied all entries up to and including an index.</summary>
internal sealed record Applied(TimeSpan Now, LogIndex UpTo) : RaftInput(Now)
{
    /// <summary>The replicated state at that index.</summary>
    public StateSummary State { get; init; } = StateSummary.Initial;
}

// The dissertation: reads, members and leadership transfer.

/// <summary>A client requests a read (dissertation, section 6.4). Each attempt has its own id and is forwarded at most once.</summary>
internal sealed record Read(TimeSpan Now, IRequest Request, bool Forwarded) : RaftInput(Now)
{
    /// <summary>How recent the result must be.</summary>
    public ReadConsistency Consistency { get; init; }

    /// <summary>For <see cref="ReadConsistency.Stale"/>: the maximum age of the result.</summary>
    public TimeSpan MaxAge { get; init; }

    /// <summary>For <see cref="ReadConsistency.AtIndex"/>: the entry that the result must include.</summary>
    public LogIndex Index { get; init; }
}

/// <summary>Requests membership changes that take effect together (dissertation, chapter 4). Forwarded at most once.</summary>
internal sealed record ChangeMembers(TimeSpan Now, IRequest Request, IReadOnlyList<MemberChange> Changes, bool Forwarded) : RaftInput(Now);

/// <summary>Requests a leadership transfer (dissertation, section 3.10).</summary>
/// <param name="Now">Monotonic time.</param>
/// <param name="Request">The request to answer, or null if no reply is needed.</param>
/// <param name="Target">The new leader, or null to choose the most suitable voter.</param>
/// <param name="Forwarded">Whether another server forwarded the request. If so, it is not forwarded again.</param>
internal sealed record TransferLeadership(TimeSpan Now, IRequest? Request, ServerId? Target, bool Forwarded) : RaftInput(Now)
{
    /// <summary>
    /// Whether the transfer only spreads the load. It is then refused while the target runs another build, or while all commands fail.
    /// </summary>
    public bool IsOptional { get; init; }
}

// Snapshots (Raft paper, section 7).

/// <summary>Requests a snapshot even if none is due. Ignored while another is in progress.</summary>
internal sealed record SnapshotRequested(TimeSpan Now) : RaftInput(Now);

/// <summary>The shell has taken a snapshot of the applied state and stored it durably.</summary>
internal sealed record SnapshotTaken(TimeSpan Now, SnapshotMetadata Snapshot) : RaftInput(Now);

/// <summary>A <see cref="TakeSnapshot"/> failed. The server retries later.</summary>
internal sealed record SnapshotFailed(TimeSpan Now) : RaftInput(Now);

/// <summary>A snapshot could not be sent because it is unreadable or corrupt. The server takes a replacement.</summary>
internal sealed record SnapshotUnreadable(TimeSpan Now, SnapshotMetadata Snapshot) : RaftInput(Now);

/// <summary>The shell has stored the first <paramref name="UpTo"/> bytes of an incoming snapshot.</summary>
internal sealed record SnapshotChunkStored(TimeSpan Now, SnapshotMetadata Snapshot, long UpTo) : RaftInput(Now);

/// <summary>A snapshot from the leader is complete, verified and durable.</summary>
internal sealed record SnapshotReceived(TimeSpan Now, SnapshotMetadata Snapshot) : RaftInput(Now);

/// <summary>An incoming snapshot could not be stored or has the wrong checksum. The transfer starts over.</summary>
internal sealed record SnapshotReceptionFailed(TimeSpan Now, SnapshotMetadata Snapshot) : RaftInput(Now);

// Commands that throw, and versions of the state machine.

/// <summary>The state machine has failed at the entry after the last applied one, and waits for a skip or a retry.</summary>
internal sealed record ApplyThrew(TimeSpan Now, EntryFailure Failure) : RaftInput(Now);

/// <summary>The state can no longer be trusted, and the state machine waits for a <see cref="RebuildState"/>.</summary>
/// <param name="Now">Monotonic time.</param>
/// <param name="Number">Identifies the request.</param>
/// <param name="UpTo">The last entry to apply again.</param>
/// <param name="Undone">An entry that has changed the state although it is skipped, or null.</param>
internal sealed record RebuildRequested(TimeSpan Now, long Number, LogIndex UpTo, LogIndex? Undone) : RaftInput(Now);

/// <summary>The digest of the state at a <see cref="CompareStates"/> entry; null if it could not be computed.</summary>
internal sealed record StateDigested(TimeSpan Now, LogIndex Index, string? Digest) : RaftInput(Now);

/// <summary>A member's report on its state machine has arrived.</summary>
internal sealed record ReportReceived(TimeSpan Now, StateReport Report) : RaftInput(Now);

/// <summary>
/// An operator requests a <see cref="SkipEntry"/>, <see cref="ActivateVersion"/> or <see cref="Resync"/>. The leader appends it after its
/// checks. It is never forwarded.
/// </summary>
internal sealed record SubmitAdminEntry(TimeSpan Now, IRequest Request, EntryPayload Decision) : RaftInput(Now);

// Health, forming and stopping.

/// <summary>A peer of the given history has answered this run's <see cref="StartAnnounced"/>.</summary>
internal sealed record StartAnswered(TimeSpan Now, StartAcknowledged Answer, long History) : RaftInput(Now);

/// <summary>The connection to a peer has closed, so the peer may have crashed. A follower may start an election early.</summary>
internal sealed record PeerDisconnected(TimeSpan Now, ServerId Peer) : RaftInput(Now);

/// <summary>The disk is full, or has space again. A server with a full disk accepts no new commands but keeps running.</summary>
internal sealed record DiskSpaceChanged(TimeSpan Now, bool IsFull) : RaftInput(Now);

/// <summary>
/// An operator's order to form a new cluster. The absent members, if there are any, join later. Ignored if
/// <see cref="ProtocolView.WhyNotForm"/> returns a reason.
/// </summary>
internal sealed record FormCluster(TimeSpan Now, IReadOnlyList<ServerId> Absent) : RaftInput(Now);

/// <summary>
/// The state machine has had a request since this time, and has not answered it. Null ends that. No command is admitted meanwhile, so
/// the protocol would not notice a query that hangs.
/// </summary>
internal sealed record RequestOverdue(TimeSpan Now, TimeSpan? Since) : RaftInput(Now);

/// <summary>The host will stop once its open requests have ended. From now on, a leader does not prefer this server.</summary>
internal sealed record Draining(TimeSpan Now) : RaftInput(Now);

/// <summary>Begins a graceful shutdown. Watch <see cref="ProtocolView.StopPhase"/>, and pass on no requests from the handover on.</summary>
internal sealed record Stopping(TimeSpan Now) : RaftInput(Now);

// Regions.

/// <summary>
/// Gives a server without data its first configuration, including the history and all incarnations. It replaces the formation of a
/// cluster, for members that were chosen elsewhere. A server with data ignores it.
/// </summary>
internal sealed record Bootstrap(TimeSpan Now, ClusterConfiguration Initial) : RaftInput(Now);

/// <summary>
/// For <see cref="ProtocolOptions.Sleeps"/>: the peers whose nodes have a working link to this one. The server relies on those links instead
/// of heartbeats. With any other peer, it uses its timeouts as usual.
/// </summary>
internal sealed record LinksChanged(TimeSpan Now, IReadOnlySet<ServerId> Linked) : RaftInput(Now);

/// <summary>For <see cref="ProtocolOptions.Sleeps"/>: the leader's node says that it does not lead this group in the given term.</summary>
internal sealed record LeaderGone(TimeSpan Now, Term Term) : RaftInput(Now);

/// <summary>For <see cref="ProtocolOptions.Sleeps"/>: a member does not follow this server, and asks for a heartbeat.</summary>
internal sealed record LeaderMissed(TimeSpan Now) : RaftInput(Now);
