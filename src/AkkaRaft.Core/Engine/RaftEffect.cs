using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Engine;

/// <summary>An action for the shell, the code that hosts a server. The shell runs effects in order; the core never calls it.</summary>
internal abstract record RaftEffect;

// The paper's figure 2: the disk, messages, the state machine, timers and roles.

/// <summary>
/// Write events to the journal, and report <see cref="Persisted"/> when they are durable. The shell need not wait, because the core holds
/// back dependent messages.
/// </summary>
/// <param name="Sequence">The write's number. It is 1 for the first write after startup, and increases by one.</param>
/// <param name="Events">The events to write; at least one.</param>
internal sealed record Persist(long Sequence, IReadOnlyList<RaftEvent> Events) : RaftEffect;

/// <summary>Send a message to a peer. Delivery is not guaranteed.</summary>
internal sealed record Send(RaftMessage Message) : RaftEffect;

/// <summary>Apply the next committed entries to the state machine in order, then report <see cref="Applied"/>.</summary>
/// <param name="Entries">
/// One or more entries. A skipped entry (<see cref="SkipEntry"/>) is replaced by a no-op or a <see cref="SkippedPayload"/>.
/// </param>
/// <param name="Requests">For each entry, the request that waits for its result on this server, or null.</param>
internal sealed record Apply(IReadOnlyList<LogEntry> Entries, IReadOnlyList<IRequest?> Requests) : RaftEffect
{
    /// <summary>The last digest that is known to be committed. It may come after these entries.</summary>
    public DigestPosition LastDigest { get; init; }
}

/// <summary>Set or replace a timer. The delay is relative to the time of the input.</summary>
internal sealed record SetTimer(RaftTimer Timer, TimeSpan After) : RaftEffect;

/// <summary>The server's role, term or known leader has changed.</summary>
internal sealed record RoleChanged(RaftRole Role, Term Term, ServerId? Leader) : RaftEffect;

// Clients (Raft paper, section 8).

/// <summary>Answer a read. Emitted after the <see cref="Apply"/> effects for all entries up to the read index.</summary>
internal sealed record Serve(IRequest Request, LogIndex ReadIndex) : RaftEffect;

/// <summary>Tell a client that its request failed.</summary>
internal sealed record Reply(IRequest Request, RequestFailure Failure) : RaftEffect;

/// <summary>Forward a request to the leader, which answers the client directly. This server stops tracking the request.</summary>
internal sealed record Forward(IRequest Request, ServerId Leader) : RaftEffect;

/// <summary>Tell a client that its leadership transfer succeeded.</summary>
internal sealed record Done(IRequest Request) : RaftEffect;

// Snapshots (Raft paper, section 7).

/// <summary>
/// Capture the state between two entries and make it durable in the background. Then report <see cref="SnapshotTaken"/> or
/// <see cref="SnapshotFailed"/>.
/// </summary>
/// <param name="AtLeast">An applied index that the snapshot must include.</param>
internal sealed record TakeSnapshot(LogIndex AtLeast) : RaftEffect;

/// <summary>Read a byte range of a snapshot and send it as an <see cref="InstallSnapshot"/>. Delivery is not guaranteed.</summary>
internal sealed record SendSnapshotChunk(
    ServerId To, SnapshotMetadata Snapshot, long Offset, int Length, Term Term, long HeartbeatSequence) : RaftEffect;

/// <summary>
/// Store a chunk at a byte offset and report <see cref="SnapshotChunkStored"/>. After the last chunk, verify the snapshot, make it durable
/// and report <see cref="SnapshotReceived"/>. Chunks arrive in order; offset 0 starts over.
/// </summary>
internal sealed record StoreSnapshotChunk(SnapshotMetadata Snapshot, long Offset, ReadOnlyMemory<byte> Data) : RaftEffect
{
    /// <summary>Whether this is the last chunk.</summary>
    public bool IsLast => Offset + Data.Length == Snapshot.SizeBytes;
}

/// <summary>Restore a snapshot after all earlier <see cref="Apply"/> effects. Then report <see cref="Applied"/> for its index.</summary>
/// <param name="Snapshot">A complete local snapshot. Index 0 has no file and means the initial state.</param>
internal sealed record RestoreSnapshot(SnapshotMetadata Snapshot) : RaftEffect;

/// <summary>Delete entries and snapshots that are no longer needed, even after a restart.</summary>
/// <param name="UpTo">The last entry that may be deleted from the journal; never beyond the second-newest snapshot.</param>
/// <param name="Keep">
/// The snapshots that the server can restart from, oldest first, followed by those being restored or sent. Delete all others, except newer
/// ones that have not been reported to the server yet.
/// </param>
internal sealed record Compact(LogIndex UpTo, IReadOnlyList<SnapshotMetadata> Keep) : RaftEffect
{
    /// <summary>The oldest snapshot that the server can restart from. Keep the journal from this snapshot's record onward.</summary>
    public SnapshotMetadata? OldestBase => Keep.Count == 0 ? null : Keep[0];
}

