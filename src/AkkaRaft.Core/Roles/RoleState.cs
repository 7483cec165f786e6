namespace AkkaRaft.Core.Roles;

/// <summary>Default behavior of all roles: vote, and forward client requests to the leader.</summary>
internal abstract class RoleState(ServerState state, ITransitions transitions) : ISnapshotUsers
{
    public abstract RaftRole Role { get; }

    protected ServerState State { get; } = state;

    protected ITransitions Transitions { get; } = transitions;

    /// <summary>A server with a live leader refuses to vote for another (dissertation, sections 4.2.3 and 6.2).</summary>
    public virtual bool HasLiveLeader =>
        State.Term.Leader is not null && State.Now - State.Term.LastLeaderContact < State.Options.ElectionTimeoutMin;

    public virtual IEnumerable<SnapshotMetadata> Installing => [];

    public virtual LogIndex FirstIndexNeeded => State.Log.LastIndex;

    public virtual IReadOnlyList<MemberStatus> MemberStatuses() => [];

    /// <summary>
    /// Replies count only from the admitted incarnation. Requests always pass, because our configuration may be outdated.
    /// </summary>
    public bool AcceptsFrom(MessageReceived received) =>
        !IsReply(received.Message)
        || !State.Rules.ChecksIncarnations
        || State.IncarnationOf(received.Message.From) == received.Incarnation;

    public virtual void OnMessage(MessageReceived received)
    {
        switch (received.Message)
        {
            case PreVote request:
                AnswerPreVote(request);
                break;
            case RequestVote request:
                AnswerRequestVote(request);
                break;
            default:
                throw State.Broken($"unexpected input {received}");
        }
    }

    public abstract void OnElectionTimer();

    public virtual void OnPeerDisconnected(ServerId peer)
    {
    }

    public virtual void OnHeartbeatTimer()
    {
    }

    public virtual void OnCommitNoticeTimer()
    {
    }

    public virtual void OnPersisted()
    {
    }

    public virtual void OnPropose(Propose propose)
    {
        foreach (var proposal in propose.Proposals)
        {
            State.ForwardOrReject(proposal.Request, proposal.Forwarded);
        }
    }

    public virtual void OnRead(Read read) => State.ForwardOrReject(read.Request, read.Forwarded);

    public virtual void OnTransferLeadership(TransferLeadership transfer)
    {
        if (transfer.Request is { } request)
        {
            State.ForwardOrReject(request, transfer.Forwarded);
        }
    }

    public virtual void OnChangeMembers(ChangeMembers change) => State.ForwardOrReject(change.Request, change.Forwarded);

    /// <summary>Returns false unless this server is the leader.</summary>
    public virtual bool TryRead(RequestId request) => false;

    public virtual void OnDiskFull()
    {
    }

    public virtual void OnSnapshotUnreadable(SnapshotMetadata snapshot)
    {
    }

    public virtual void OnSnapshotFailed()
    {
    }

    /// <summary>Returns an unfinished leadership transfer for the follower role to complete.</summary>
    public virtual LeadershipTransfer? Leave() => null;

    public virtual void AssertInvariants()
    {
    }

    protected bool MayCampaign =>
        State.MayBeNeededAsLeader && !State.Writes.HasStalled && !State.HasStaleIncarnation && State.Options.Priority >= 0;

    private static bool IsReply(RaftMessage message) =>
        message is RequestVoteReply or PreVoteReply or AppendEntriesReply or InstallSnapshotReply or ReadIndexRequest;

    protected virtual void OnPreVoteGranted(ServerId asking)
    {
    }

    protected void Campaign()
    {
        if (!MayCampaign)
        {
            // Keep waiting, but stop sending clients to the unresponsive leader.
            Transitions.BecomeFollower(State.Term.CurrentTerm, null);
            State.Timer.Reset();
        }
        else if (State.Options.PreVote)
        {
            Transitions.BecomePreCandidate();
        }
        else
        {
            Transitions.BecomeCandidate();
        }
    }

    /// <summary>Leaves the term and vote unchanged (dissertation, section 9.6).</summary>
    private void AnswerPreVote(PreVote request)
    {
        var couldVote = request.Term >= State.Term.CurrentTerm
            && State.Rules.IsUpToDate(State.Log, request.LastLogIndex, request.LastLogTerm)
            && !State.Writes.HasStalled
            && State.MayVoteAs(request.ToIncarnation);
        var granted = couldVote && !HasLiveLeader && !State.MustHonorLease;
        State.Outbox.Post(new PreVoteReply(State.Id, request.From, State.Term.CurrentTerm, request.Term, granted));
        if (granted)
        {
            OnPreVoteGranted(request.From);
        }
    }

    /// <summary>Grants at most one vote per term (sections 5.2 and 5.4.1). The reply waits until the vote is durable.</summary>
    private void AnswerRequestVote(RequestVote request)
    {
        var isFree = State.Term.VotedFor is null && State.Term.Leader is null;
        var granted = (isFree || State.Term.VotedFor == request.From)
            && State.Rules.IsUpToDate(State.Log, request.LastLogIndex, request.LastLogTerm)
            && State.MayVoteAs(request.ToIncarnation);
        if (granted)
        {
            GrantVote(request.From);
        }

        State.Outbox.Post(new RequestVoteReply(State.Id, request.From, State.Term.CurrentTerm, granted));
    }

    private void GrantVote(ServerId candidate)
    {
        if (Role != RaftRole.Follower)
        {
            // Give up our own campaign and wait for the candidate's result.
            Transitions.BecomeFollower(State.Term.CurrentTerm, null);
        }

        if (State.Term.VotedFor is null)
        {
            State.SetTermAndVote(State.Term.CurrentTerm, candidate);
        }

        State.Timer.Reset();
    }
}
