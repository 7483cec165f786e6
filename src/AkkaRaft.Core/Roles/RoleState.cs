using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>What all roles do unless they decide otherwise: vote, start an election at a timeout, and send clients to the leader.</summary>
internal abstract class RoleState(ServerState state, RaftServer server)
{
    protected ServerState State { get; } = state;

    protected RaftServer Server { get; } = server;

    /// <summary>Whether the leader was recently active. If so, the server refuses to vote (dissertation, sections 4.2.3 and 6.2).</summary>
    public virtual bool HasLiveLeader => State.Links.VouchForLeader
        || (State.Term.Leader is not null && State.Now - State.Term.LastLeaderContact < State.Options.ElectionTimeoutMin);

    /// <summary>In a region: whether the role has no timer running, and relies on the nodes' heartbeats to notice a failure.</summary>
    public virtual bool IsAsleep => false;

    protected bool MayCampaign =>
        State.MayEverCampaign && !State.Writes.HasStalled && State.Stop.Phase == StopPhase.None && State.Guard.AllowsCampaign;

    public virtual void Handle(RaftInput input)
    {
        switch (input)
        {
            case MessageReceived { Message: RequestVote request }:
                OnRequestVote(request);
                break;
            case MessageReceived { Message: PreVote request }:
                OnPreVote(request);
                break;
            case MessageReceived { Message: AppendEntries or InstallSnapshot } received when received.Message.Term < State.CurrentTerm:
                RejectFormerLeader(received.Message);
                break;
            case TimerElapsed { Timer: RaftTimer.Election } when State.Now < State.Timer.Deadline:
                State.Timer.SetDeadline(State.Timer.Deadline);
                break;
            case TimerElapsed { Timer: RaftTimer.Election } when State.IsWritingVote && State.Term.Leader is null:
                State.Timer.Reset();
                break;
            case TimerElapsed { Timer: RaftTimer.Election }:
                Campaign();
                break;
            case Propose propose:
                foreach (var proposal in propose.Proposals)
                {
                    State.ForwardOrReject(proposal.Request, proposal.Forwarded);
                }

                break;
            case Read read:
                State.ForwardOrReject(read.Request, read.Forwarded);
                break;
            case TransferLeadership { Request: { } request } transfer:
                State.ForwardOrReject(request, transfer.Forwarded);
                break;
            case ChangeMembers change:
                State.ForwardOrReject(change.Request, change.Forwarded);
                break;
            case SubmitAdminEntry submit:
                State.ForwardOrReject(submit.Request, forwarded: true);
                break;
            case MessageReceived { Message: PreVoteReply or RequestVoteReply or AppendEntriesReply or InstallSnapshotReply }:
            case MessageReceived { Message: TimeoutNow or ReadIndexRequest or ReadIndexReply }:
            case TimerElapsed { Timer: RaftTimer.Heartbeat or RaftTimer.CommitNotice }:
            case Persisted or PeerDisconnected or TransferLeadership or SnapshotUnreadable or SnapshotFailed or ReportReceived:
            case DiskSpaceChanged or Applied or ApplyThrew or Stopping or LinksChanged or LeaderGone or LeaderMissed:
                // Ignore inputs that are meant for another role or come from a former member.
                break;
            default:
                throw State.Broken($"unexpected input {input}");
        }
    }

    /// <summary>The receiver of RequestVote (Raft paper, figure 2 and section 5.2).</summary>
    /// <remarks><see cref="TermRule"/> has already adopted a later term, which clears the vote.</remarks>
    private void OnRequestVote(RequestVote request)
    {
        var refusal = WhyNotVote(request);
        State.Narrator?.Answers(request, refusal);
        if (refusal is null)
        {
            GrantVote(request.From);
        }

        ReplyWhenDurable(request, granted: refusal is null);

        // Not in figure 2: a learner that blocks an election must campaign itself.
        if (refusal != VoteRefusal.StaleTerm)
        {
            NoteBlockedCandidate(request.LastLogIndex, request.LastLogTerm, request.ToIncarnation);
        }
    }

