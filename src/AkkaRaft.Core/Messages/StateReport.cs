using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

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

    /// <summary>The sender's term.</summary>
    public Term Term { get; init; }

    /// <summary>The sender's <see cref="StateMachineProfile.BuildId"/>.</summary>
    public long BuildId { get; init; }

    /// <summary>The id of the sender's <see cref="AppliedMark"/>.</summary>
    public long MarkId { get; init; }

    /// <summary>The last entry that the sender has applied or skipped, in this run or an earlier one.</summary>
    public LogIndex EverApplied { get; init; }

    /// <summary>The last entry that the sender has skipped, in this run or an earlier one.</summary>
    public LogIndex LastSkipped { get; init; }

    /// <summary>The last entry that the sender knows a leader has applied or skipped.</summary>
    public LogIndex LeaderApplied { get; init; }

    /// <summary>The last entry that the sender has passed to its state machine, or 0 if that has ended.</summary>
    public LogIndex LastIssued { get; init; }

    /// <summary>Whether the failure at <see cref="FailedAt"/> is of a kind that the sender would skip as the leader.</summary>
    public bool MaySkip { get; init; }

    /// <summary>Whether its state machine waits at <see cref="FailedAt"/>, with no skip, snapshot or retry on its way.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>The commands that the sender has applied and the others have skipped, or null.</summary>
    /// <remarks>See <see cref="StateSummary.UnrecordedLoss"/>.</remarks>
    public CommandsLost? UnrecordedLoss { get; init; }
}
