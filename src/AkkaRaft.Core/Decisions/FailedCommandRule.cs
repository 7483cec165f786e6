using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// Decides whether a leader may skip a committed entry at which its state machine has thrown an exception. The Raft paper assumes
/// that applying never fails.
/// </summary>
/// <remarks>
/// A leader answers as soon as it has applied a command itself, so the log cannot say that nobody has seen a success. Each leader since
/// the entry must say it, from its <see cref="AppliedMark"/>.
/// </remarks>
internal sealed class FailedCommandRule(ServerState state, EntryFailure failure)
{
    private LogIndex Index => failure.Index;

    public FailureVerdict Judge()
    {
        // Only a snapshot removes an entry from the log, so a server has applied it in that case too.
        if (WasApplied() || Index <= state.Log.LastIncludedIndex)
        {
            return FailureVerdict.Applied;
        }

        var reports = state.Reports.All.ToList();
        if (!Quorum.IsMajority(state.Configuration, [.. reports.Where(Agrees).Select(report => report.From)]))
        {
            return FailureVerdict.Undecided;
        }

        var unheard = LeadersSince().Where(leader => !reports.Exists(report => Denies(report, leader))).Select(each => each.NoOp).ToList();
        if (unheard.Count == 0)
        {
            return FailureVerdict.Failed;
        }

        // Without any mark, a restart would leave nothing to protect the last commands with, however long ago they succeeded.
        var mayPresume = !(state.Machine.Profile.ForgetsMark && state.Failures.IsInherited);

        // The same code throws at the same command, unless it depends on something else, such as a setting.
        var throwingCodes = reports.Where(Threw).Select(report => report.Code).ToList();
        if (mayPresume && unheard.TrueForAll(leader => leader.LeaderCode != 0 && throwingCodes.Contains(leader.LeaderCode)))
        {
            return FailureVerdict.PresumedFailed;
        }

        var areOnlySlow = unheard.TrueForAll(leader => state.Reports.Recent.Any(report => IsFrom(report, leader)));
        return areOnlySlow ? FailureVerdict.Undecided : FailureVerdict.LeaderUnheard;
    }

    public bool WasApplied() => Index <= state.LeaderApplied || state.Reports.All.Any(HasEverApplied);

    /// <summary>Whether a member has thrown too, or has other code and waits for the leader's outcome.</summary>
    public bool Agrees(StateReport report) => Threw(report) || state.Reports.IsHeldBefore(Index, report);

    /// <summary>Whether a member has applied the entry, in this run or an earlier one.</summary>
    /// <remarks>The member may have skipped the entry instead. A leader would have that decision, but a follower may not.</remarks>
    public bool HasEverApplied(StateReport report) => report.EverApplied >= Index
        && (state.Term.Role == RaftRole.Leader || report.LastSkipped < Index || state.Skips.About(report.LastSkipped) is not null);

    private static bool IsFrom(StateReport report, NoOp leader) => leader.LeaderMark != 0 && report.MarkId == leader.LeaderMark;

    private bool Threw(StateReport report) => report.FailedAt == Index && report.MaySkip;

    /// <summary>Whether a report proves that a term's leader has not reported a success, and never will.</summary>
    private bool Denies(StateReport report, LeaderOfTerm leader)
    {
        var hasFailed = report.Term >= leader.Term && report.FailedAt == Index;
        var hasMovedOn = report.Term > leader.Term && report.AnswersUpTo < Index;
        return IsFrom(report, leader.NoOp) && report.EverApplied < Index && (hasFailed || hasMovedOn);
    }

    /// <summary>The leader that appended the entry, and all later leaders in the log.</summary>
    /// <remarks>A leader answers only after it has committed the no-op of its term, so that entry is in the log.</remarks>
    private IEnumerable<LeaderOfTerm> LeadersSince()
    {
        var log = state.Log;
        var term = log.TermAt(Index);
        yield return new LeaderOfTerm(term, failure.Leader);
        while (term < log.LastTerm)
        {
            var first = log[log.LastIndexWithTermAtMost(term, log.LastIndex)!.Value.Next];
            term = first.Term;

            // A restore or a recovery writes a configuration in a term that had no leader.
            if (first.Payload is NoOp noOp)
            {
                yield return new LeaderOfTerm(term, noOp);
            }
        }
    }

    private readonly record struct LeaderOfTerm(Term Term, NoOp NoOp);
}

/// <summary>The result of <see cref="FailedCommandRule.Judge"/>.</summary>
internal enum FailureVerdict
{
    /// <summary>Too few members have reached the entry so far.</summary>
    Undecided,

    /// <summary>A server has applied the entry. Only an operator can skip it.</summary>
    Applied,

    /// <summary>A former leader may have applied the entry. It cannot be asked, and its code proves nothing.</summary>
    LeaderUnheard,

    /// <summary>A former leader cannot be asked, but its code has thrown at the entry on another server.</summary>
    PresumedFailed,

    /// <summary>No leader has applied the entry.</summary>
    Failed,
}
