namespace AkkaRaft.Core.Engine;

/// <summary>
/// The one rule that decides whether this server is healthy enough to lead and ready to serve. The Raft paper has no such rule: there, a
/// server that answers messages is healthy, even if its disk is frozen or its state machine hangs.
/// </summary>
/// <remarks>
/// Health never affects safety, only who leads. An unhealthy leader hands over if a follower would do better, and keeps leading if none
/// would. An unhealthy follower declines a transfer, and campaigns only after the healthy ones have had their chance.
/// </remarks>
internal sealed class HealthMonitor(ServerState state)
{
    /// <summary>Reasons that load can cause on all members at once.</summary>
    private const UnhealthyReasons Slowness = UnhealthyReasons.JournalStalled | UnhealthyReasons.ApplyLagging;

    private TimeSpan _applyStrainEnds;
    private TimeSpan _journalStrainEnds;

    public bool HasHalted => state.Failures.HasHalted;

    public bool IsRebuilding => state.Failures.IsRebuilding;

    public bool HasDiverged => state.Failures.Current?.Divergence is not null;

    public bool IsDraining { get; set; }

    /// <summary>
    /// Whether a member has said that this server is not one. A server that is removed while it is down learns it only this way.
    /// </summary>
    public bool WasToldOfRemoval { get; set; }

    public UnhealthyReasons Reasons =>
        When(state.Writes.HasStalled, UnhealthyReasons.JournalStalled)
        | When(state.Writes.DiskIsFull, UnhealthyReasons.DiskFull)
        | When(state.Commits.Backlog.Delay >= state.Options.MaxApplyDelay, UnhealthyReasons.ApplyLagging)
        | When(HasHalted && !HasDiverged, UnhealthyReasons.StateMachineHalted)
        | When(HasDiverged, UnhealthyReasons.Diverged)
        | When(IsRemoved, UnhealthyReasons.Removed)
        | When(state.History.OlderHistory is not null, UnhealthyReasons.SecondCluster);

    public bool IsHealthy => Reasons == UnhealthyReasons.None;

    /// <summary>What this server reports to the leader.</summary>
    public HealthLevel Level
    {
        get
        {
            if (OnlyAwaitsFormerLeader || HasHaltedAfterLeader)
            {
                return HealthLevel.Degraded;
            }

            if (!IsHealthy && !OnlyWaitsForDecision)
            {
                return HealthLevel.Unhealthy;
            }

            var wasSlow = state.Now < _applyStrainEnds || state.Now < _journalStrainEnds;
            return IsDraining || wasSlow ? HealthLevel.Degraded : HealthLevel.Healthy;
        }
    }

    /// <summary>Whether this server answers from its own state. If not, clients must go to another server.</summary>
    public bool Serves
    {
        get
        {
            var reasons = Reasons;
            if ((reasons & (UnhealthyReasons.Removed | UnhealthyReasons.SecondCluster)) != 0)
            {
                return false;
            }

            // Other members may have applied the entry at which this one has halted.
            if (state.Term.Role != RaftRole.Leader && (HasDiverged || state.Failures.Halt is { AppliedBy.Count: > 0 }))
            {
                return false;
            }

            // Skipping a failed command can wait for a member that is down. Reads would pile up behind the entry all that time.
            if (reasons.HasFlag(UnhealthyReasons.ApplyLagging) && state.Failures.AwaitsDecision)
            {
                return false;
            }

            // An unhealthy leader still leads only because no other server would do better. A failed state machine fails each request
            // itself, with an error that names the entry.
            if (reasons == UnhealthyReasons.None || state.Term.Role == RaftRole.Leader || HasHalted)
            {
                return true;
            }

            // When all disks are full, nothing is committed, and every follower can still serve reads.
            return reasons == UnhealthyReasons.DiskFull && state.Commits.CommitIndex >= state.Commits.LeaderCommit;
        }
    }

    /// <summary>
    /// Whether this server was removed. A new member is also missing from the configurations at the start of its log, but a leader keeps
    /// contacting it.
    /// </summary>
    public bool IsRemoved
    {
        get
        {
            var silence = state.Now - (state.Term.LastLeaderContact ?? state.Term.StartedAt);
            if (state.Term.Role == RaftRole.Leader || silence < state.Options.ElectionTimeoutMin || state.Links.VouchForLeader)
            {
                return false;
            }

            return WasToldOfRemoval || (state.Membership == MembershipStatus.Removed && !state.MayBeNeededAsLeader);
        }
    }

