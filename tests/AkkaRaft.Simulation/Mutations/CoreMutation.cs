namespace AkkaRaft.Core;

/// <summary>The bugs that the simulator puts into a copy of the core on purpose, to prove that it would find them.</summary>
internal enum CoreMutation
{
    /// <summary>The protocol as it should be.</summary>
    None,

    /// <summary>An entry of an earlier term commits by counting (against section 5.4.2).</summary>
    CommitEarlierTerm,

    /// <summary>A vote that arrives twice counts twice.</summary>
    CountVoteTwice,

    /// <summary>A restarted server forgets its vote. The simulation erases it.</summary>
    ForgetVoteAtRestart,

    /// <summary>Votes and append replies go out before what they promise is durable.</summary>
    AnswerBeforeWrite,

    /// <summary>A follower appends after an entry whose term differs from the one in the leader's log.</summary>
    SkipLogCheck,

    /// <summary>A voter does not compare logs (against section 5.4.1).</summary>
    SkipUpToDateCheck,

    /// <summary>A late answer lowers a follower's match index. It shows in the server's status and in nothing else.</summary>
    LetMatchFall,

    /// <summary>A stale request whose entries are a prefix of the log truncates the entries after them.</summary>
    CutOnPrefix,

    /// <summary>A leader serves reads without asking a quorum.</summary>
    ReadWithoutQuorum,

    /// <summary>The last applied entry is handed to the state machine again.</summary>
    ApplyTwice,

    /// <summary>A leader counts its own entries before they are durable.</summary>
    LeaderCountsUnwrittenEntries,

    /// <summary>A follower acknowledges all that it holds instead of what the request covered.</summary>
    AcknowledgeBeyondRequest,

    /// <summary>A leader that gets no replies does not step down.</summary>
    KeepLeadingWithoutQuorum,

    /// <summary>A snapshot is installed over a log that has committed more.</summary>
    InstallOverNewerCommit,

    /// <summary>A joint configuration decides by the majority of its new voters alone (against dissertation, section 4.3).</summary>
    DecideByOneMajority,

    /// <summary>Learners count as voters.</summary>
    CountLearners,

    /// <summary>A learner that campaigns counts its own vote. No other server counts it.</summary>
    LearnerCountsOwnVote,

    /// <summary>A leader's lease never expires.</summary>
    LeaseWithoutBound,

    /// <summary>A lease stays valid after the leader has sent TimeoutNow.</summary>
    LeaseOutlivesTransfer,

    /// <summary>A configuration takes effect when it is committed, not when it is appended (against section 4.1).</summary>
    ChangeAtCommit,

    /// <summary>Incarnations are ignored: a server that lost its data votes and counts toward quorums.</summary>
    IgnoreIncarnations,

    /// <summary>A snapshot leaves the clients' sessions out.</summary>
    SnapshotWithoutSessions,

    /// <summary>A follower reports snapshot progress to a new leader with a heartbeat round of the previous leader.</summary>
    AnswerFormerLeadersRound,

    /// <summary>A follower suspects its leader when their connection closes, although the leader may rely on a lease.</summary>
    DoubtLeaderDespiteLease,

    /// <summary>A cluster is formed as soon as a majority of its members has confirmed that it has no data.</summary>
    FormWithMajority,

    /// <summary>Servers do not refuse messages of other histories.</summary>
    IgnoreHistories,

    /// <summary>A member that lost its data keeps its vote, and does not have to catch up first.</summary>
    ReadmitAsVoter,

    /// <summary>A server applies a committed entry before it has the later decision to skip it.</summary>
    ApplyBeforeSkip,

    /// <summary>A snapshot leaves out the version of the state machine.</summary>
    SnapshotWithoutVersion,

    /// <summary>Empty servers trust their list of members, and form a cluster without listening for one that has grown.</summary>
    FormWithoutListening,

    /// <summary>A cluster that was formed by mistake continues after it has met the older one.</summary>
    SecondClusterContinues,

    /// <summary>Clients move to the newest history that they see.</summary>
    ClientFollowsNewestHistory,

    /// <summary>A leader whose state machine hangs keeps leading.</summary>
    UnhealthyLeaderStays,

    /// <summary>A follower whose state machine hangs accepts leadership.</summary>
    UnhealthyFollowerTakesOver,

    /// <summary>A slow leader hands over to a follower that is almost as slow.</summary>
    HandOverToEquallySlow,

    /// <summary>A leader takes one slow call for a hang.</summary>
    HandOverAfterOneCall,

    /// <summary>A candidate ignores the votes that arrive after its timeout.</summary>
    DiscardLateVotes,

    /// <summary>The start check holds the promises of a server's present run against the disk that it has started from.</summary>
    HoldOwnRunAgainstDisk,

    /// <summary>After a cold start, a server votes without waiting for the other voters.</summary>
    VoteAtColdStart,

    /// <summary>A server that has cut a write off its journal waits no longer than any other.</summary>
    VoteAfterCut,

    /// <summary>A leader activates a new version without waiting for silent members.</summary>
    ActivateWithoutAll,

    /// <summary>A server goes on although its digest differs from the leader's.</summary>
    IgnoreDigests,

    /// <summary>A server passes the leader's digest while its own is still being computed.</summary>
    PassDigestUncomputed,

    /// <summary>A server takes a snapshot between a comparison and its digest, so a restart forgives it.</summary>
    SnapshotWhileComparing,

    /// <summary>A replay does not check the last digest.</summary>
    CheckNoReplay,

    /// <summary>The replicated time follows a leader whose clock is behind. This fault and all below need acts.</summary>
    TimeGoesBack,

    /// <summary>Each entry that fires a timer does so, even if none is due.</summary>
    FireTimerEarly,

    /// <summary>A periodic timer fires once for each period that it has missed.</summary>
    PeriodicTimerCatchesUp,

    /// <summary>A snapshot leaves out the timers.</summary>
    SnapshotWithoutTimers,

    /// <summary>A command that is skipped keeps its timers and events.</summary>
    FailedCommandActs,

    /// <summary>A mutable state keeps what a command has changed before it threw.</summary>
    KeepChangedState,

    /// <summary>A leader skips a command although a member reports its success.</summary>
    IgnoreKnownSuccess,

    /// <summary>A leader skips a command without waiting for the former leaders' reports.</summary>
    IgnoreFormerLeaders,

    /// <summary>A snapshot leaves out the code of the leader, so that nobody can vouch for the rest of its term.</summary>
    SnapshotWithoutLeaderBuildId,

    /// <summary>A server treats a second decision about an entry as proof that it has not skipped the entry.</summary>
    StopAtRepeatedDecision,

    /// <summary>A server does not store how far it has applied, and denies its successes after a restart.</summary>
    ForgetMarkAtRestart,

    /// <summary>A follower applies an entry before its leader has.</summary>
    ApplyBeforeTheLeader,
}
