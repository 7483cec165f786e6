using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// A leader's decision about a committed command at which its state machine has thrown. The Raft paper assumes that applying never fails.
/// </summary>
/// <remarks>
/// Only leaders try a command whose outcome is unknown, and they answer at once. So the command can be skipped if no former leader has
/// applied it, which each of them knows from its <see cref="AppliedMark"/>. A command of the current term has no former leaders. Without
/// that proof, the state machine halts: the same build may have succeeded with another setting.
/// </remarks>
internal sealed class FailedCommands(ServerState state, ProgressTracker followers, IOwnEntries log)
{
    /// <summary>Since when a former leader has not answered. It spans commands, so that a burst of them waits only once.</summary>
    private TimeSpan? _waitingSince;

    /// <summary>Appends the skip of a failed command, if it is due. Call this after each input.</summary>
    public void AppendDue()
    {
        if (state.Failures is { IsBlocked: true, IsKnownSuccess: false, Current: { } failure })
        {
            Decide(failure);
        }
    }

    private static bool IsFrom(StateReport report, FormerLeader leader) => report.MarkId != 0 && report.MarkId == leader.NoOp.LeaderMark;

    private void Decide(EntryFailure failure)
    {
        var reports = state.Reports.All.ToList();
        var withOutcome = reports.FindAll(report => report.LeaderApplied >= failure.Index);

        // This log has no skip, so the outcome is a success. Only a member in a later term can know of a skip that this log lacks.
        if (withOutcome.Exists(report => report.Term <= state.CurrentTerm))
        {
            state.Commits.LearnOutcomes(failure.Index);
        }

        if (withOutcome.Count > 0 || !state.Failures.MaySkip)
        {
            return;
        }

        var unheard = FormerLeaders(failure).Where(leader => !reports.Exists(report => Denies(report, leader))).ToList();
        if (unheard.Count == 0)
        {
            _waitingSince = null;
            log.TryAppend(new SkipEntry(failure.Index) { Error = failure.Error });
            return;
        }

        // An operator has decided about a covered entry. It halts only if a member is slow to agree.
        var isCovered = state.Failures.IsCovered;
        _waitingSince = isCovered ? state.Failures.Since : _waitingSince ?? state.Now;

        // A halted leader hands over, because its successor may be able to apply the command. If not, that one need not wait again.
        var hasWaited = state.Now - _waitingSince >= state.Options.MaxApplyDelay || (!isCovered && followers.Peers.Any(HasHaltedHere));
        if (hasWaited && AreAway(unheard, reports))
        {
            state.Failures.OnLeaderUnheard();
        }
    }

    private bool HasHaltedHere(Progress peer) =>
        peer.Contact.HealthLevel != HealthLevel.Healthy && state.Reports.Of(peer.Id)?.FailedAt == state.Failures.FailedAt;

    /// <summary>Whether a report that has no outcome also proves that a former leader will not try the entry later.</summary>
    private bool Denies(StateReport report, FormerLeader leader) =>
        IsFrom(report, leader) && report.Term > leader.Term && state.Reports.WillNotTry(report, state.Failures.FailedAt);

    /// <summary>Whether these leaders cannot be asked, and all members that can be asked have answered.</summary>
    private bool AreAway(List<FormerLeader> leaders, List<StateReport> reports)
    {
        // A member in an earlier term may still learn an outcome. Without a majority, it may be this leader that is away.
        var answers = reports.FindAll(report => report.Term == state.CurrentTerm);
        if (state.Failures.IsStarting || !Quorum.IsMajority(state.Configuration, [.. answers.Select(report => report.From)]))
        {
            return false;
        }

        // A former leader that responds is still working towards the entry, unless its state machine hangs.
        if (state.Now - _waitingSince < state.Options.HangTimeout)
        {
            answers.RemoveAll(report => leaders.Exists(leader => IsFrom(report, leader)));
        }

        return followers.Peers
            .Where(peer => state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMin)
            .All(peer => answers.Exists(report => report.From == peer.Id));
    }

    /// <summary>The leaders of the entry's term and of all later terms, except the current one.</summary>
    /// <remarks>A leader tries commands only after it has committed the no-op of its term, so that entry is in the log.</remarks>
    private IEnumerable<FormerLeader> FormerLeaders(EntryFailure failure)
    {
        var term = state.Log.TermAt(failure.Index);
        EntryPayload first = failure.Leader;
        while (term < state.CurrentTerm)
        {
            // A restore or a recovery writes a configuration in a term that had no leader.
            if (first is NoOp noOp)
            {
                yield return new FormerLeader(term, noOp);
            }

            var next = state.Log[state.Log.LastIndexWithTermAtMost(term, state.Log.LastIndex)!.Value.Next];
            term = next.Term;
            first = next.Payload;
        }
    }

    private readonly record struct FormerLeader(Term Term, NoOp NoOp);
}
