using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Log;

/// <summary>A journal record. Replaying the records in order rebuilds the persistent state (Raft paper, figure 2).</summary>
internal abstract record RaftEvent;

/// <summary>Starts the log with the initial configuration. Only term records can precede it.</summary>
internal sealed record Bootstrapped(ClusterConfiguration Configuration) : RaftEvent;

/// <summary>The current term and vote.</summary>
/// <param name="CurrentTerm">The latest term that the server has seen.</param>
/// <param name="VotedFor">The candidate that got the server's vote in this term, or null.</param>
/// <param name="History">The history id. 0 after a restore or recovery, until a new history starts.</param>
internal sealed record TermAndVote(Term CurrentTerm, ServerId? VotedFor, long History = 0) : RaftEvent;

/// <summary>One or more consecutive entries. They replace all existing entries at or after their first index.</summary>
internal sealed record EntriesAppended(IReadOnlyList<LogEntry> Entries) : RaftEvent
{
    /// <summary>Returns the index of the first entry, without decoding <see cref="StoredEntries"/>.</summary>
    public LogIndex GetFirstIndex() => Entries is StoredEntries stored ? stored.FirstIndex : Entries[0].Index;

    /// <summary>Returns the approximate size in bytes, without decoding <see cref="StoredEntries"/>.</summary>
    public long GetSizeBytes() => Entries is StoredEntries stored ? stored.SizeBytes : Entries.Sum(entry => (long)entry.SizeBytes);
}

/// <summary>Records a durable snapshot. The term, vote and history are rewritten with it, so older records can be trimmed.</summary>
/// <param name="Snapshot">The snapshot.</param>
/// <param name="Installed">
/// Whether the snapshot replaces the whole log. True if it came from the leader and the local log did not contain the snapshot's last entry
/// (Raft paper, section 7).
/// </param>
internal sealed record SnapshotRecorded(SnapshotMetadata Snapshot, bool Installed) : RaftEvent
{
    /// <summary>
    /// Whether this snapshot replaces the last recorded one, which was unreadable when the server started. The one before that remains
    /// the fallback.
    /// </summary>
    public bool ReplacesLast { get; init; }
}
