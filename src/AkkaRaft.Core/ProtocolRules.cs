namespace AkkaRaft.Core;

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

    // The remaining members are hooks that let the simulator inject bugs. Some take parameters that only a broken override uses.

    /// <summary>Whether the core asserts its invariants. Broken rules turn this off, so that the simulator has to find the bug.</summary>
    public virtual bool AreAsserted => true;

    public virtual bool ChecksIncarnations => true;

    public virtual bool ChecksHistories => true;

    public virtual bool MayForm(int confirmed, int members) => confirmed == members;

    public virtual bool ListensBeforeForming => true;

    public virtual bool StopsSecondCluster => true;

    public virtual bool KeepsWorkingHistory => true;

    public virtual bool HandsOverWhenUnfit => true;

    public virtual bool DeclinesWhenUnfit => true;

    public virtual bool ReportsStrain => true;

    public virtual bool ReadmitsAsLearner => true;

    public virtual bool LeaseEndsWithTransfer => true;

    /// <summary>The server to credit a vote to. This is the sender, so that each server counts once (Raft paper, section 5.2).</summary>
    public virtual ServerId Voter(
        ServerId from, bool granted, IReadOnlyDictionary<ServerId, bool> votes, ClusterConfiguration configuration) => from;

    public virtual LogIndex Acknowledged(LogIndex covered, LogIndex durableIndex) => covered;

    /// <summary>Called after a successful reply. A broken override lowers matchIndex, which the Raft paper forbids (figure 2).</summary>
    public virtual void AfterMatch(Progress peer, LogIndex matchIndex)
    {
    }

    public virtual bool MayAnswerAtOnce(bool hasLease) => hasLease;

    public virtual LogIndex NextToApply(LogIndex lastIssued) => lastIssued.Next;

    public virtual LogIndex LastToApply(SkipDecisions skips, LogIndex commitIndex, LogIndex known) => skips.LastToApply(commitIndex, known);

    public virtual bool StepsDownWithoutQuorum(RaftOptions options) => options.CheckQuorum;

    public virtual bool IsSuperseded(LogIndex snapshotIndex, LogIndex commitIndex) => snapshotIndex <= commitIndex;

    public virtual ClusterConfiguration QuorumConfiguration(ClusterConfiguration configuration) => configuration;

    public virtual bool IsLeaseValid(TimeSpan now, TimeSpan until) => now < until;

    public virtual bool MayReportSnapshot(Term askedTerm, Term currentTerm) => askedTerm == currentTerm;
}
