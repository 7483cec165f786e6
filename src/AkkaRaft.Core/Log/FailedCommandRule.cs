using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Log;

/// <summary>
/// Decides whether a leader may leave out a committed entry at which the state machine has thrown an exception. The Raft paper assumes
/// that applying never fails.
/// </summary>
/// <remarks>
/// A majority must have failed, or the fault is local. That is not enough: a leader answers as soon as it has applied a command itself, so
/// a former leader with other code may have reported success. After a bad deployment, all servers can even fail at an entry that is days
/// old. So somebody must know that no client has seen a success: either all leaders since the entry, or the client.
/// </remarks>
public static class FailedCommandRule
{
    /// <summary>Judges an entry on the leader.</summary>
    /// <param name="leader">The server that would propose the <see cref="SkipEntry"/>.</param>
    /// <param name="index">The entry.</param>
    /// <param name="witnesses">The servers that have failed at it, including the leader.</param>
    /// <param name="isUnanswered">
    /// Whether the command's client has sent it again in the leader's term. That client ignores the answers of earlier leaders.
    /// </param>
    public static FailureVerdict Judge(RaftServer leader, LogIndex index, IReadOnlyList<FailureWitness> witnesses, bool isUnanswered)
    {
        ArgumentNullException.ThrowIfNull(leader);
        if (!AreMajority(leader.Configuration, witnesses))
        {
            return FailureVerdict.NoMajority;
        }

        // Only a snapshot removes an entry from the log. Another server has applied it, and the witnesses' reports are outdated.
        if (index <= leader.LastIncludedIndex)
        {
            return FailureVerdict.MayHaveSucceeded;
        }

        if (TermsSince(leader, index).All(term => witnesses.Any(witness => witness.LedTerms.Contains(term))))
        {
            return FailureVerdict.LeaveOut;
        }

        // A timer has no client. In both cases, later commands may have built on the entry if a majority once applied it.
        var hasNoSuccess = isUnanswered || leader.EntryAt(index)?.Payload is FireTimer;
        return hasNoSuccess && AreMajority(leader.Configuration, [.. witnesses.Where(witness => witness.IsFirstAttempt)])
            ? FailureVerdict.LeaveOut
            : FailureVerdict.MayHaveSucceeded;
    }

    private static bool AreMajority(ClusterConfiguration configuration, IReadOnlyList<FailureWitness> witnesses) =>
        Quorum.Reached(configuration, witnesses, static (all, voter) => all.Any(witness => witness.Server == voter) ? 1 : 0) == 1;

    /// <summary>A leader answers only for entries of its own term: the command itself, or a retry that comes later in the log.</summary>
    private static IEnumerable<Term> TermsSince(RaftServer leader, LogIndex index)
    {
        var last = Term.Zero;
        for (; last < leader.CurrentTerm && leader.EntryAt(index) is { } entry; index = index.Next)
        {
            if (entry.Term != last)
            {
                last = entry.Term;
                yield return last;
            }
        }
    }
}

/// <summary>A server that has failed at an entry without changing its state, and has not applied that entry since it started.</summary>
/// <param name="Server">The server.</param>
/// <param name="IsFirstAttempt">Whether it received the entry after it started, so that it has never applied it.</param>
/// <param name="LedTerms">The latest terms in which it has been the leader since it started.</param>
public sealed record FailureWitness(ServerId Server, bool IsFirstAttempt, IReadOnlyList<Term> LedTerms);

/// <summary>The result of <see cref="FailedCommandRule.Judge"/>.</summary>
public enum FailureVerdict
{
    /// <summary>Too few servers have failed so far.</summary>
    NoMajority,

    /// <summary>A client may have been told that the command succeeded. Only an operator can skip it.</summary>
    MayHaveSucceeded,

    /// <summary>The leader may propose a <see cref="SkipEntry"/> with the error.</summary>
    LeaveOut,
}
