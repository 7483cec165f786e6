namespace AkkaRaft.Core.Roles;

/// <summary>Asks whether an election could be won, without raising the term (dissertation, section 9.6).</summary>
internal sealed class PreCandidateState(ServerState state, ITransitions transitions) : CampaignState(state, transitions)
{
    public override RaftRole Role => RaftRole.PreCandidate;

    public void Begin()
    {
        State.Timer.AwaitOutcome();
        foreach (var voter in State.OtherVoters)
        {
            State.Outbox.Post(new PreVote(State.Id, voter, State.Term.CurrentTerm, State.Log.LastIndex, State.Log.LastTerm)
            {
                ToIncarnation = State.IncarnationOf(voter),
            });
        }

        Count(State.Id, granted: true);
    }

    public override void OnMessage(MessageReceived received)
    {
        if (received.Message is not PreVoteReply reply)
        {
            base.OnMessage(received);
        }
        else if (reply.RequestTerm == State.Term.CurrentTerm)
        {
            Count(reply.From, reply.Granted);
        }
    }

    public override void OnElectionTimer()
    {
        if (State.Timer.CheckDeadline())
        {
            Campaign();
        }
    }

    /// <summary>
    /// After a disconnect, pre-candidates could grant each other's pre-votes and then split the vote, so the one with the later name
    /// yields. The rival's request arrives before its reply, so this happens in time.
    /// </summary>
    protected override void OnPreVoteGranted(ServerId asking)
    {
        if (State.Timer.IsHurried && asking.CompareTo(State.Id) < 0)
        {
            Transitions.BecomeFollower(State.Term.CurrentTerm, null);
            State.Timer.Hurry(2 * State.Options.HeartbeatInterval, 2 * State.Options.HeartbeatInterval);
        }
    }

    protected override void Win() => Transitions.BecomeCandidate();
}
