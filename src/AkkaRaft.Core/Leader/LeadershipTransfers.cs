namespace AkkaRaft.Core.Leader;

/// <summary>Leadership transfer (dissertation, section 3.10): brings the target up to date, then sends it TimeoutNow.</summary>
internal sealed class LeadershipTransfers(ServerState state, ProgressTracker progress, Replicator replicator, ProposalTracker proposals)
{
    private TimeSpan _since = state.Now;

    public LeadershipTransfer? Current { get; private set; }

    public bool HasSentTimeoutNow { get; private set; }

    private TimeSpan SinceLast => state.Now - _since;

    public void OnRequest(TransferLeadership transfer)
    {
        var target = transfer.Target ?? PreferredTarget();
        if (target == state.Id)
        {
            LeadershipTransfer.Answer(state, transfer.Request, null);
        }
        else if (Current is { } other)
        {
            Refuse($"a leadership transfer to {other.Target} is under way");
        }
        else if (target is not { } id)
        {
            Refuse("no other voter has responded recently");
        }
        else if (!state.Configuration.Voters.Contains(id))
        {
            Refuse($"{id} is not a voter; the voters are {string.Join(", ", state.Configuration.Voters)}");
        }
        else
        {
            Begin(id, transfer.Request);
        }

        void Refuse(string why) => LeadershipTransfer.Answer(state, transfer.Request, why);
    }

    public void Begin(ServerId target, RequestId? request)
    {
        Current = new LeadershipTransfer(target, request, state.Term.CurrentTerm, state.Now + state.Options.ElectionTimeoutMax);
        _since = state.Now;
        if (progress.Of(target) is { } peer)
        {
            replicator.SendEntries(peer);
            AskTargetIfCaughtUp(peer);
        }
    }

    /// <summary>Returns the held-back proposals if the transfer has timed out.</summary>
    public Propose? GiveUpIfLate()
    {
        if (Current is not { } transfer || state.Now < transfer.Deadline)
        {
            return null;
        }

        Current = null;
        transfer.Answer(state);
        return new Propose(state.Now, transfer.HeldBack);
    }

    public void AskTargetIfCaughtUp(Progress peer)
    {
        if (Current is { IsAsked: false } transfer && transfer.Target == peer.Id && peer.MatchIndex == state.Log.LastIndex)
        {
            transfer.IsAsked = true;
            AskToCampaign(peer.Id);
        }
    }

    public void AskToCampaign(ServerId? target)
    {
        if (target is { } id)
        {
            HasSentTimeoutNow = true;
            state.Outbox.Post(new TimeoutNow(state.Id, id, state.Term.CurrentTerm));
        }
    }

    public ServerId? PreferredTarget() =>
        PossibleLeaders().OrderByDescending(peer => peer.Contact.Priority).ThenByDescending(peer => peer.MatchIndex).FirstOrDefault()?.Id;

    /// <summary>The voter most likely to win an immediate election.</summary>
    public ServerId? Successor() => PossibleLeaders()
        .Where(peer => peer.MatchIndex >= state.Commits.CommitIndex)
        .OrderByDescending(peer => peer.MatchIndex)
        .ThenByDescending(peer => peer.Contact.Priority)
        .FirstOrDefault()?.Id;

    /// <summary>Rate-limited, because each attempt delays proposals.</summary>
    public void BeginIfAnotherShouldLead()
    {
        if (Current is not null
            || !proposals.HasCommittedInItsTerm
            || state.IsChangingMembers
            || SinceLast < 10 * state.Options.ElectionTimeoutMax
            || PreferredTarget() is not { } best
            || progress.Of(best) is not { } peer)
        {
            return;
        }

        if ((peer.Contact.Priority > state.Options.Priority || state.Writes.DiskIsFull) && peer.MatchIndex >= state.Commits.CommitIndex)
        {
            Begin(best, null);
        }
    }

    public void TransferBecauseDiskIsFull()
    {
        if (Current is null && PreferredTarget() is { } best)
        {
            Begin(best, null);
        }
    }

    public void TransferBecauseSnapshotIsDamaged(TimeSpan pause)
    {
        if (Current is null
            && proposals.HasCommittedInItsTerm
            && !state.IsChangingMembers
            && SinceLast >= pause
            && progress.Peers.Any(peer => peer.NextIndex <= state.Log.LastIncludedIndex)
            && Successor() is { } successor)
        {
            Begin(successor, null);
        }
    }

    private IEnumerable<Progress> PossibleLeaders() => progress.Peers.Where(peer =>
        state.Configuration.Voters.Contains(peer.Id)
        && peer.Contact.HasAnswered
        && state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMin
        && peer.Contact.Priority >= 0
        && peer.State == ProgressState.Replicate);
}
