namespace AkkaRaft.Core.Engine;

/// <summary>Why a server refuses a vote or a pre-vote, or ignores the request.</summary>
internal enum VoteRefusal
{
    /// <summary>The request has an earlier term (Raft paper, section 5.1).</summary>
    StaleTerm,

    /// <summary>The server has voted for another candidate in this term (Raft paper, section 5.2).</summary>
    AlreadyVoted,

    /// <summary>Another server has won this term.</summary>
    TermHasLeader,

    /// <summary>The candidate's log is less up-to-date (Raft paper, section 5.4.1).</summary>
    OlderLog,

    /// <summary>The leader was recently active (dissertation, section 4.2.3).</summary>
    LiveLeader,

    /// <summary>A leader may still hold a lease (dissertation, section 6.4.1).</summary>
    Lease,

    /// <summary>The server has no data, or not the data directory that the configuration names.</summary>
    NotAVoter,

    /// <summary>The server has restarted, and another one may have entries that the candidate lacks.</summary>
    RestartGuard,

    /// <summary>The journal could not store a vote now.</summary>
    StalledJournal,

    /// <summary>The server's vote in the current term still waits for the disk.</summary>
    WritingVote,

    /// <summary>The request is not from this server's cluster, or the server takes no part in that cluster.</summary>
    OtherCluster,

    /// <summary>The server is about to stop.</summary>
    Stopping,
}
