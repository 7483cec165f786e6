namespace AkkaRaft.Core;

/// <summary>The roles of a server (Raft paper, section 5.1; dissertation, section 9.6).</summary>
public enum RaftRole
{
    /// <summary>Answers leaders and candidates.</summary>
    Follower,

    /// <summary>Asks whether an election could be won, without raising its term.</summary>
    PreCandidate,

    /// <summary>Asks for votes.</summary>
    Candidate,

    /// <summary>Accepts commands and replicates them.</summary>
    Leader,
}
