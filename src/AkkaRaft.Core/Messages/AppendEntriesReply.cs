namespace AkkaRaft.Core.Messages;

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
    /// <summary>The follower's <see cref="ProtocolOptions.Priority"/>.</summary>
    public int Priority { get; init; }

    /// <summary>How well the follower would do as the leader.</summary>
    public HealthLevel HealthLevel { get; init; }

    /// <summary>The id of the follower's build, or 0 if it is unknown.</summary>
    public long BuildId { get; init; }

    /// <summary>On success: the request's <see cref="AppendEntries.Position"/>.</summary>
    internal long Position { get; init; }

    /// <summary>The sender's wall clock in UTC, or the default value if its state machine does not use the time.</summary>
    internal DateTime Clock { get; init; }
}
