using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// A leader's decisions that need every member. Before an operator's skip, it checks that no member has applied the entry or will.
/// Before it activates a version of the state machine, it checks that every member supports that version. An operator's
/// <see cref="Resync"/> needs only the leader.
/// </summary>
internal sealed class StateMachineDecisions(ServerState state, ProgressTracker followers, IOwnEntries log)
{
    private OpenDecision? _pending;

    /// <summary>The round that last asked for versions. Earlier reports do not count: a member may have been downgraded since.</summary>
    private long? _versionRound;

    private TimeSpan _nextVersionRound;
    private LogIndex _lastActivation;

    /// <summary>The members that were last asked for their versions.</summary>
    private ClusterConfiguration? _askedMembers;

    /// <summary>The end of the first round that asked them.</summary>
    private TimeSpan _answersDue;

    /// <summary>
    /// Whether an activation has not been applied yet, or may follow from answers that are on their way. A member that stays silent counts
    /// only for one round.
    /// </summary>
    public bool IsActivating => state.Machine.UpTo < _lastActivation
        || (state.Now < _answersDue && Reports.All.All(report => report.LatestVersion > ActiveVersion));

    private StateReports Reports => state.Reports;

    private int ActiveVersion => state.Machine.Summary.StateMachineVersion;

    private bool HasVotersForActivation => state.Configuration.Voters.Length >= state.Machine.Profile.MinVotersForActivation;

    public void OnRequest(SubmitAdminEntry request)
    {
        if (_pending is not null)
        {
            var why = "the leader is still checking an earlier skip or activate request";
            state.Reject(request.Request, RejectionReason.ChangeInProgress, why);
            return;
        }

        Reports.Exchange();
        _pending = new OpenDecision(request, state.Now, Reports.Round);
    }

    /// <summary>Returns the proposal of an operator's request, once all members have agreed. Call this after each input.</summary>
    public Proposal? TakeAgreed()
    {
        if (_pending is not var (request, askedAt, round))
        {
            return null;
        }

        // This concerns only the members that have halted, so the others need not answer.
        if (request.Decision is Resync)
        {
            _pending = null;
            return ProposalOfResync(request);
        }

        var silent = state.OtherMembers.Where(member => Reports.Of(member, round) is null).ToList();
        if (silent.Count > 0 && !state.DeadlineTimer.IsDueElseSet(askedAt + StateReports.Interval))
        {
            return null;
        }

        // If this leader's retry succeeds, it answers later commands, which a skip would then change.
        if (state.Failures is { IsKnownSuccess: true, IsBlocked: false })
        {
            return null;
        }

        // A member without data cannot answer, and gets no snapshot from a leader that has diverged.
        if (state.Health.HasDiverged && request.Decision is SkipEntry)
        {
            silent.RemoveAll(member => followers.Of(member) is { MatchIndex.Value: 0, Contact.HasAnswered: true });
        }

        _pending = null;
        var missing = string.Join(", ", silent);
        var why = silent.Count > 0
            ? $"every member must agree, but there is no answer from {missing}: start or remove {missing} first"
            : FirstObjection(request.Decision);
        if (why is not null)
        {
            state.Reject(request.Request, RejectionReason.InvalidChange, why);
            return null;
        }

        var decision = request.Decision is SkipEntry { Covers: not null } skip
            ? skip with { Covers = state.Failures.Current!.Kind }
            : request.Decision;

        // The proposal counts as forwarded, so that it is not passed to another leader, which has not checked it.
        return new Proposal(request.Request, decision, Forwarded: true);
    }

    /// <summary>Skips an entry that an operator's earlier skip covers, after the same checks. Call this after each input.</summary>
    public void SkipIfCovered()
    {
        if (state.Failures.IsCovered && state.Configuration.Members.All(AgreesToSkip))
        {
            log.TryAppend(new SkipEntry(state.Failures.FailedAt));
        }
    }