    private VoteRefusal? WhyNotVote(RequestVote request)
    {
        // Rule 1: refuse a candidate of an earlier term.
        if (request.Term < State.CurrentTerm)
        {
            return VoteRefusal.StaleTerm;
        }

        // Rule 2: grant the vote if it is free or already the candidate's, and if the candidate's log is at least as up-to-date as ours.
        if (State.Term.VotedFor is { } chosen && chosen != request.From)
        {
            return VoteRefusal.AlreadyVoted;
        }

        // Not in figure 2: once a term has a leader, no other candidate can win it, so the vote is no longer free.
        if (State.Term.VotedFor is null && State.Term.Leader is not null)
        {
            return VoteRefusal.TermHasLeader;
        }

        return WhyNotElect(request.From, request.Term, request.LastLogIndex, request.LastLogTerm, request.ToIncarnation);
    }

    /// <summary>The conditions that a vote and a pre-vote share.</summary>
    private VoteRefusal? WhyNotElect(ServerId candidate, Term term, LogIndex lastLogIndex, Term lastLogTerm, long incarnation)
    {
        if (!IsUpToDate(lastLogIndex, lastLogTerm))
        {
            return VoteRefusal.OlderLog;
        }

        // Not in figure 2: a server that has lost its disk, or its end, must not vote.
        if (!State.MayVoteAs(incarnation))
        {
            return VoteRefusal.NotAVoter;
        }

        return State.Guard.Allows(candidate, term, lastLogIndex, lastLogTerm) ? null : VoteRefusal.RestartGuard;
    }

    /// <summary>The election restriction: a candidate's log must be at least as up-to-date as ours (Raft paper, section 5.4.1).</summary>
    /// <remarks>
    /// A leader overwrites whatever differs from its own log, so it must already have every committed entry. Suppose that two of three
    /// servers, s1 and s2, have committed entry 5, and s1 dies. If s2 voted for s3, whose log ends at entry 4, s3 would replace entry 5.
    /// So a voter refuses an older log: one with an earlier last term, or with the same and fewer entries. Each majority includes a server
    /// that has entry 5, and so s3 cannot win.
    /// </remarks>
    private bool IsUpToDate(LogIndex lastLogIndex, Term lastLogTerm) =>
        lastLogTerm > State.Log.LastTerm || (lastLogTerm == State.Log.LastTerm && lastLogIndex >= State.Log.LastIndex);

    private void GrantVote(ServerId candidate)
    {
        if (State.Term.Role != RaftRole.Follower)
        {
            // Give up our own campaign and wait for the candidate's result.
            Server.BecomeFollower(State.CurrentTerm, null);
        }

        if (State.Term.VotedFor is null)
        {
            State.SetTermAndVote(State.CurrentTerm, candidate);
        }

        State.Timer.Reset();
    }

    private void ReplyWhenDurable(RequestVote request, bool granted) =>
        State.Post(new RequestVoteReply(State.Id, request.From, State.CurrentTerm, granted) { Clock = State.Machine.ClockToSend });

    /// <summary>Returns why to ignore a candidate without adopting its term, or null (dissertation, section 4.2.3).</summary>
    /// <remarks>
    /// A later term deposes the leader, even if its candidate cannot win. Suppose that s3 was removed, and gets no heartbeats. It would
    /// start one election after another, and each would interrupt the cluster. So with check-quorum, a server ignores candidates while it
    /// has a live leader, unless that leader has asked for the election.
    /// </remarks>
    public VoteRefusal? WhyIgnore(RequestVote request) =>
        request.Term > State.CurrentTerm && !request.LeadershipTransfer && State.Options.CheckQuorum ? WhyKeepLeader() : null;

    private VoteRefusal? WhyKeepLeader()
    {
        if (HasLiveLeader)
        {
            return VoteRefusal.LiveLeader;
        }

        return State.MustHonorLease ? VoteRefusal.Lease : null;
    }

