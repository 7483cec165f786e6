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
}

/// <summary>
/// Answers an <see cref="AppendEntries"/>. A success is sent only after the acknowledged entries are durable. A request from an earlier
/// term is rejected with all indexes set to 0.
/// </summary>
/// <param name="From">The follower.</param>
/// <param name="To">The leader.</param>
/// <param name="Term">The follower's current term.</param>
/// <param name="HeartbeatSequence">The request's sequence, or 0 if the request was from an earlier term.</param>
/// <param name="Success">Whether the follower's log held the entry at the request's PrevLogIndex and PrevLogTerm.</param>
/// <param name="MatchIndex">On success: the last durable index that matches the leader's log, up to the request's last entry.</param>
/// <param name="RejectedIndex">On rejection: the request's PrevLogIndex, so that the leader can ignore stale rejections.</param>
/// <param name="ConflictIndex">
/// On rejection: the index of the follower's last entry with an index of at most PrevLogIndex and a term of at most PrevLogTerm. The logs
/// cannot match beyond that entry, so the leader can skip whole terms (Raft paper, section 5.3).
/// </param>
/// <param name="ConflictTerm">On rejection: the follower's term at <paramref name="ConflictIndex"/>.</param>
public sealed record AppendEntriesReply(
    ServerId From,
    ServerId To,
    Term Term,
    long HeartbeatSequence,
    bool Success,
    LogIndex MatchIndex,
    LogIndex RejectedIndex,
    LogIndex ConflictIndex,
    Term ConflictTerm) : RaftMessage(From, To, Term)
{
    /// <summary>The follower's <see cref="RaftOptions.Priority"/>.</summary>
    public int Priority { get; init; }

    /// <summary>How well the follower would do as the leader.</summary>
    public Fitness Fitness { get; init; }
}