// Commands that throw.

/// <summary>Skip an entry of an earlier <see cref="Apply"/>. Pass this to <see cref="Applier{TAnswer}.Skip"/>.</summary>
/// <param name="Index">The entry.</param>
/// <param name="Error">The error for its client, or null if an operator has skipped it.</param>
internal sealed record ApplySkip(LogIndex Index, string? Error) : RaftEffect
{
    /// <summary>Whether the entry is a digest, so that there is nothing to undo if it has been applied.</summary>
    public bool IsOfDigest { get; init; }
}

/// <summary>Try an entry again that has thrown here and succeeded before. Pass this to <see cref="Applier{TAnswer}.Retry"/>.</summary>
internal sealed record RetryEntry(LogIndex Index) : RaftEffect;

/// <summary>Answers <see cref="RebuildRequested"/>. Read the snapshot, and pass it to <see cref="Applier{TAnswer}.Rebuild"/>.</summary>
/// <param name="Number">The request's number.</param>
/// <param name="Snapshot">A complete local snapshot. Index 0 has no file and means the initial state.</param>
/// <param name="Entries">The entries to apply after it.</param>
internal sealed record RebuildState(long Number, SnapshotMetadata Snapshot, IReadOnlyList<LogEntry> Entries) : RaftEffect;

/// <summary>Send a report to a member. Delivery is not guaranteed.</summary>
internal sealed record SendReport(StateReport Report) : RaftEffect;

/// <summary>Report that a command has thrown on this server, and that a leader has skipped it.</summary>
internal sealed record CommandSkipped(EntryFailure Failure) : RaftEffect;

/// <summary>Report that the state machine has halted, and call <see cref="Applier{TAnswer}.Halt"/>. Repeated if the facts change.</summary>
/// <param name="Failure">The exception.</param>
/// <param name="Servers">The servers that have failed at the same entry.</param>
/// <param name="Members">The number of members.</param>
/// <param name="Reason">Why the entry is not skipped.</param>
/// <param name="AppliedBy">The members whose state has the entry. If there are any, it cannot be skipped.</param>
internal sealed record StateMachineHalted(
    EntryFailure Failure, IReadOnlyList<ServerId> Servers, int Members, HaltReason Reason, IReadOnlyList<ServerId> AppliedBy) : RaftEffect;

/// <summary>Why the servers do not skip an entry by themselves.</summary>
internal enum HaltReason
{
    /// <summary>The kind of failure or the server's settings rule that out.</summary>
    CannotSkip,

    /// <summary>A leader has applied the entry, now or in an earlier run.</summary>
    WasApplied,

    /// <summary>A former leader may have applied the entry. It is away or has forgotten.</summary>
    LeaderUnheard,
}

// Forming, and histories.

/// <summary>The server has joined a cluster. Start the state machine from its initial state, with this configuration.</summary>
internal sealed record Joined(ClusterConfiguration Configuration, long History) : RaftEffect;

/// <summary>Report that the status of cluster formation has changed.</summary>
internal sealed record FormationChanged(FormationStatus Status) : RaftEffect;

/// <summary>Report a server with the same cluster id but another history. The two servers reject each other's messages.</summary>
internal sealed record OtherHistoryFound(HistoryFound Other) : RaftEffect;

// For people who watch. Only a server with a Narrator emits these, and it decides exactly as one without.

/// <summary>Report a decision and its reason.</summary>
/// <param name="Term">The server's term at the time.</param>
/// <param name="Kind">What the decision is about.</param>
/// <param name="Text">A sentence whose subject is the server, without that subject. It may quote any name that a peer has sent.</param>
internal sealed record Explanation(Term Term, ExplanationKind Kind, string Text) : RaftEffect;

internal enum ExplanationKind
{
    /// <summary>A candidate asks for votes.</summary>
    Campaign,

    /// <summary>A candidate counts an answer.</summary>
    Tally,

    /// <summary>A voter grants, refuses or ignores a request.</summary>
    Vote,

    /// <summary>An append is rejected or dropped, a leader backs up, or a log is truncated.</summary>
    Replication,
}

/// <summary>Report that the commit index has advanced to <c>Last</c>. The range is data, so that a busy server can join reports.</summary>
internal sealed record CommitAdvanced(Term Term, LogIndex First, LogIndex Last, string Reason) : RaftEffect
{
    /// <inheritdoc cref="Explanation.Text" />
    public string Text => $"commits {Narrator.Entries(First, Last)}: {Reason}";
}
