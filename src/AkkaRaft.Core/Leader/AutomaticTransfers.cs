using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Leader;

/// <summary>Decides when a leader hands over although nobody has asked it to. The dissertation leaves that open.</summary>
internal sealed class AutomaticTransfers(
    ServerState state, ProgressTracker progress, ProposalTracker proposals, FailureStreak streak, TransferTargets targets,
    LeadershipTransfers transfers)
{
    private readonly TimeSpan _electedAt = state.RunningTime;
    private TimeSpan _nextAttemptIfUnhealthy;

    /// <summary>Whether an automatic transfer may start now. Attempts are rate-limited, because each one delays proposals.</summary>
    private bool MayBeginUnasked => !transfers.IsInProgress && proposals.HasCommittedInItsTerm && !state.IsChangingMembers
        && state.Now - transfers.LastBeganAt >= 10 * state.Options.ElectionTimeoutMax;

    /// <summary>Hands over to a voter that has caught up, if it has a higher priority or all commands fail here.</summary>
    public void BeginIfAnotherIsPreferred()
    {
        if (MayBeginUnasked && targets.Preferred() is { Contact: { HealthLevel: HealthLevel.Healthy, HasOtherBuild: false } } best
            && best.MatchIndex >= state.Commits.CommitIndex && IsPreferred(best))
        {
            transfers.Begin(best.Id, null);
        }
    }

    /// <summary>Hands over if this leader is unhealthy and a follower would do better.</summary>
    public void BeginIfUnhealthy()
    {
        if (state.Health.IsHealthy || transfers.Current is not null || state.Now < _nextAttemptIfUnhealthy)
        {
            return;
        }

        if (targets.Preferred() is { } best && state.Health.IsWorseThan(best.Contact.HealthLevel) && !WouldAnyLeaderLag())
        {
            // An attempt holds proposals back for up to one election timeout. If it fails, leave as much time for them.
            _nextAttemptIfUnhealthy = state.Now + (2 * state.Options.ElectionTimeoutMax);
            transfers.Begin(best.Id, null);
        }
    }

    /// <summary>Hands over if a follower needs a snapshot, which this leader cannot read.</summary>
    public void BeginBecauseSnapshotIsDamaged()
    {
        if (MayBeginUnasked && progress.Peers.Any(peer => peer.NextIndex <= state.Log.LastIncludedIndex)
            && targets.Successor() is { } successor)
        {
            transfers.Begin(successor, null);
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
}
