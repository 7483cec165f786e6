using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// Tracks the entry at which this server's state machine has thrown, in any role. One of three things follows. The leader skips the entry
/// (<see cref="FailedCommands"/>). Or a majority with this server's code has applied it, so the fault is local and this server stops. Or
/// the state machine halts: the server keeps voting and replicating until fixed code is deployed or an operator skips the entry.
/// </summary>
/// <remarks>Time alone never halts it. While members are down or slow, it waits for them, as it would for a commit.</remarks>
internal sealed class FailedEntry(ServerState state)
{
    /// <summary>How often the members are asked while a decision should come soon. Reports can be lost.</summary>
    private static readonly TimeSpan UndecidedInterval = TimeSpan.FromMilliseconds(100);

    private readonly LogIndex _lastIndexAtStart = state.Log.LastIndex;
    private TimeSpan _nextExchange;

    /// <summary>Since when the reports have ruled out a decision; null if they do not.</summary>
    private TimeSpan? _blockedSince;

    public EntryFailure? Current { get; private set; }

    public LogIndex FailedAt => Current?.Index ?? LogIndex.Zero;

    /// <summary>When the state machine failed.</summary>
    public TimeSpan Since { get; private set; }

    /// <summary>Whether this server agrees to skip the entry.</summary>
    public bool MaySkip => Current is { IsOfCommand: true } && state.Machine.Profile.FailsCommands;

    /// <summary>The failure as clients see it. It is set once the other members have had time to report.</summary>
    public StateMachineHalted? Halt { get; private set; }

    public bool HasHalted => Current is not null && (!MaySkip || Halt is not null);

    /// <summary>Whether another member has applied the entry, so that no decision will come.</summary>
    public bool IsAppliedElsewhere { get; private set; }

    /// <summary>The entry that has failed, if any server has ever applied it; otherwise 0.</summary>
    public LogIndex KnownAsApplied =>
        Current is { } failure && state.Skips.About(failure.Index) is null && new FailedCommandRule(state, failure).WasApplied()
            ? failure.Index
            : LogIndex.Zero;

    public bool AwaitsDecision => Current is not null && !HasHalted;

    /// <summary>Whether the entry is from before this server's start.</summary>
    public bool IsInherited => FailedAt <= _lastIndexAtStart;

    /// <summary>Whether the entry is inherited, and this server has started recently. Other members may then be starting too.</summary>
    public bool IsStarting => IsInherited && state.Now - state.Term.StartedAt < 2 * state.Options.MaxApplyDelay;

    /// <summary>How often the members are asked: often at first, and then rarely.</summary>
    /// <remarks>A decision may take an election. Members that are down may take longer, and a node may have many groups.</remarks>
    private TimeSpan ExchangeInterval => AwaitsDecision && state.Now - Since < state.Options.MaxApplyDelay
        ? UndecidedInterval
        : StateReports.Interval;

    public void OnFailed(EntryFailure failure)
    {
        Clear();
        Current = failure;
        Since = state.Now;
        _nextExchange = state.Now + UndecidedInterval;
        state.Reports.InformLeader();
    }

    public void OnApplied(LogIndex upTo)
    {
        if (Current is not { } failure || upTo < failure.Index)
        {
            return;
        }

        if (state.Skips.About(failure.Index) is { Entry.Error: not null })
        {
            state.Emit(new CommandSkipped(failure));
        }

        Clear();
    }

    public void OnLeaderChanged()
    {
        if (Current is not null)
        {
            state.Reports.InformLeader();
        }
    }

    public void Clear()
    {
        Current = null;
        Halt = null;
        IsAppliedElsewhere = false;
        _blockedSince = null;
    }

