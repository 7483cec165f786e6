namespace AkkaRaft.Core.Messages;

/// <summary>
/// A member's report on its state machine. Reports travel outside the log and the term rule, and speak only of committed entries.
/// </summary>
/// <param name="From">The member that reports.</param>
/// <param name="To">The recipient.</param>
/// <param name="History">The sender's history. Indexes are comparable only within one history.</param>
/// <param name="LastApplied">The last entry that it has applied or skipped.</param>
/// <param name="FailedAt">The entry that it has failed to apply, or 0.</param>
/// <param name="LatestVersion">The latest version of the state machine that its code supports.</param>
/// <param name="WantsReply">Whether it asks for the recipient's report.</param>
internal sealed record StateReport(
    ServerId From, ServerId To, long History, LogIndex LastApplied, LogIndex FailedAt, int LatestVersion, bool WantsReply)
{
    /// <summary>The sender's commit index.</summary>
    public LogIndex CommitIndex { get; init; }

    /// <summary>The index of the sender's latest configuration, or of the snapshot that covers it.</summary>
    public LogIndex ConfigurationIndex { get; init; }

    /// <summary>The sender's term.</summary>
    public Term Term { get; init; }

    /// <summary>The id of the sender's <see cref="Replicated.AppliedMark"/>.</summary>
    public long MarkId { get; init; }

    /// <summary>The term of <see cref="LastApplied"/>, or 0 if it is unknown.</summary>
    public Term LastAppliedTerm { get; init; }

    /// <summary>The last entry that the sender has skipped, or has a decision about.</summary>
    public LogIndex LastSkipped { get; init; }

    /// <summary>The last entry that the sender knows a leader has applied or skipped.</summary>
    public LogIndex LeaderApplied { get; init; }

    /// <summary>The last entry that the sender has passed to its state machine, or 0 if that has ended.</summary>
    public LogIndex LastIssued { get; init; }

    /// <summary>Whether its state machine waits at <see cref="FailedAt"/>, with no skip, snapshot or retry on its way.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>Whether the sender is stopping, and asks its leader to log a digest first.</summary>
    public bool WantsDigest { get; init; }

    /// <summary>Set if it has failed because its state contradicts the digest at <see cref="FailedAt"/>.</summary>
    public Divergence? Divergence { get; init; }
}