    /// <summary>Activates the latest version that all members support. Call this after each input.</summary>
    public void ActivateIfSupported()
    {
        var machine = state.Machine;
        var hasNewerVersion = machine.Profile.ActivatesVersions && machine.Profile.LatestVersion > ActiveVersion;
        if (!hasNewerVersion || !machine.IsCurrent || machine.UpTo < _lastActivation || state.Failures.Current is not null)
        {
            return;
        }

        if (!HasVotersForActivation)
        {
            return;
        }

        // A member that has just joined or caught up could not answer before, and commands may be waiting. So ask again at once.
        if (!ReferenceEquals(_askedMembers, state.Configuration))
        {
            _askedMembers = state.Configuration;
            _answersDue = state.Now + StateReports.Interval;
            _versionRound = null;
        }

        if (_versionRound is null || state.DeadlineTimer.IsDueElseSet(_nextVersionRound))
        {
            Reports.Exchange();
            _versionRound = Reports.Round;
            _nextVersionRound = state.Now + StateReports.Interval;
            state.DeadlineTimer.FireIn(StateReports.Interval);
        }

        // A silent member counts as version 0, which blocks the activation.
        var supported = state.Configuration.Members.Min(member => Reports.Of(member, _versionRound.Value)?.LatestVersion ?? 0);
        if (supported > ActiveVersion && log.TryAppend(new ActivateVersion(supported)))
        {
            _lastActivation = state.Log.LastIndex;
            _versionRound = null;
        }
    }

    public void Abandon()
    {
        if (_pending is { } open)
        {
            state.ForwardOrReject(open.Request.Request, forwarded: true);
        }
    }

    private Proposal? ProposalOfResync(SubmitAdminEntry request)
    {
        if (ObjectionToResync() is { } why)
        {
            state.Reject(request.Request, RejectionReason.InvalidChange, why);
            return null;
        }

        return new Proposal(request.Request, request.Decision, Forwarded: true);
    }

    private string? ObjectionToResync()
    {
        if (state.Configuration.Format < ClusterFormat.Digests)
        {
            return $"the cluster has format {state.Configuration.Format}, and a resync needs {ClusterFormat.Digests}: upgrade all members";
        }

        if (state.Failures.HasHalted)
        {
            return $"the leader {state.Id} has halted at entry {state.Failures.FailedAt} too. Start a member that has the right state,"
                + " and promote it if it is a learner. If there is none, follow the advice in the leader's status";
        }

        return state.Machine.Profile.TakesSnapshots ? null : "the leader takes no snapshots, so it cannot send its state";
    }

    private bool AgreesToSkip(ServerId member) =>
        Reports.Of(member) is { } report && ObjectionToSkip(state.Failures.FailedAt, report) is null;

    /// <summary>Returns the first member's objection to a decision, or null. Call this only when the members have reported.</summary>
    private string? FirstObjection(EntryPayload decision) =>
        state.Configuration.Members
            .Select(member => Reports.Of(member) is { } report ? ObjectionTo(decision, report) : null)
            .FirstOrDefault(objection => objection is not null);

    private string? ObjectionTo(EntryPayload decision, StateReport report) => decision switch
    {
        SkipEntry skip => ObjectionToSkip(skip.Skipped, report),
        ActivateVersion activation => ObjectionToActivation(activation.Version, report),
        _ => null,
    };

    private string? ObjectionToSkip(LogIndex entry, StateReport report)
    {
        var hasNoOutcome = state.Failures.FailedAt == entry && !state.Failures.IsKnownSuccess;
        if (hasNoOutcome && report.Term == state.CurrentTerm && Reports.WillNotTry(report, entry))
        {
            return null;
        }

        // A member that lags, or has halted at another digest, takes the leader's state after the skip if it needs to.
        if (state.Health.HasDiverged && state.Failures.FailedAt == entry && (report.LastApplied < entry || report.Divergence is not null))
        {
            return null;
        }

        var member = report.From;
        if (report.FailedAt != LogIndex.Zero)
        {
            return report.FailedAt == entry ? null : $"{member} failed at entry {report.FailedAt}, not {entry}";
        }

        if (report.LastApplied >= entry)
        {
            return $"{member} has applied entry {entry}, so it cannot be skipped; deploy the same code on the failed servers";
        }

        return $"{member} has not reached entry {entry}: it has applied up to {report.LastApplied}";
    }

    private string? ObjectionToActivation(int version, StateReport report)
    {
        if (version < ActiveVersion)
        {
            return $"version {ActiveVersion} of the state machine is already active, and an activation cannot be undone";
        }

        if (version > ActiveVersion && !HasVotersForActivation)
        {
            var needed = state.Machine.Profile.MinVotersForActivation;
            return $"there are only {state.Configuration.Voters.Length} of {needed} voters: try again when the others have joined";
        }

        var supported = report.LatestVersion;
        if (version > supported)
        {
            return $"{report.From} supports only version {supported} of the state machine: deploy code with version {version} there first";
        }

        return null;
    }

    /// <summary>A request that waits for the members' reports of a round.</summary>
    private sealed record OpenDecision(SubmitAdminEntry Request, TimeSpan AskedAt, long Round);
}
