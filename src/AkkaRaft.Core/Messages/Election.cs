namespace AkkaRaft.Core.Messages;

/// <summary>
/// Asks whether the receiver would grant a vote in the term after <see cref="RaftMessage.Term"/>. The sender has not incremented its term,
/// and the receiver's term and vote do not change (dissertation, section 9.6).
/// </summary>
public sealed record PreVote(ServerId From, ServerId To, Term Term, LogIndex LastLogIndex, Term LastLogTerm) : RaftMessage(From, To, Term)
{
    /// <summary>The receiver's incarnation (data directory id) according to the sender's log, or 0 if unknown.</summary>
    public long ToIncarnation { get; init; }

    /// <summary>
    /// Whether the target of a leadership transfer only tells its former leader that it is still syncing the next term. That needs no
    /// reply. An earlier build refuses it like any pre-vote, which does no harm.
    /// </summary>
    internal bool LeadershipTransfer { get; init; }
}

/// <summary>Answers a <see cref="PreVote"/>. It echoes the request's term so that stale replies can be ignored.</summary>
public sealed record PreVoteReply(ServerId From, ServerId To, Term Term, Term RequestTerm, bool Granted) : RaftMessage(From, To, Term)
{
    /// <summary>Whether the sender's log shows that the receiver was removed from the cluster.</summary>
    public bool ReceiverWasRemoved { get; init; }
}

/// <summary>Asks for a vote (Raft paper, figure 2).</summary>
/// <param name="From">The candidate.</param>
/// <param name="To">The voter.</param>
/// <param name="Term">The candidate's term.</param>
/// <param name="LastLogIndex">Index of the candidate's last entry (Raft paper, section 5.4.1).</param>
/// <param name="LastLogTerm">Term of the candidate's last entry (Raft paper, section 5.4.1).</param>
/// <param name="LeadershipTransfer">
/// Whether the leader requested this election. If so, voters respond even if they have a live leader (dissertation, section 3.10).
/// </param>
public sealed record RequestVote(ServerId From, ServerId To, Term Term, LogIndex LastLogIndex, Term LastLogTerm, bool LeadershipTransfer)
    : RaftMessage(From, To, Term)
{
    /// <summary>The receiver's incarnation according to the candidate's log, or 0 if unknown. Only that incarnation may vote.</summary>
    public long ToIncarnation { get; init; }
}

/// <summary>Answers a <see cref="RequestVote"/>. Sent only after the vote is durable.</summary>
public sealed record RequestVoteReply(ServerId From, ServerId To, Term Term, bool Granted) : RaftMessage(From, To, Term)
{
    /// <inheritdoc cref="AppendEntriesReply.Clock" />
    internal DateTime Clock { get; init; }
}

/// <summary>Tells the target of a leadership transfer to start an election immediately (dissertation, section 3.10).</summary>
public sealed record TimeoutNow(ServerId From, ServerId To, Term Term) : RaftMessage(From, To, Term);
