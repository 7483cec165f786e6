using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>Default behavior of all roles: vote, and forward client requests to the leader.</summary>
internal abstract class RoleState(ServerState state, RaftServer server)
{
    protected ServerState State { get; } = state;

    protected RaftServer Server { get; } = server;

    /// <summary>Whether the leader was recently active. If so, the server refuses to vote (dissertation, sections 4.2.3 and 6.2).</summary>
    public virtual bool HasLiveLeader => State.Links.VouchForLeader
        || (State.Term.Leader is not null && State.Now - State.Term.LastLeaderContact < State.Options.ElectionTimeoutMin);

    /// <summary>Whether the role has no timer running, and leaves it to the links to notice a failure.</summary>
    public virtual bool IsAsleep => false;

    protected bool MayCampaign =>
        State.MayBeNeededAsLeader && !State.Writes.HasStalled && !State.HasStaleIncarnation && State.Options.Priority >= 0
        && State.History.OlderHistory is null;

    public virtual void Handle(RaftInput input)
    {
        switch (input)
        {
            case MessageReceived { Message: PreVote request }:
                AnswerPreVote(request);
                NoteCandidate(request.LastLogIndex, request.LastLogTerm, request.ToIncarnation);
                break;
            case MessageReceived { Message: RequestVote request }:
                AnswerRequestVote(request);
                NoteCandidate(request.LastLogIndex, request.LastLogTerm, request.ToIncarnation);
                break;
            case TimerElapsed { Timer: RaftTimer.Election } when State.Now < State.Timer.Deadline:
                State.Timer.SetDeadline(State.Timer.Deadline);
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
            case Decide decide:
                State.ForwardOrReject(decide.Request, forwarded: true);
                break;
            case MessageReceived { Message: PreVoteReply or RequestVoteReply or AppendEntriesReply or InstallSnapshotReply }:
            case MessageReceived { Message: TimeoutNow or ReadIndexRequest or ReadIndexReply }:
            case TimerElapsed { Timer: RaftTimer.Heartbeat or RaftTimer.CommitNotice }:
            case Persisted or PeerDisconnected or TransferLeadership or SnapshotUnreadable or SnapshotFailed:
            case DiskSpaceChanged or DivergenceChanged or Applied or ApplyThrew or Stopping or LinksChanged or LeaderGone or LeaderMissed:
                // Ignore inputs that are meant for another role or come from a former member.
                break;
            default:
                throw State.Broken($"unexpected input {input}");
        }
    }

    protected virtual void OnPreVoteGranted(ServerId asking)
    {
    }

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
    private void AnswerPreVote(PreVote request)
    {
        var couldVote = request.Term >= State.CurrentTerm
            && State.Rules.IsUpToDate(State.Log, request.LastLogIndex, request.LastLogTerm)
            && !State.Writes.HasStalled
            && State.MayVoteAs(request.ToIncarnation);
        var granted = couldVote && !HasLiveLeader && !State.MustHonorLease;
        State.Post(new PreVoteReply(State.Id, request.From, State.CurrentTerm, request.Term, granted)
        {
            ReceiverWasRemoved = WasRemoved(request),
        });
        if (granted)
        {
            OnPreVoteGranted(request.From);
        }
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

    /// <summary>The vote check: at most one vote per term, for an up-to-date log (Raft paper, sections 5.2 and 5.4.1).</summary>
    /// <remarks>The request is for the current term: <c>TermRule.Passes</c> has rejected a lower term or adopted a higher one.</remarks>
    private void AnswerRequestVote(RequestVote request)
    {
        // If this term already has a leader, no other candidate can win it, so the server casts no new vote.
        var isFree = State.Term.VotedFor is null && State.Term.Leader is null;

        // MayVoteAs is not in the paper. A server that lost its disk must not vote, because it has forgotten its log and its last vote.
        var granted = (isFree || State.Term.VotedFor == request.From)
            && State.Rules.IsUpToDate(State.Log, request.LastLogIndex, request.LastLogTerm)
            && State.MayVoteAs(request.ToIncarnation);
        if (granted)
        {
            GrantVote(request.From);
        }

        // Post holds the reply until the term and vote are durable.
        State.Post(new RequestVoteReply(State.Id, request.From, State.CurrentTerm, granted));
    }

    /// <summary>Notes whether this server blocks a candidate because of that candidate's older log.</summary>
    /// <remarks>
    /// A candidate asks a learner only if its own log makes that learner a voter. If that log is older, the candidate may be unable to win
    /// without the learner, and the other voters may be unable to win without the candidate. So the learner must campaign itself.
    /// </remarks>
    private void NoteCandidate(LogIndex lastLogIndex, Term lastLogTerm, long incarnation)
    {
        // A leader sends its log to the candidate anyway, even if its quorum is late.
        var hasLeader = HasLiveLeader || State.Term.Role == RaftRole.Leader;
        if (!hasLeader && State.MayVoteAs(incarnation) && !State.Rules.IsUpToDate(State.Log, lastLogIndex, lastLogTerm))
        {
            State.BlocksCandidate = true;
        }
    }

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
}
