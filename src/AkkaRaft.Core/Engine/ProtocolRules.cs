using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Engine;

/// <summary>The protocol's rules as virtual members. The simulator substitutes broken versions to prove that it finds bugs.</summary>
internal class ProtocolRules
{
    public static readonly ProtocolRules Correct = new();

    /// <summary>Election restriction: the candidate's log must be at least as up-to-date as ours (Raft paper, section 5.4.1).</summary>
    public virtual bool IsUpToDate(RaftLog log, LogIndex lastLogIndex, Term lastLogTerm) =>
        lastLogTerm > log.LastTerm || (lastLogTerm == log.LastTerm && lastLogIndex >= log.LastIndex);

    /// <summary>Log matching: a follower appends only if it has the previous entry with the same term (Raft paper, section 5.3).</summary>
    public virtual bool HasPrevious(RaftLog log, LogIndex prevLogIndex, Term prevLogTerm) =>
        prevLogIndex < log.LastIncludedIndex || log.Holds(prevLogIndex, prevLogTerm);

    /// <summary>Whether the log already has this entry. A duplicate must not truncate the log (Raft paper, section 5.3).</summary>
    public virtual bool AlreadyHas(RaftLog log, LogEntry entry) =>
        entry.Index <= log.LastIncludedIndex || log.Holds(entry.Index, entry.Term);

    /// <summary>
    /// Commit rule: a leader counts replicas only for entries from its current term (Raft paper, section 5.4.2, figure 8).
    /// </summary>
    public virtual bool MayCommit(Term entryTerm, Term currentTerm) => entryTerm == currentTerm;

    /// <summary>Whether a message must wait for a write that is not durable yet (Raft paper, figure 2).</summary>
    public virtual bool MustWait(long neededSequence, long durableSequence) => neededSequence > durableSequence;

    /// <summary>The leader's own match index. Only its durable entries count toward a quorum (dissertation, section 10.2.1).</summary>
    public virtual LogIndex OwnMatch(LogIndex durableIndex, LogIndex lastIndex) => durableIndex;

    /// <summary>The latest configuration in the log applies, committed or not (dissertation, section 4.1).</summary>
    public virtual ClusterConfiguration ConfigurationInForce(ServerState state) => state.Configurations.Latest;

    /// <summary>
    /// Whether a lost connection may trigger an early election. Pre-vote must be on, so that a live leader is not disrupted. Lease reads
    /// must be off, because they rely on every server waiting out the election timeout (dissertation, section 6.4.1).
    /// </summary>
    public virtual bool MayDoubtLeader(RaftOptions options) => options.PreVote && !options.LeaseReads;

    /// <summary>Check-quorum: whether a leader that hears from no quorum steps down (dissertation, section 6.2).</summary>
    public virtual bool StepsDownWithoutQuorum(RaftOptions options) => options.CheckQuorum;

    /// <summary>A lease ends at a fixed time on the leader's clock (dissertation, section 6.4.1).</summary>
    public virtual bool IsLeaseValid(TimeSpan now, TimeSpan until) => now < until;

    /// <summary>Each entry is applied once, in log order (Raft paper, section 5.3).</summary>
    public virtual LogIndex NextToApply(LogIndex lastIssued) => lastIssued.Next;

    /// <summary>A server applies entries up to the commit index, but stops before one that it may yet have to skip.</summary>
    public virtual LogIndex LastToApply(SkipDecisions skips, LogIndex commitIndex, LogIndex known) =>
        skips.LastToApply(commitIndex, known);

    /// <summary>A snapshot of entries that are already committed must not take the state back (Raft paper, section 7).</summary>
    public virtual bool IsSuperseded(LogIndex snapshotIndex, LogIndex commitIndex) => snapshotIndex <= commitIndex;

    /// <summary>A reply echoes a heartbeat sequence, which means nothing to the leader of a later term.</summary>
    public virtual bool MayReportSnapshot(Term askedTerm, Term currentTerm) => askedTerm == currentTerm;

    /// <summary>Forming a cluster needs every member, not a majority. A silent member may hold the only copy of the data.</summary>
    public virtual bool MayForm(int confirmed, int members) => confirmed == members;
}