    /// <summary>Why clients must go to another server. Only an unhealthy server may ask.</summary>
    public Rejection Refusal => Rejection.Of(IsRemoved ? RejectionReason.NotAMember : RejectionReason.Unhealthy, Describe());

    /// <summary>
    /// Whether the state machine lags only because the log lacks the decision about a failed command. That says nothing about this server.
    /// A successor would have to wait for the same former leaders.
    /// </summary>
    private bool OnlyWaitsForDecision => state.Failures.Current is { } failure && state.Skips.About(failure.Index) is null
        && (Reasons & ~UnhealthyReasons.ApplyLagging) == UnhealthyReasons.None;

    /// <summary>
    /// Whether the state machine has halted only because a former leader is away. Its state is right, and an operator's skip needs a leader
    /// at that entry. So it does better than a leader that has halted for a fault of its own.
    /// </summary>
    private bool OnlyAwaitsFormerLeader =>
        state.Failures is { Halt.Reason: HaltReason.LeaderUnheard, IsKnownSuccess: false } && IsOnlyHalted;

    /// <summary>Whether the leader has failed at an earlier entry than this server. No operator could skip the later one there.</summary>
    private bool HasHaltedAfterLeader => state.Failures.Current is { } failure && IsOnlyHalted && state.Term.Leader is { } leader
        && state.Reports.Of(leader) is { FailedAt.Value: > 0 } report && report.FailedAt < failure.Index;

    private bool IsOnlyHalted => (Reasons & ~UnhealthyReasons.ApplyLagging) == UnhealthyReasons.StateMachineHalted;

    /// <summary>Whether a follower would do better than this server, which is an unhealthy leader.</summary>
    public bool IsWorseThan(HealthLevel follower)
    {
        // Followers that have the entry reach it a moment later. Give them time to report that they have failed too.
        if (HasHalted && state.Now - state.Failures.Since < state.Options.ElectionTimeoutMin)
        {
            return false;
        }

        if (OnlyWaitsForDecision)
        {
            return false;
        }

        var isOnlyDelayed = (Reasons & ~Slowness) == UnhealthyReasons.None || OnlyAwaitsFormerLeader;
        return follower == HealthLevel.Healthy || (follower == HealthLevel.Degraded && !isOnlyDelayed);
    }

    /// <summary>Notes whether the state machine or the journal is degraded. Call this before each input.</summary>
    /// <remarks>
    /// A server counts as degraded from half the delay that makes it unhealthy. So a slow leader hands over only to a follower that is
    /// twice as fast, and leadership does not go round in circles when all members are equally slow.
    /// </remarks>
    public void Observe()
    {
        state.Commits.Backlog.Observe();
        if (state.Commits.Backlog.IsDegraded && !OnlyWaitsForDecision)
        {
            _applyStrainEnds = state.Now + state.Options.MaxApplyDelay;
        }

        if (2 * state.Writes.Waited.Ticks >= state.Options.MaxWriteStall.Ticks)
        {
            _journalStrainEnds = state.Now + state.Options.MaxWriteStall;
        }
    }

    /// <summary>Tells a client to go to another server.</summary>
    public void Refuse(IRequest request)
    {
        var refusal = Refusal;
        state.Reject(request, refusal.Reason, refusal.Detail);
    }

    private static UnhealthyReasons When(bool condition, UnhealthyReasons reason) => condition ? reason : UnhealthyReasons.None;

    /// <summary>Names the worst reason, which is the highest flag.</summary>
    private string Describe() => Enum.GetValues<UnhealthyReasons>().Last(reason => Reasons.HasFlag(reason)) switch
    {
        UnhealthyReasons.SecondCluster => "its cluster was formed next to an older one, and has stopped",
        UnhealthyReasons.Removed => "it was removed",
        UnhealthyReasons.Diverged => "its state differs from the one that clients were answered from",
        UnhealthyReasons.StateMachineHalted => "its state machine has halted",
        UnhealthyReasons.ApplyLagging => "its state machine is not keeping up",
        UnhealthyReasons.DiskFull => "its disk is full",
        _ => "its journal has stalled",
    };
}
