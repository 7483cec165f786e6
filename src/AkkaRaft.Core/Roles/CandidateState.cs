using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>
/// Requests votes in a new term (Raft paper, section 5.2). A pre-candidate does the same without raising its term, to find out whether it
/// could win (dissertation, section 9.6).
/// </summary>
internal sealed class CandidateState(ServerState state, RaftServer server, bool isPreVote) : RoleState(state, server)
{
    private readonly Dictionary<ServerId, bool> _votes = [];

    /// <summary>Resets the election timer, and sends RequestVote to all other voters (Raft paper, figure 2).</summary>
    public void RequestVotes(bool isTransfer)
    {
        AwaitOutcome();
        var term = State.CurrentTerm;
        var log = State.Log;
        foreach (var voter in State.OtherVoters)
        {
            var incarnation = State.IncarnationOf(voter);
            State.Post(isPreVote
                ? new PreVote(State.Id, voter, term, log.LastIndex, log.LastTerm) { ToIncarnation = incarnation }
                : new RequestVote(State.Id, voter, term, log.LastIndex, log.LastTerm, isTransfer) { ToIncarnation = incarnation });
        }

        if (isPreVote)
        {
            Count(State.Id, granted: true);
        }
    }

    public override void Handle(RaftInput input)
    {
        switch (input)
        {
            case MessageReceived { Message: PreVoteReply reply } when isPreVote && reply.RequestTerm == State.CurrentTerm:
                Count(reply.From, reply.Granted);
                break;
            case MessageReceived { Message: RequestVoteReply reply } when !isPreVote:
                if (!reply.Granted && State.Timer.IsHurried)
                {
                    // The vote may be split. The other replies are due by now, so a short timeout is enough for them.
                    State.Timer.AwaitOutcome();
                }

                Count(reply.From, reply.Granted);
                break;
            case MessageReceived { Message: AppendEntries or InstallSnapshot } received when received.Message.Term == State.CurrentTerm:
                // Another server has won this term.
                Server.BecomeFollower(State.CurrentTerm, received.Message.From).Handle(input);
                break;
            case Persisted when !isPreVote && State.Writes.TermAndVoteAreDurable && !_votes.ContainsKey(State.Id):
                // The vote requests were held until this write was durable, so the election timeout starts now.
                AwaitOutcome();
                Count(State.Id, granted: true);
                break;
            case TimerElapsed { Timer: RaftTimer.Election }
                when !isPreVote && State.Now >= State.Timer.Deadline && !State.Writes.TermAndVoteAreDurable:
                // The vote requests are still waiting for the disk. Starting another term would not help.
                State.Timer.Reset();
                break;
            default:
                base.Handle(input);
                break;
        }
    }

    /// <summary>
    /// Yields to a rival pre-candidate that comes first by <c>Precedes</c>. Otherwise two servers that time out within one round
    /// trip would both win the pre-vote, and then split the real vote. The rival sends its own request before it answers ours, so we yield
    /// before we can count its pre-vote. If that request is lost, the vote may split, which only costs another election.
    /// </summary>
    protected override void OnPreVoteGranted(ServerId asking)
    {
        if (!isPreVote || !State.Precedes(asking, State.Id))
        {
            return;
        }

        // Becoming a follower resets the timer.
        var isHurried = State.Timer.IsHurried;
        Server.BecomeFollower(State.CurrentTerm, null);
        if (isHurried)
        {
            State.Timer.Hurry(2 * State.Options.HeartbeatInterval, 2 * State.Options.HeartbeatInterval);
        }
    }

    /// <summary>
    /// Sets the timeout. After a pre-vote, the voters are known to be willing, so a candidate waits for a whole election timeout. A
    /// shorter one would end before the votes have crossed a long link.
    /// </summary>
    private void AwaitOutcome()
    {
        if (!isPreVote && State.Options.PreVote)
        {
            State.Timer.AwaitWholeTimeout();
        }
        else
        {
            State.Timer.AwaitOutcome();
        }
    }

    /// <summary>Counts a vote, and becomes leader with a majority. A late rejection does not undo a granted vote.</summary>
    private void Count(ServerId from, bool granted)
    {
        _votes[from] = granted || _votes.GetValueOrDefault(from);
        switch (Quorum.Tally(State.Configuration, _votes))
        {
            case VoteResult.Won when isPreVote:
                Server.BecomeCandidate();
                break;
            case VoteResult.Won:
                Server.BecomeLeader();
                break;
            case VoteResult.Lost:
                Server.BecomeFollower(State.CurrentTerm, null);
                break;
        }
    }
}
