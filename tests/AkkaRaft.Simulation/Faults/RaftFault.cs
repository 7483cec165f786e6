namespace AkkaRaft.Core;

/// <summary>Faults that a simulation puts into a server on purpose, to prove that it would find them. A real server has none.</summary>
/// <remarks>With any fault on, the server's own assertions are off: the simulation's invariants have to notice.</remarks>
[Flags]
internal enum RaftFault : long
{
    /// <summary>The protocol as it should be.</summary>
    None = 0,

    /// <summary>An entry of an earlier term commits by counting (against section 5.4.2).</summary>
    CommitEarlierTerm = 1,

    /// <summary>A vote that arrives twice counts twice.</summary>
    CountVoteTwice = 1 << 1,

    /// <summary>A restarted server no longer knows its vote; the simulation takes it away.</summary>
    ForgetVoteAtRestart = 1 << 2,

    /// <summary>Votes and append replies go out before what they promise is durable.</summary>
    AnswerBeforeWrite = 1 << 3,

    /// <summary>A follower appends after an entry of another term than the leader's.</summary>
    SkipLogCheck = 1 << 4,

    /// <summary>A voter does not compare logs (against section 5.4.1).</summary>
    SkipUpToDateCheck = 1 << 5,

    /// <summary>A late answer lowers a follower's match index. It shows in the server's status and in nothing else.</summary>
    LetMatchFall = 1 << 6,

    /// <summary>An old request whose entries are a prefix of the log cuts off what follows them.</summary>
    CutOnPrefix = 1 << 7,

    /// <summary>A leader serves reads without asking a quorum.</summary>
    ReadWithoutQuorum = 1 << 8,

    /// <summary>The last applied entry is handed to the state machine again.</summary>
    ApplyTwice = 1 << 9,

    /// <summary>A leader counts its own entries before they are durable.</summary>
    LeaderCountsUnwrittenEntries = 1 << 10,

    /// <summary>A follower acknowledges all that it holds instead of what the request covered.</summary>
    AcknowledgeBeyondRequest = 1 << 11,

    /// <summary>A leader that nobody answers does not give up.</summary>
    KeepLeadingWithoutQuorum = 1 << 12,

    /// <summary>A snapshot is installed over a log that has committed more.</summary>
    InstallOverNewerCommit = 1 << 14,

    /// <summary>A joint configuration decides by the majority of its new voters alone (against dissertation, section 4.3).</summary>
    DecideByOneMajority = 1 << 15,

    /// <summary>Learners count as voters.</summary>
    CountLearners = 1 << 16,

    /// <summary>A learner that campaigns counts its own vote. No other server counts it.</summary>
    LearnerCountsOwnVote = 1 << 13,

    /// <summary>A leader's lease has no end.</summary>
    LeaseWithoutBound = 1 << 17,

    /// <summary>A lease goes on after the leader has told another server to campaign.</summary>
    LeaseOutlivesTransfer = 1 << 18,

    /// <summary>A configuration comes into force when it is committed, not when it is in the log (against section 4.1).</summary>
    ChangeAtCommit = 1 << 19,

    /// <summary>Nobody looks at incarnations: a server that lost its data votes and counts.</summary>
    IgnoreIncarnations = 1 << 20,

    /// <summary>A snapshot leaves the clients' sessions out.</summary>
    SnapshotWithoutSessions = 1 << 21,

    /// <summary>A follower tells a leader how far a snapshot has come in answer to a round of the leader before.</summary>
    AnswerFormerLeadersRound = 1 << 22,

    /// <summary>A follower doubts a leader whose connection has ended although that may rely on a lease.</summary>
    DoubtLeaderDespiteLease = 1 << 23,

    /// <summary>A cluster is formed as soon as a majority of its members has confirmed that it has no data.</summary>
    FormWithMajority = 1 << 26,

    /// <summary>Servers do not refuse messages of other histories.</summary>
    IgnoreHistories = 1 << 27,

    /// <summary>A member that lost its data keeps its vote, and does not have to catch up first.</summary>
    ReadmitAsVoter = 1 << 28,

    /// <summary>A server applies a committed entry before it has the later decision to skip it.</summary>
    ApplyBeforeSkip = 1 << 29,

    /// <summary>A snapshot leaves out the version of the rules.</summary>
    SnapshotWithoutRules = 1 << 30,

    /// <summary>Empty servers trust their list of members, and form a cluster without listening for one that has grown.</summary>
    FormWithoutListening = 1L << 31,

    /// <summary>A cluster that was formed by mistake continues after it has met the older one.</summary>
    SecondClusterContinues = 1L << 32,

    /// <summary>Clients move to the newest history that they see.</summary>
    ClientFollowsNewestHistory = 1L << 33,

    /// <summary>A leader whose state machine hangs keeps leading.</summary>
    UnfitLeaderStays = 1L << 34,

    /// <summary>A follower whose state machine hangs accepts leadership.</summary>
    UnfitFollowerTakesOver = 1L << 35,

    /// <summary>A slow leader hands over to a follower that is almost as slow.</summary>
    HandOverToEquallySlow = 1L << 36,

    /// <summary>A leader activates new rules without waiting for silent members.</summary>
    ActivateWithoutAll = 1L << 24,

    /// <summary>The replicated time follows a leader whose clock is behind. This fault and all below need acts.</summary>
    TimeGoesBack = 1L << 37,

    /// <summary>Each entry that fires a timer does so, even if none is due.</summary>
    FireTimerEarly = 1L << 38,

    /// <summary>A periodic timer fires once for each period that it has missed.</summary>
    PeriodicTimerCatchesUp = 1L << 39,

    /// <summary>A snapshot leaves out the timers.</summary>
    SnapshotWithoutTimers = 1L << 40,

    /// <summary>A command that is left out keeps its timers and events.</summary>
    FailedCommandActs = 1L << 41,

    /// <summary>A mutable state keeps what a command has changed before it threw.</summary>
    KeepChangedState = 1L << 42,

    /// <summary>A leader leaves out each command at which a majority has failed.</summary>
    LeaveOutOnMajority = 1L << 43,

    /// <summary>A leader leaves out a command without the word of the former leaders.</summary>
    IgnoreFormerLeaders = 1L << 44,

    /// <summary>A snapshot leaves out the code of the leader, so that nobody can vouch for the rest of its term.</summary>
    SnapshotWithoutLeaderCode = 1L << 45,

    /// <summary>A server takes a second decision about an entry as proof that it has not left the entry out.</summary>
    StopAtRepeatedDecision = 1L << 46,

    /// <summary>A server does not store how far it has applied, and denies its successes after a restart.</summary>
    ForgetMarkAtRestart = 1L << 47,

    /// <summary>A follower with other code applies an entry before its leader has.</summary>
    ApplyBeforeTheLeader = 1L << 48,

    /// <summary>The state does not keep a command that was presumed to fail, so its loss goes unnoticed.</summary>
    ForgetPresumedFailures = 1L << 49,

    /// <summary>A leader leaves out a command that an earlier leader has recorded as applied.</summary>
    IgnoreLeadersProgress = 1L << 50,
}
