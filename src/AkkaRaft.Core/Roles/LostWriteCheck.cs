using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>
/// Stops a follower whose leader lacks committed entries. Raft rules that out (Leader Completeness, section 5.4.3), unless a voter has
/// started from an old copy of its disk. This follower may then have the only copy of acknowledged writes.
/// </summary>
internal static class LostWriteCheck
{
    public static void Check(ServerState state, AppendEntries request)
    {
        var committed = LastCommitted(state);
        Check(state, committed, request.PrevLogIndex, request.PrevLogTerm);

        // The old copy has also forgotten its vote, so one term can have had two leaders. Only the content tells their entries apart.
        if (HasAnotherPrevious(state.Log, request))
        {
            throw request.PrevLogIndex <= committed ? Loss(state, committed, request.PrevLogIndex) : PossibleLoss(state, request);
        }

        for (var i = 0; i < request.Entries.Count && request.Entries[i].Index <= committed; i++)
        {
            var entry = request.Entries[i];
            Check(state, committed, entry.Index, entry.Term);
            if (state.Log.HasEntry(entry.Index) && Differ(state.Log[entry.Index].Payload, entry.Payload))
            {
                throw Loss(state, committed, entry.Index);
            }
        }
    }

    public static void Check(ServerState state, InstallSnapshot request) =>
        Check(state, LastCommitted(state), request.Snapshot.LastIncludedIndex, request.Snapshot.LastIncludedTerm);

    /// <summary>The last entry of this log that is known to be committed. The commit index alone does not survive a restart.</summary>
    private static LogIndex LastCommitted(ServerState state)
    {
        // A follower applies entries before its own sync, so the log may lack the marked one.
        var (term, index) = state.Machine.Profile.Mark.Committed;
        return index > state.Commits.CommitIndex && state.Log.Holds(index, term) ? index : state.Commits.CommitIndex;
    }

    /// <summary>Checks an entry of the leader's log. Terms never fall within a log, so that works even for a compacted entry.</summary>
    private static void Check(ServerState state, LogIndex committed, LogIndex index, Term term)
    {
        var nearest = LogIndex.Max(state.Log.LastIncludedIndex, LogIndex.Min(index, committed));
        var own = state.Log.TermAt(nearest);
        if ((index <= nearest && term > own) || (index >= nearest && term < own))
        {
            throw Loss(state, committed, index);
        }
    }

    private static bool HasAnotherPrevious(RaftLog log, AppendEntries request) =>
        request.PrevLogHash != 0
        && log.HasEntry(request.PrevLogIndex)
        && log.TermAt(request.PrevLogIndex) == request.PrevLogTerm
        && log.HashAt(request.PrevLogIndex, request.IsHashOrdered) != request.PrevLogHash;

    private static bool Differ(EntryPayload own, EntryPayload other) =>
        own is NoOp or Command or SessionCommand or OpenSession ? own != other : own.GetType() != other.GetType();

    private static InvariantViolationException Loss(ServerState state, LogIndex committed, LogIndex index) => Stop(
        $"{state.Id} has acknowledged writes that the other members have lost: it has the committed entries up to {committed}, but entry"
        + $" {index} of the leader {state.Term.Leader} contradicts them");

    /// <summary>
    /// The follower cannot simply replace the entry. Its former leader may have committed it, and earlier entries may differ too.
    /// </summary>
    private static InvariantViolationException PossibleLoss(ServerState state, AppendEntries probe) => Stop(
        $"{state.Id} may have acknowledged writes that the other members lack: the leader {state.Term.Leader} has another entry"
        + $" {probe.PrevLogIndex} of term {probe.PrevLogTerm}, and it is not known whether either was committed");

    private static InvariantViolationException Stop(string verdict) => new(verdict) { IsLostWrite = true };
}
