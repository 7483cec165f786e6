using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// Tracks the entry at which this server's state machine has thrown or diverged, in any role. Either a leader skips it
/// (<see cref="FailedCommands"/>), or the state machine halts. A halted server keeps voting and replicating, and retries an entry that has
/// succeeded before.
/// </summary>
internal sealed class FailedEntry(ServerState state)
{
    /// <summary>How often the members are asked while a decision should come soon. Reports can be lost.</summary>
    private static readonly TimeSpan UndecidedInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest time between two retries. Each one may cost a rebuild of the state.</summary>
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    private readonly LogIndex _lastIndexAtStart = state.Log.LastIndex;
    private TimeSpan _nextExchange;
    private TimeSpan _backoff;
    private TimeSpan _caughtUpBy;

    /// <summary>When the state machine last threw at the entry; null while it is trying again.</summary>
    private TimeSpan? _lastThrownAt;

    public EntryFailure? Current { get; private set; }

    public LogIndex FailedAt => Current?.Index ?? LogIndex.Zero;

    /// <summary>How the state contradicts a digest in the log; null if it does not, or if a skip or a snapshot is on its way.</summary>
    public Divergence? Divergence => IsUnresolved ? Current!.Divergence : null;

    /// <summary>When the state machine first threw at the entry.</summary>
    public TimeSpan Since { get; private set; }

    /// <summary>Whether the kind of failure and this server's settings allow a skip without an operator.</summary>
    public bool MaySkip => Current is { IsOfCommand: true } && state.Machine.Profile.FailsCommands;

    /// <summary>Whether the state machine waits at the entry, with no skip, snapshot or retry on its way.</summary>
    public bool IsBlocked => IsUnresolved && _lastThrownAt is not null;

    /// <summary>Whether a leader has applied the entry, so that only an operator can skip it.</summary>
    public bool IsKnownSuccess => IsUnresolved && FailedAt <= state.Commits.LastOutcome;

    /// <summary>Whether an operator's skip of an earlier entry covers this one too.</summary>
    public bool IsCovered =>
        IsBlocked && state.Skips.Cover(FailedAt, Current!.Kind, state.Reports.All.Max(report => report.LeaderApplied));

    /// <summary>The failure as clients see it. It is set once the other members have had time to report.</summary>
    public StateMachineHalted? Halt { get; private set; }

    public bool HasHalted => Current is not null && (!MaySkip || IsKnownSuccess || Halt is not null);

    public bool AwaitsDecision => Current is not null && !HasHalted;

    /// <summary>Whether a majority is up and past the entry, so that the cluster does not need this server.</summary>
    /// <remarks>The quorum may have changed in the entries that this server has refused.</remarks>
    public bool IsLeftBehind => state.Reports.Recent.All(report => report.ConfigurationIndex <= state.Commits.CommitIndex)
        && Quorum.IsMajority(
            state.Configuration, [.. state.Reports.Recent.Where(report => report.LastApplied >= FailedAt).Select(report => report.From)]);

    /// <summary>Whether the state machine is rebuilding its state after an exception, or has only just finished.</summary>
    public bool IsRebuilding => Current is { NeedsRebuild: true } ? state.Now - Since < state.Options.HangTimeout : state.Now < _caughtUpBy;

    /// <summary>Whether the entry is from before a recent start of this server. Other members may then be starting too.</summary>
    public bool IsStarting => FailedAt <= _lastIndexAtStart && state.Now - state.Term.StartedAt < 2 * state.Options.MaxApplyDelay;

    private bool IsUnresolved => Current is not null && state.Skips.About(FailedAt) is null && state.Commits.Restoring.Count == 0;

    /// <summary>How often the members are asked: often at first, and then rarely, because a node may have many groups.</summary>
    private TimeSpan ExchangeInterval =>
        AwaitsDecision && state.Now - Since < state.Options.MaxApplyDelay ? UndecidedInterval : StateReports.Interval;

    public void OnFailed(EntryFailure failure)
    {
        if (failure.Index != FailedAt)
        {
            Clear();
            Since = state.Now;
            _backoff = StateReports.Interval;
            AskNow();
        }

        Current = failure;
        _lastThrownAt = state.Now;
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

        if (failure.NeedsRebuild)
        {
            _caughtUpBy = state.Now + state.Options.MaxApplyDelay;
        }

        Clear();
    }

    public void OnLeaderUnheard() => Announce();

    public void Clear()
    {
        Current = null;
        Halt = null;
        _lastThrownAt = null;
    }

    public void AskNow() => _nextExchange = TimeSpan.Zero;

    /// <summary>
    /// Exchanges reports with the members at intervals, while this server has failed or another has diverged.
    /// Call this after each input.
    /// </summary>
    public void AskIfDue()
    {
        var hasUpdates = IsUnresolved || state.Reports.HasDivergedMember;
        if (!hasUpdates || !state.DeadlineTimer.IsDueElseSet(_nextExchange))
        {
            return;
        }

        ReportHalt();
        state.Reports.Exchange();
        RetryIfDue();
        _nextExchange = state.Now + ExchangeInterval;
        state.DeadlineTimer.FireIn(ExchangeInterval);
    }

    /// <summary>Announces a halt, or what has changed about it. It waits a moment for what the other members make of the entry.</summary>
    public void ReportHalt()
    {
        var isFinal = !MaySkip && state.Configuration.Members.All(HasFailed);
        if (IsUnresolved && HasHalted && (isFinal || state.Now - Since >= StateReports.Interval))
        {
            Announce();
        }
    }

    /// <summary>Retries a known success with exponential backoff, so that a transient fault heals. A digest would differ again.</summary>
    private void RetryIfDue()
    {
        // After a success, the state machine continues with all that it has. A former leader may have promised not to try some of that.
        var mayContinue = state.Commits.LastIssued <= state.Commits.ApplyLimit;
        if (IsKnownSuccess && mayContinue && Divergence is null && _lastThrownAt is { } thrownAt && state.Now - thrownAt >= _backoff)
        {
            _backoff = ExponentialBackoff.Double(_backoff, MaxBackoff);
            _lastThrownAt = null;
            state.Emit(new RetryEntry(FailedAt));
        }
    }

    private bool HasFailed(ServerId member) => state.Reports.Of(member)?.FailedAt == FailedAt;

    /// <summary>A member that has halted at a later digest may not have checked this one.</summary>
    private bool HasApplied(ServerId member) => state.Reports.Of(member) is { Divergence: null } report && report.LastApplied >= FailedAt;

    private void Announce()
    {
        var members = state.OtherMembers.Append(state.Id).Order().ToList();
        var appliedBy = members.FindAll(member => IsKnownSuccess && HasApplied(member));
        var reasonIfUnknown = MaySkip ? HaltReason.LeaderUnheard : HaltReason.CannotSkip;
        var reason = IsKnownSuccess ? HaltReason.WasApplied : reasonIfUnknown;
        var halt = new StateMachineHalted(Current!, members.FindAll(HasFailed), members.Count, reason, appliedBy);
        var isKnown = Halt is { } known && known.Servers.Count == halt.Servers.Count && known.Members == halt.Members
            && known.Reason == halt.Reason && known.AppliedBy.SequenceEqual(halt.AppliedBy);
        if (!isKnown)
        {
            Halt = halt;
            state.Emit(halt);
        }
    }
}
