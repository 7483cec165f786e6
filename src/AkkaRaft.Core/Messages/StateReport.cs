using System.Diagnostics.CodeAnalysis;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Messages;

/// <summary>
/// A member's report on its state machine. Reports travel outside the log, and speak only of committed entries. So they need no term.
/// </summary>
/// <param name="From">The member that reports.</param>
/// <param name="To">The recipient.</param>
/// <param name="History">The sender's history. Indexes are comparable only within one history.</param>
/// <param name="LastApplied">The last entry that it has applied or left out.</param>
/// <param name="FailedAt">The entry that it has failed to apply, or 0.</param>
/// <param name="LatestRulesVersion">The latest version of the rules that its code supports.</param>
/// <param name="WantsReply">Whether it asks for the recipient's report.</param>
[Experimental("RAFT100")]
public sealed record StateReport(
    ServerId From, ServerId To, long History, LogIndex LastApplied, LogIndex FailedAt, int LatestRulesVersion, bool WantsReply)
{
    /// <summary>The sender's commit index.</summary>
    public LogIndex CommitIndex { get; init; }

    /// <summary>The first entry that it has left out by a decision that comes after <see cref="LastApplied"/>, or 0.</summary>
    public LogIndex FirstLeftOut { get; init; }

    /// <summary>Whether it no longer expects the servers to get past <see cref="FailedAt"/> by themselves.</summary>
    public bool HasHalted { get; init; }

    /// <summary>Set if the sender agrees to leave out <see cref="FailedAt"/>.</summary>
    public FailureWitness? Witness { get; init; }
}

/// <summary>A server whose <c>Apply</c> has thrown at an entry, and that has not applied that entry since it started.</summary>
/// <param name="Server">The server.</param>
/// <param name="IsFirstAttempt">Whether it received the entry after it started, so that it has never applied it.</param>
/// <param name="Code">Its <see cref="StateMachineProfile.Code"/>.</param>
[Experimental("RAFT100")]
public sealed record FailureWitness(ServerId Server, bool IsFirstAttempt, long Code);
