using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Messages;

/// <summary>Replicates entries. Without entries, it is a heartbeat (Raft paper, figure 2).</summary>
/// <param name="From">The leader.</param>
/// <param name="To">The follower.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="PrevLogIndex">Index of the entry before <paramref name="Entries"/>.</param>
/// <param name="PrevLogTerm">Term of the entry at <paramref name="PrevLogIndex"/>.</param>
/// <param name="Entries">Consecutive entries, starting at <paramref name="PrevLogIndex"/> + 1.</param>
/// <param name="LeaderCommit">The leader's commit index.</param>
/// <param name="HeartbeatSequence">
/// A counter that the reply echoes. It never decreases within a term. Replies from a quorum confirm leadership for reads
/// (dissertation, section 6.4).
/// </param>
public sealed record AppendEntries(
    ServerId From,
    ServerId To,
    Term Term,
    LogIndex PrevLogIndex,
    Term PrevLogTerm,
    IReadOnlyList<LogEntry> Entries,
    LogIndex LeaderCommit,
    long HeartbeatSequence) : RaftMessage(From, To, Term)
{
    /// <summary>The initial configuration, for a follower without data. Null unless PrevLogIndex is 0.</summary>
    public ClusterConfiguration? Initial { get; init; }

    /// <summary>
    /// The last entry that this leader or an earlier one has applied or skipped. The follower applies no further, so that only leaders
    /// find out whether a command throws.
    /// </summary>
    public LogIndex LeaderApplied { get; init; }

    /// <summary>
    /// A hash of the entry at PrevLogIndex while the leader probes the follower's log; otherwise 0. A voter that has started from an old
    /// copy of its disk can vote twice in one term, and then an index and a term no longer identify an entry.
    /// </summary>
    public ulong PrevLogHash { get; init; }

    /// <summary>Whether <see cref="PrevLogHash"/> depends on the order of a command's bytes, as it does from format 5 on.</summary>
    internal bool IsHashOrdered { get; init; }

    /// <summary>The last committed digest, if it comes after these entries. The follower need not check the earlier ones.</summary>
    internal DigestPosition LaterDigest { get; init; }

    /// <summary>A part of the entry after PrevLogIndex, or null. Such a request has no entries, so it is also a heartbeat.</summary>
    internal EntryPart? Part { get; init; }

    /// <summary>The entries that the request carries, in whole or in part.</summary>
    internal IReadOnlyList<LogEntry> Carried => Part is { } part ? [part.Entry] : Entries;

    /// <summary>A count of the bytes that the leader has sent so far, or 0. The reply echoes it, to show that they have arrived.</summary>
    internal long Position { get; init; }

    /// <summary>The last entry on the leader's disk. It is the leader's <see cref="Promise"/>, because a leader sends no replies.</summary>
    internal LogIndex LeaderDurable { get; init; }
}
