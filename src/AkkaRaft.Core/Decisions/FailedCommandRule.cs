using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// Decides whether a leader may leave out a committed entry at which the state machine has thrown an exception. The Raft paper assumes
/// that applying never fails.
/// </summary>
/// <remarks>
/// A majority must have failed, or the fault is local. That is not enough: a leader answers as soon as it has applied a command itself, so
/// a former leader with other code may have reported success. After a bad deployment, all servers can even fail at an entry that is days
/// old. So each leader records its code and its progress in the log.
/// </remarks>
internal static class FailedCommandRule
{
    /// <param name="state">The server that has failed.</param>
    /// <param name="failure">Its failure.</param>
    /// <param name="witnesses">The servers that have failed at the same entry, including this one.</param>
    /// <param name="isUnanswered">
    /// Whether the command's client has sent it again in the leader's term. That client ignores the answers of earlier leaders.
    /// </param>
    public static FailureVerdict Judge(ServerState state, EntryFailure failure, IReadOnlyList<FailureWitness> witnesses, bool isUnanswered)
    {
        if (!AreMajority(state.Configuration, witnesses))
        {
            return FailureVerdict.NoMajority;
        }

        if (!state.Hooks.ProtectsSuccesses)
        {
            return FailureVerdict.LeaveOut;
        }

        // Only a snapshot removes an entry from the log, so a server has applied it in either case. This needs no trust in the code.
        var wasApplied = failure.Index <= state.LeaderApplied && state.Hooks.HeedsLeadersProgress;
        if (wasApplied || failure.Index <= state.Log.LastIncludedIndex)
        {
            return FailureVerdict.MayHaveSucceeded;
        }

        // The same code throws at the same command, so none of the leaders can have gone past the entry.
        if (CodesSince(state.Log, failure).All(code => code != 0 && witnesses.Any(witness => witness.Code == code)))
        {
            return FailureVerdict.LeaveOut;
        }

        // A leader with other code is gone, as in an upgrade. A timer has no client that it could have answered. In both cases, later
        // commands may have built on the entry if a majority once applied it.
        var hasNoSuccess = isUnanswered || state.Log[failure.Index].Payload is FireTimer;
        return hasNoSuccess && AreMajority(state.Configuration, [.. witnesses.Where(witness => witness.IsFirstAttempt)])
            ? FailureVerdict.LeaveOut
            : FailureVerdict.MayHaveSucceeded;
    }

    private static bool AreMajority(ClusterConfiguration configuration, IReadOnlyList<FailureWitness> witnesses) =>
        Quorum.Reached(configuration, witnesses, static (all, voter) => all.Any(witness => witness.Server == voter) ? 1 : 0) == 1;

    /// <summary>
    /// The code of each leader that may have applied the entry and answered a client. A leader answers only after it has committed the
    /// no-op of its term, so that entry is in the log.
    /// </summary>
    private static IEnumerable<long> CodesSince(RaftLog log, EntryFailure failure)
    {
        yield return failure.LeaderCode;
        var term = log.TermAt(failure.Index);
        while (term < log.LastTerm)
        {
            var first = log[log.LastIndexWithTermAtMost(term, log.LastIndex)!.Value.Next];
            term = first.Term;

            // A restore or a recovery writes a configuration in a term that had no leader.
            if (first.Payload is NoOp noOp)
            {
                yield return noOp.LeaderCode;
            }
        }
    }
}

/// <summary>The result of <see cref="FailedCommandRule.Judge"/>.</summary>
internal enum FailureVerdict
{
    /// <summary>Too few servers have failed so far.</summary>
    NoMajority,

    /// <summary>A client may have been told that the command succeeded. Only an operator can skip it.</summary>
    MayHaveSucceeded,

    /// <summary>The leader may propose a <see cref="SkipEntry"/> with the error.</summary>
    LeaveOut,
}
