namespace AkkaRaft.Core.Leader;

/// <summary>The leader's commit rule (Raft paper, sections 5.3 and 5.4.2, figure 8).</summary>
internal sealed class LeaderCommits(ServerState state, ProgressTracker progress, ProposalTracker proposals, LogLease lease)
{
    /// <summary>
    /// Commits up to the last entry that a quorum has on disk, if it is from the current term and earlier leases have expired. Returns
    /// whether the commit index advanced.
    /// </summary>
    public bool Advance()
    {
        var reached = progress.QuorumMatch;
        if (reached <= state.Commits.CommitIndex
            || !state.Rules.MayCommit(state.Log.TermAt(reached), state.Term.CurrentTerm)
            || !lease.MayCommit)
        {
            return false;
        }

        state.Commits.CommitTo(reached, proposals);
        lease.NoteCommitted();
        return true;
    }
}
