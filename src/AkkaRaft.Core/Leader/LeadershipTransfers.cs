using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Leader;

/// <summary>Leadership transfer (dissertation, section 3.10): brings the target up to date, then sends it TimeoutNow.</summary>
/// <remarks>
/// During a deployment, leadership stays with the leader's code for as long as it can. A leader with the new code might apply a command
/// that the old code cannot, and the members that still run the old code would have to wait for their turn. Before a
/// transfer that it was asked for, the leader puts its digest into the log, so that a successor with another state halts.
/// </remarks>
internal sealed class LeadershipTransfers(
    ServerState state, ProgressTracker progress, Replicator replicator, ProposalTracker proposals, FailureStreak streak,
    IHandoverDigest comparisons)
{
    private readonly TimeSpan _electedAt = state.RunningTime;
    private TimeSpan _since = state.Now;
    private TimeSpan _nextAttemptIfUnhealthy;

    /// <summary>The request that waits for the digest, or null. Proposals are not held back for it.</summary>
    private TransferLeadership? _waiting;

    public LeadershipTransfer? Current { get; private set; }

    public bool IsInProgress => Current is not null || _waiting is not null;

    public bool HasSentTimeoutNow { get; private set; }

    /// <summary>Whether other voters respond, and none of them would do better than this unhealthy leader.</summary>
    public bool AreAllFollowersWorse =>
        RespondingVoters().Any() && !RespondingVoters().Any(peer => state.Health.IsWorseThan(peer.Contact.HealthLevel));

    /// <summary>Whether an automatic transfer may start now. Attempts are rate-limited, because each one delays proposals.</summary>
    private bool MayBeginUnasked => !IsInProgress && proposals.HasCommittedInItsTerm && !state.IsChangingMembers
        && state.Now - _since >= 10 * state.Options.ElectionTimeoutMax;

    /// <param name="transfer">The request.</param>
    /// <param name="isRecorded">Whether the leader has just recorded its digest, or has tried to.</param>
    public void OnRequest(TransferLeadership transfer, bool isRecorded = false)
    {
        var target = transfer.Target ?? PreferredTarget()?.Id;
        if (target == state.Id)
        {
            // The target is already the leader, so the transfer succeeds at once.
            new LeadershipTransfer(state, state.Id, transfer.Request).Answer();
        }
        else if (Current is { } other)
        {
            Refuse($"a leadership transfer to {other.Target} is in progress");
        }
        else if (_waiting is not null)
        {
            Refuse("another leadership transfer is about to begin");
        }
        else if (target is not { } id)
        {
            Refuse("no other voter has responded recently and is healthy enough to lead");
        }
        else if (!state.Configuration.Voters.Contains(id))
        {
            Refuse($"{id} is not a voter; the voters are {string.Join(", ", state.Configuration.Voters)}");
        }
        else if (progress.Of(id)?.Contact.HealthLevel == HealthLevel.Unhealthy)
        {
            Refuse($"{id} is unhealthy, so it cannot lead; its status says why");
        }
        else if (transfer.IsOptional && progress.Of(id) is { Contact.HasOtherBuild: true })
        {
            Refuse($"{id} runs another build");
        }
        else if (transfer.IsOptional && streak.IsInLog)
        {
            Refuse($"the latest commands have all failed, and {id} may have been the cause");
        }
        else if (!isRecorded && comparisons.Hurry())
        {
            _waiting = transfer;
        }
        else
        {
            Begin(id, transfer.Request, transfer.IsOptional);
        }

        void Refuse(string why) => state.Reject(transfer.Request, RejectionReason.TransferFailed, why);
    }

    /// <summary>Goes on with a transfer whose digest is now in the log. Call this after each input.</summary>
    public void ContinueIfRecorded()
    {
        if (comparisons.IsUrgent)
        {
            return;
        }

        if (_waiting is { } transfer)
        {
            _waiting = null;
            OnRequest(transfer, isRecorded: true);
        }
        else if (Current is { AwaitsDigest: true } current)
        {
            current.AwaitsDigest = false;
            CatchUp(current);
        }
    }

    /// <summary>Ends a transfer that has not begun, because this server no longer leads.</summary>
    public void Abandon()
    {
        if (_waiting is { Request: { } request } transfer)
        {
            state.ForwardOrReject(request, transfer.Forwarded);
        }
    }

    public void Begin(ServerId target, IRequest? request, bool isOptional = false)
    {
        Current = new LeadershipTransfer(state, target, request) { IsOptional = isOptional };
        _since = state.Now;

        // Other code may give other results for the last few commands too. Those are checked only if no further ones are let in.
        Current.AwaitsDigest = progress.Of(target) is { Contact.HasOtherBuild: true } && comparisons.IsQuick;
        if (Current.AwaitsDigest && !comparisons.Hurry())
        {
            Current.AwaitsDigest = false;
        }

        CatchUp(Current);
    }

    private void CatchUp(LeadershipTransfer transfer)
    {
        if (progress.Of(transfer.Target) is { } peer)
        {
            replicator.SendEntries(peer);
            AskTargetIfCaughtUp(transfer, peer);
        }
    }

    /// <summary>Aborts the transfer if it has timed out or is unwanted, and returns the proposals that were held back during it.</summary>
    public Propose? GiveUpIfDue()
    {
        if (Current is not { } transfer || (state.Now < transfer.Deadline && !IsUnwanted(transfer)))
        {
            return null;
        }

        Current = null;
        transfer.Answer();
        return new Propose(state.Now, transfer.HeldBack);
    }

    public void AskTargetIfCaughtUp(LeadershipTransfer transfer, Progress peer)
    {
        var isDue = transfer is { IsAsked: false, AwaitsDigest: false } && transfer.Target == peer.Id;
        if (isDue && peer.MatchIndex == state.Log.LastIndex && !IsUnwanted(transfer))
        {
            transfer.OnAsked();
            AskToCampaign(peer.Id);
        }
    }

    public void AskToCampaign(ServerId? target)
    {
        if (target is { } id)
        {
            HasSentTimeoutNow = true;
            state.Post(new TimeoutNow(state.Id, id, state.CurrentTerm));
        }
    }

    /// <summary>
    /// Whether an optional transfer has turned out to go to other code. A new leader learns the code of a follower only from its first
    /// reply, and a region asks it to pass the leadership on before that.
    /// </summary>
    private bool IsUnwanted(LeadershipTransfer transfer) =>
        transfer is { IsOptional: true, IsAsked: false } && progress.Of(transfer.Target) is { Contact.HasOtherBuild: true };

    private Progress? PreferredTarget() => PossibleLeaders()
        .OrderBy(peer => peer.Contact.HasOtherBuild)
        .ThenBy(peer => peer.Contact.HealthLevel)
        .ThenByDescending(peer => peer.Contact.Priority)
        .ThenByDescending(peer => peer.MatchIndex)
        .ThenBy(peer => state.RankOf(peer.Id))
        .FirstOrDefault();

    /// <summary>The voter most likely to win an immediate election.</summary>
    public ServerId? Successor() => PossibleLeaders()
        .Where(peer => peer.MatchIndex >= state.Commits.CommitIndex)
        .OrderByDescending(peer => peer.MatchIndex)
        .ThenBy(peer => peer.Contact.HasOtherBuild)
        .ThenBy(peer => peer.Contact.HealthLevel)
        .ThenByDescending(peer => peer.Contact.Priority)
        .FirstOrDefault()?.Id;

    /// <summary>Hands over to a voter that has caught up, if it has a higher priority or all commands fail here.</summary>
    public void BeginIfAnotherIsPreferred()
    {
        if (MayBeginUnasked && PreferredTarget() is { Contact: { HealthLevel: HealthLevel.Healthy, HasOtherBuild: false } } best
            && best.MatchIndex >= state.Commits.CommitIndex && IsPreferred(best))
        {
            Begin(best.Id, null);
        }
    }

    /// <summary>Hands over if this leader is unhealthy and a follower would do better.</summary>
    public void BeginIfUnhealthy()
    {
        if (state.Health.IsHealthy || Current is not null || state.Now < _nextAttemptIfUnhealthy)
        {
            return;
        }

        if (PreferredTarget() is { } best && state.Health.IsWorseThan(best.Contact.HealthLevel) && !WouldAnyLeaderLag())
        {
            // An attempt holds proposals back for up to one election timeout. If it fails, leave as much time for them.
            _nextAttemptIfUnhealthy = state.Now + (2 * state.Options.ElectionTimeoutMax);
            Begin(best.Id, null);
        }
    }

    public void TransferBecauseSnapshotIsDamaged()
    {
        if (MayBeginUnasked && progress.Peers.Any(peer => peer.NextIndex <= state.Log.LastIncludedIndex) && Successor() is { } successor)
        {
            Begin(successor, null);
        }
    }

    private bool IsPreferred(Progress peer) => streak.IsLong || (peer.Contact.Priority > state.Options.Priority && !streak.IsInLog);

    /// <summary>
    /// Whether this leader lags only because of one slow call, a rebuild, or an entry that its predecessor has not finished either.
    /// </summary>
    /// <remarks>
    /// The followers look healthy because they wait. The leadership would go from one to the next, and each would start over.
    /// </remarks>
    private bool WouldAnyLeaderLag()
    {
        var backlog = state.Commits.Backlog;
        var entry = state.Commits.LastApplied.Next;

        // A leader that hangs may be elected again. It has then begun the entry before this term.
        var beganInThisTerm = state.RunningTime - backlog.Delay >= _electedAt;
        var isInherited = entry > state.Machine.LeaderApplied && entry < proposals.FirstOwnIndex && beganInThisTerm;
        var hangs = backlog.Delay >= state.Options.HangTimeout;
        return state.Health.Reasons == UnhealthyReasons.ApplyLagging
            && (backlog.IsExplainedByOneCall || state.Health.IsRebuilding || (isInherited && !hangs));
    }

    private IEnumerable<Progress> RespondingVoters() => progress.Peers.Where(peer =>
        state.Configuration.Voters.Contains(peer.Id)
        && peer.Contact.HasAnswered
        && state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMin);

    private IEnumerable<Progress> PossibleLeaders() => RespondingVoters().Where(peer =>
        peer.Contact.Priority >= 0 && peer.Contact.HealthLevel != HealthLevel.Unhealthy && peer.State == ProgressState.Replicate);
}
