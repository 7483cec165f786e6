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
    private readonly Dictionary<ServerId, bool> _preVotes = [];
    private readonly TimeSpan _startedAt = state.Now;
    private bool _isTransfer;

    /// <summary>
    /// The votes for this server in its current term. A pre-candidate takes them over from the election that has timed out, and keeps
    /// counting. A voter must sync before it answers, and its disk may be far slower than this server's.
    /// </summary>
    public Dictionary<ServerId, bool> Votes { get; init; } = [];

    /// <summary>Resets the election timer, and sends RequestVote to all other voters (Raft paper, figure 2).</summary>
    public void RequestVotes(bool isTransfer)
    {
        _isTransfer = isTransfer;
        AwaitOutcome();
        State.Narrator?.RequestsVotes(isPreVote);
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
            CountPreVote(State.Id, granted: true);
        }
    }

    public override void Handle(RaftInput input)
    {
        switch (input)
        {
            case MessageReceived { Message: PreVoteReply reply } when isPreVote && reply.RequestTerm == State.CurrentTerm:
                CountPreVote(reply.From, reply.Granted);
                break;
            case MessageReceived { Message: RequestVoteReply reply } when Votes.ContainsKey(State.Id):
                if (!reply.Granted && State.Timer.IsHurried)
                {
                    // The vote may be split. The other replies are due by now, so a short timeout is enough for them.
                    State.Timer.AwaitOutcome();
                }

                State.Machine.Clocks.Note(reply.From, reply.Clock);
                CountVote(reply.From, reply.Granted);
                break;
            case MessageReceived { Message: AppendEntries or InstallSnapshot } received when received.Message.Term == State.CurrentTerm:
                // Another server has won this term.
                Server.BecomeFollower(State.CurrentTerm, received.Message.From).Handle(input);
                break;
            case MessageReceived { Message: AppendEntries heartbeat } when IsAwaitedBySenderOf(heartbeat):
                AskForMoreTime(heartbeat);
                break;
            case Persisted when !isPreVote && State.Writes.TermAndVoteAreDurable && !Votes.ContainsKey(State.Id):
                // The vote requests were held until this write was durable, so the election timeout starts now.
                AwaitOutcome();
                AllowForSlowDisks(ownWrite: State.Now - _startedAt);
                CountVote(State.Id, granted: true);
                break;
            case Stopping:
                Server.BecomeFollower(State.CurrentTerm, null);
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

    private bool IsAwaitedBySenderOf(AppendEntries heartbeat) =>
        _isTransfer && !State.Writes.TermAndVoteAreDurable && heartbeat.Term.Next == State.CurrentTerm;

    /// <summary>
    /// Tells the leader that has asked for this election that a slow disk is holding it up. The leader could not tell that from a crash,
    /// because all messages of the new term wait for the disk. This one has the former term, and promises nothing, so it need not wait.
    /// </summary>
    private void AskForMoreTime(AppendEntries heartbeat) => State.Emit(new Send(
        new PreVote(State.Id, heartbeat.From, heartbeat.Term, State.Log.LastIndex, State.Log.LastTerm) { LeadershipTransfer = true }));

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

    /// <summary>
    /// Gives the voters as much time for their writes as this server has needed. Otherwise two candidates would grant each other's
    /// pre-votes, and begin the next term while the deciding vote is still being written.
    /// </summary>
    private void AllowForSlowDisks(TimeSpan ownWrite) =>
        State.Timer.Postpone(State.Timer.Deadline + (ownWrite < State.Options.MaxWriteStall ? ownWrite : State.Options.MaxWriteStall));

    private void CountPreVote(ServerId from, bool granted)
    {
        switch (Count(_preVotes, from, granted))
        {
            case VoteResult.Won:
                Server.BecomeCandidate();
                break;
            case VoteResult.Lost:
                Server.BecomeFollower(State.CurrentTerm, null);
                break;
        }
    }

    /// <summary>Counts a vote, and becomes leader with a majority (Raft paper, figure 2).</summary>
    private void CountVote(ServerId from, bool granted)
    {
        switch (Count(Votes, from, granted))
        {
            case VoteResult.Won:
                Server.BecomeLeader();
                break;
            case VoteResult.Lost when !isPreVote:
                Server.BecomeFollower(State.CurrentTerm, null);
                break;
        }
    }

    /// <summary>Records an answer, and returns the result so far. A late rejection does not undo a granted vote.</summary>
    private VoteResult Count(Dictionary<ServerId, bool> votes, ServerId from, bool granted)
    {
        votes[from] = granted || votes.GetValueOrDefault(from);
        var result = Quorum.Tally(State.Configuration, votes);
        State.Narrator?.CountsVote(from, isPreVote: votes == _preVotes, votes, result);
        return result;
    }
}
