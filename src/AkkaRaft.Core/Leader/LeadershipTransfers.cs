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
    ServerState state, ProgressTracker progress, Replicator replicator, TransferTargets targets, FailureStreak streak,
    IHandoverDigest comparisons)
{
    /// <summary>The request that waits for the digest, or null. Proposals are not held back for it.</summary>
    private TransferLeadership? _waiting;

    public LeadershipTransfer? Current { get; private set; }

    public bool IsInProgress => Current is not null || _waiting is not null;

    public bool HasSentTimeoutNow { get; private set; }

    /// <summary>When the latest transfer began. Before the first one, it is when this leader was elected.</summary>
    public TimeSpan LastBeganAt { get; private set; } = state.Now;

    /// <param name="transfer">The request.</param>
    /// <param name="isRecorded">Whether the leader has just recorded its digest, or has tried to.</param>
    public void OnRequest(TransferLeadership transfer, bool isRecorded = false)
    {
        var target = transfer.Target ?? targets.Preferred()?.Id;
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
        LastBeganAt = state.Now;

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
}