    /// <summary>
    /// Exchanges reports with the members at intervals, while there is a failure or an unrecorded loss. Call this after each input.
    /// </summary>
    public void AskIfDue()
    {
        var hasNews = Current is not null || state.Machine.Summary.UnrecordedLoss is not null;
        if (!hasNews || !state.Alarm.IsDueElseSet(_nextExchange))
        {
            return;
        }

        // Review first: by now, this server has the entries that the last reports refer to.
        Review();
        state.Reports.Exchange();
        _nextExchange = state.Now + ExchangeInterval;
        state.Alarm.RingIn(ExchangeInterval);
    }

    /// <summary>Stops the server or halts the state machine, if the reports say so.</summary>
    public void Review()
    {
        // A decision or a snapshot is about to take the state machine past the entry.
        if (Current is not { } failure || state.Skips.About(failure.Index) is not null || state.Commits.Restoring.Count > 0)
        {
            _blockedSince = null;
            return;
        }

        var reports = state.Reports.All.ToList();
        var rule = new FailedCommandRule(state, failure);
        var applied = reports.Where(report => HasApplied(report, rule)).Select(report => report.From).Order().ToList();
        IsAppliedElsewhere = applied.Count > 0;

        // A restart cannot help if only another build can apply the entry, so an old build halts until its turn in the deployment.
        // One member with this build proves nothing: it may have received the entry in a snapshot.
        var withOwnCode = reports.Where(report => !state.Machine.IsOtherCode(report.Code)).Select(report => report.From);
        if (Quorum.IsMajority(state.Configuration, [.. applied.Intersect(withOwnCode)]))
        {
            state.Emit(new FaultIsLocal(failure, [.. applied.Where(state.Configuration.IsVoter)]));
            return;
        }

        var failed = reports.Where(report => report.FailedAt == failure.Index).Select(report => report.From).Order().ToList();
        var members = state.OtherMembers.Count() + 1;
        var verdict = rule.Judge();
        if (Halt is not null || MustHalt(verdict, haveAllFailed: failed.Count == members))
        {
            Announce(new StateMachineHalted(failure, failed, members, ReasonOf(verdict), applied));
        }
    }

    /// <summary>Whether a member's state has the entry now. It may have skipped it by a decision that is not committed here yet.</summary>
    /// <remarks>A later leader may also have given it a decision beyond its commit index.</remarks>
    private bool HasApplied(StateReport report, FailedCommandRule rule) =>
        report.LastApplied >= FailedAt && report.CommitIndex <= state.Commits.CommitIndex && report.Term <= state.CurrentTerm
        && rule.HasEverApplied(report);

    private bool MustHalt(FailureVerdict verdict, bool haveAllFailed)
    {
        if (!MaySkip)
        {
            // The wait only serves to say how many members have failed.
            return haveAllFailed || state.Now - Since >= StateReports.Interval;
        }

        // An old report of a halt says nothing about this entry: the member may have recovered, and gone down later.
        var isBlocked = verdict == FailureVerdict.Applied
            || (verdict == FailureVerdict.LeaderUnheard && !IsStarting)
            || (verdict == FailureVerdict.Undecided && state.Reports.Recent.Any(report => report.HasHalted));
        _blockedSince = isBlocked ? _blockedSince ?? state.Now : null;

        // A former leader may still report, and a majority may still turn out to have applied the entry.
        return state.Now - _blockedSince >= state.Options.MaxApplyDelay;
    }

    private HaltReason ReasonOf(FailureVerdict verdict) => verdict switch
    {
        FailureVerdict.Applied => HaltReason.WasApplied,
        FailureVerdict.LeaderUnheard when MaySkip => HaltReason.LeaderUnheard,
        _ => HaltReason.CannotSkip,
    };

    private void Announce(StateMachineHalted halt)
    {
        var isKnown = Halt is { } known && known.Servers.Count == halt.Servers.Count && known.Members == halt.Members
            && known.Reason == halt.Reason && known.AppliedBy.SequenceEqual(halt.AppliedBy);
        if (!isKnown)
        {
            Halt = halt;
            state.Emit(halt);
        }
    }
}
