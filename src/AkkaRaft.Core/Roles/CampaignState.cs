namespace AkkaRaft.Core.Roles;

/// <summary>Behavior shared by candidates and pre-candidates.</summary>
internal abstract class CampaignState(ServerState state, ITransitions transitions) : RoleState(state, transitions)
{
    protected VoteTally Votes { get; } = new(state);

    public override void OnMessage(MessageReceived received)
    {
        switch (received.Message)
        {
            case AppendEntries or InstallSnapshot:
                Transitions.BecomeFollower(State.Term.CurrentTerm, received.Message.From).OnMessage(received);
                break;
            case PreVoteReply or RequestVoteReply or AppendEntriesReply or InstallSnapshotReply:
                // Late replies to requests sent in an earlier role.
                break;
            case TimeoutNow or ReadIndexRequest or ReadIndexReply:
                // Left over from an earlier leadership.
                break;
            default:
                base.OnMessage(received);
                break;
        }
    }

    protected abstract void Win();

    protected void Count(ServerId voter, bool granted)
    {
        switch (Votes.Count(voter, granted))
        {
            case VoteResult.Won:
                Win();
                break;
            case VoteResult.Lost:
                Transitions.BecomeFollower(State.Term.CurrentTerm, null);
                break;
            case VoteResult.Pending:
                break;
        }
    }
}
