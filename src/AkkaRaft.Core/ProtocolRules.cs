namespace AkkaRaft.Core;

/// <summary>The protocol's decisions, one member each. The simulator overrides them with wrong ones to prove that it finds bugs.</summary>
internal class ProtocolRules
{
    public static readonly ProtocolRules Correct = new();

    /// <summary>Off when a rule is overridden, so that the simulator's own checks must find the bug.</summary>
    public virtual bool AreAsserted => true;

    public virtual bool ChecksIncarnations => true;

    public virtual bool ChecksHistories => true;

    public virtual bool MayForm(int confirmed, int members) => confirmed == members;

    public virtual bool ReadmitsAsLearner => true;

    public virtual bool LeaseEndsWithTransfer => true;

    /// <summary>Commit rule: a leader counts replicas only for entries from its current term (section 5.4.2, figure 8).</summary>
    public virtual bool MayCommit(Term entryTerm, Term currentTerm) => entryTerm == currentTerm;

    /// <summary>Each server's vote counts once (section 5.2).</summary>
    public virtual ServerId Voter(
        ServerId from, bool granted, IReadOnlyDictionary<ServerId, bool> votes, ClusterConfiguration configuration) => from;

    /// <summary>A message waits until what it promises is durable (figure 2).</summary>
    public virtual bool MustWait(long neededSequence, long durableSequence) => neededSequence > durableSequence;

    /// <summary>Log matching: a follower appends only if it has the previous entry with the same term (section 5.3).</summary>
    public virtual bool HasPrevious(RaftLog log, LogIndex prevLogIndex, Term prevLogTerm) =>
        prevLogIndex < log.LastIncludedIndex || log.Holds(prevLogIndex, prevLogTerm);

    /// <summary>A duplicate entry must not truncate the log (section 5.3).</summary>
    public virtual bool AlreadyHas(RaftLog log, LogEntry entry) =>
        entry.Index <= log.LastIncludedIndex || log.Holds(entry.Index, entry.Term);

    /// <summary>Election restriction: the candidate's log must be at least as up-to-date as the voter's (section 5.4.1).</summary>
    public virtual bool IsUpToDate(RaftLog log, LogIndex lastLogIndex, Term lastLogTerm) =>
        lastLogTerm > log.LastTerm || (lastLogTerm == log.LastTerm && lastLogIndex >= log.LastIndex);

    public virtual LogIndex Acknowledged(LogIndex covered, LogIndex durableIndex) => covered;

    /// <summary>Does nothing, because matchIndex increases monotonically (figure 2).</summary>
    public virtual void AfterMatch(Progress peer, LogIndex matchIndex)
    {
    }

    public virtual bool MayAnswerAtOnce(bool hasLease) => hasLease;

    public virtual LogIndex NextToApply(LogIndex lastIssued) => lastIssued.Next;

    public virtual LogIndex LastToApply(SkipDecisions skips, LogIndex commitIndex, LogIndex known) => skips.LastToApply(commitIndex, known);

    /// <summary>A leader counts only its durable entries toward a quorum (dissertation, section 10.2.1).</summary>
    public virtual LogIndex OwnMatch(LogIndex durableIndex, LogIndex lastIndex) => durableIndex;

    public virtual bool StepsDownWithoutQuorum(RaftOptions options) => options.CheckQuorum;

    public virtual bool IsSuperseded(LogIndex snapshotIndex, LogIndex commitIndex) => snapshotIndex <= commitIndex;

    public virtual ClusterConfiguration QuorumConfiguration(ClusterConfiguration configuration) => configuration;

    /// <summary>The latest configuration in the log applies, committed or not (dissertation, section 4.1).</summary>
    public virtual ClusterConfiguration ConfigurationInForce(ServerState state) => state.Configurations.Latest;

    public virtual bool IsLeaseValid(TimeSpan now, TimeSpan until) => now < until;

    /// <summary>
    /// Whether a lost connection may trigger an early election. This needs pre-vote to protect a live leader. It is unsafe with heartbeat
    /// leases, which require every server to wait out the election timeout (dissertation, section 6.4.1).
    /// </summary>
    public virtual bool MayDoubtLeader(RaftOptions options) => options.PreVote && !options.LeaseReads;

    public virtual bool MayReportSnapshot(Term askedTerm, Term currentTerm) => askedTerm == currentTerm;
}