    /// <summary>Tells a deposed leader the current term, so that it steps down (Raft paper, section 5.1).</summary>
    protected void RejectFormerLeader(RaftMessage request)
    {
        State.Narrator?.RejectsFormerLeader(request);
        var term = State.CurrentTerm;
        var none = LogIndex.Zero;
        State.Post(request is InstallSnapshot
            ? new InstallSnapshotReply(State.Id, request.From, term, none, 0, Installed: false, 0)
            : new AppendEntriesReply(State.Id, request.From, term, 0, Success: false, none, none, none, Term.Zero));
    }

    protected virtual void OnPreVoteGranted(ServerId asking)
    {
    }

    /// <summary>Starts an election, because the election timeout has elapsed (Raft paper, figure 2 and section 5.2).</summary>
    protected virtual void Campaign()
    {
        if (!MayCampaign)
        {
            // Keep waiting, but stop sending clients to the unresponsive leader.
            Server.BecomeFollower(State.CurrentTerm, null);
            State.Timer.Reset();
        }
        else if (State.Options.PreVote)
        {
            Server.BecomePreCandidate();
        }
        else
        {
            Server.BecomeCandidate();
        }
    }

    /// <summary>Answers a pre-vote without changing the term or the vote (dissertation, section 9.6).</summary>
    private void OnPreVote(PreVote request)
    {
        var refusal = WhyNotPreVote(request);
        var granted = refusal is null;
        State.Narrator?.Answers(request, refusal);
        State.Post(new PreVoteReply(State.Id, request.From, State.CurrentTerm, request.Term, granted)
        {
            ReceiverWasRemoved = WasRemoved(request),
        });
        if (granted)
        {
            OnPreVoteGranted(request.From);
        }

        NoteBlockedCandidate(request.LastLogIndex, request.LastLogTerm, request.ToIncarnation);
    }

    private VoteRefusal? WhyNotPreVote(PreVote request)
    {
        if (request.Term < State.CurrentTerm)
        {
            return VoteRefusal.StaleTerm;
        }

        if (WhyKeepLeader() is { } reason)
        {
            return reason;
        }

        if (State.Writes.HasStalled)
        {
            return VoteRefusal.StalledJournal;
        }

        if (State.IsWritingVote)
        {
            return VoteRefusal.WritingVote;
        }

        return WhyNotElect(request.From, request.Term.Next, request.LastLogIndex, request.LastLogTerm, request.ToIncarnation);
    }

    /// <summary>
    /// Whether the asking server's removal is committed. If its log is newer than ours, it may instead be a new member that we do not know.
    /// </summary>
    private bool WasRemoved(PreVote request)
    {
        var log = State.Log;
        var hasNewerLog = request.LastLogTerm > log.LastTerm
            || (request.LastLogTerm == log.LastTerm && request.LastLogIndex > log.LastIndex);
        return HasLiveLeader && !hasNewerLog && !State.IsChangingMembers && !State.Configuration.IsMember(request.From);
    }

    /// <summary>Notes whether this server blocks a candidate because of that candidate's older log.</summary>
    /// <remarks>
    /// A candidate asks a learner only if its own log makes that learner a voter. If that log is older, the candidate may be unable to win
    /// without the learner, and the other voters may be unable to win without the candidate. So the learner must campaign itself.
    /// </remarks>
    private void NoteBlockedCandidate(LogIndex lastLogIndex, Term lastLogTerm, long incarnation)
    {
        // A leader sends its log to the candidate anyway, even if it has not heard from a quorum lately.
        var hasLeader = HasLiveLeader || State.Term.Role == RaftRole.Leader;
        if (!hasLeader && State.MayVoteAs(incarnation) && !IsUpToDate(lastLogIndex, lastLogTerm))
        {
            State.BlocksCandidate = true;
        }
    }
}
