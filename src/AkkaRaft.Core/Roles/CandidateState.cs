namespace AkkaRaft.Core.Roles;

/// <summary>Starts a new term and requests votes (Raft paper, section 5.2).</summary>
internal sealed class CandidateState(ServerState state, ITransitions transitions) : CampaignState(state, transitions)
{
    public override RaftRole Role => RaftRole.Candidate;

    public void Begin(bool isTransfer)
    {
        State.SetTermAndVote(State.Term.CurrentTerm.Next, State.Id);
        State.Timer.AwaitOutcome();
        foreach (var voter in State.OtherVoters)
        {
            State.Outbox.Post(
                new RequestVote(State.Id, voter, State.Term.CurrentTerm, State.Log.LastIndex, State.Log.LastTerm, isTransfer)
                {
                    ToIncarnation = State.IncarnationOf(voter),
                });
        }
    }

    public override void OnMessage(MessageReceived received)
    {
        if (received.Message is RequestVoteReply reply)
        {
            Count(reply.From, reply.Granted);
        }
        else
        {
            base.OnMessage(received);
        }
    }

    public override void OnElectionTimer()
    {
        if (!State.Timer.CheckDeadline())
        {
            return;
        }

        if (State.Writes.TermAndVoteAreDurable)
        {
            Campaign();
        }
        else
        {
            // The vote requests are still waiting for the disk. Starting another term would not help.
            CoverageMark.Hit("ElectionTests.A_candidate_whose_own_vote_is_not_durable_waits_for_its_disk_and_not_for_another_term");
            State.Timer.Reset();
        }
    }

    public override void OnPersisted()
    {
        if (State.Writes.TermAndVoteAreDurable && !Votes.HasAnswerOf(State.Id))
        {
            // This write released the vote requests, so the timeout starts now.
            State.Timer.AwaitOutcome();
            Count(State.Id, granted: true);
        }
    }

    protected override void Win() => Transitions.BecomeLeader();
}
