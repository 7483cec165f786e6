using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// Tracks the entry at which this server's state machine has thrown, in any role. One of three things follows. The leader leaves the entry
/// out (<see cref="FailedCommands"/>). Or a majority has applied it, so the fault is local and this server stops. Or the state machine
/// halts: the server keeps voting and replicating until fixed code is deployed or an operator skips the entry.
/// </summary>
/// <remarks>Time alone never halts it. While members are down or slow, it waits for them, as it would for a commit.</remarks>
internal sealed class PoisonedEntry(ServerState state)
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

    /// <summary>Set if this server agrees to leave the entry out.</summary>
    public FailureWitness? Witness { get; private set; }

    /// <summary>The failure as clients see it. It is set once the other members have had time to report.</summary>
    public StateMachineHalted? Halt { get; private set; }

    public bool HasHalted => Current is not null && (Witness is null || Halt is not null);

    public bool AwaitsDecision => Current is not null && !HasHalted;

    /// <summary>A decision may take an election. Members that are down may take longer, and a node may have many groups.</summary>
    private TimeSpan ExchangeInterval => Halt is null && state.Now - Since < state.Options.MaxApplyDelay
        ? UndecidedInterval
        : StateReports.Interval;

    public void OnFailed(EntryFailure failure)
    {
        Clear();
        Current = failure;
        Since = state.Now;
        _nextExchange = state.Now + UndecidedInterval;

        // In a rebuild, the state machine may fail at an entry that it has applied before.
        var profile = state.Machine.Profile;
        if (failure.IsOfCommand && profile.FailsCommands && failure.Index > state.Commits.LastApplied)
        {
            Witness = new FailureWitness(state.Id, IsFirstAttempt: failure.Index > _lastIndexAtStart, profile.Code);
        }

        state.Reports.TellLeader();
    }

    public void OnApplied(LogIndex upTo)
    {
        if (Current is not { } failure || upTo < failure.Index)
        {
            return;
        }

        if (state.Skips.About(failure.Index) is { Error: not null })
        {
            state.Emit(new CommandLeftOut(failure));
        }

        Clear();
    }

    public void OnLeaderChanged()
    {
        if (Current is not null)
        {
            state.Reports.TellLeader();
        }
    }

    public void Clear()
    {
        Current = null;
        Witness = null;
        Halt = null;
        _blockedSince = null;
    }

    /// <summary>Call this after each input.</summary>
    public void AskIfDue()
    {
        if (Current is null || !state.Alarm.HasReached(_nextExchange))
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
        var voters = state.Configuration.Voters;
        var applied = reports.Where(HasApplied).Select(report => report.From).Order().ToList();
        if (applied.Count(voters.Contains) > voters.Length / 2)
        {
            state.Emit(new FaultIsLocal(failure, [.. applied.Where(voters.Contains)]));
            return;
        }

        var failed = reports.Where(report => report.FailedAt == failure.Index).Select(report => report.From).Order().ToList();
        var members = state.OtherMembers.Count() + 1;
        var verdict = Judge(isUnanswered: false);
        if (Halt is not null || MustHalt(verdict, reports, haveAllFailed: failed.Count == members))
        {
            Announce(new StateMachineHalted(failure, failed, members, Witness is not null && verdict == FailureVerdict.MayHaveSucceeded));
        }
    }

    public FailureVerdict Judge(bool isUnanswered)
    {
        var witnesses = state.Reports.All.Where(report => report.FailedAt == FailedAt).Select(report => report.Witness);
        return FailedCommandRule.Judge(state, Current!, [.. witnesses.OfType<FailureWitness>()], isUnanswered);
    }

    /// <summary>
    /// Members that have left the entry out report it as applied too. So a report counts only if this server would have that decision.
    /// </summary>
    private bool HasApplied(StateReport report)
    {
        var mayHaveLeftOut = report.FirstLeftOut != LogIndex.Zero && report.FirstLeftOut <= FailedAt;
        return report.LastApplied >= FailedAt && !mayHaveLeftOut && report.CommitIndex <= state.Commits.CommitIndex;
    }

    private bool MustHalt(FailureVerdict verdict, List<StateReport> reports, bool haveAllFailed)
    {
        if (Witness is null)
        {
            // The wait only serves to say how many members have failed.
            return haveAllFailed || state.Now - Since >= StateReports.Interval;
        }

        // An old report of a halt says nothing about this entry: the member may have recovered, and gone down later.
        var isBlocked = verdict == FailureVerdict.MayHaveSucceeded
            || reports.Exists(HasApplied)
            || (verdict == FailureVerdict.NoMajority && state.Reports.Recent.Any(report => report.HasHalted));
        _blockedSince = isBlocked ? _blockedSince ?? state.Now : null;

        // The verdict can still change, with a former leader's report or a retry of the command's client.
        return state.Now - _blockedSince >= state.Options.MaxApplyDelay;
    }

    private void Announce(StateMachineHalted halt)
    {
        var isKnown = Halt is { } known && known.Servers.Count == halt.Servers.Count && known.Members == halt.Members
            && known.MayHaveSucceeded == halt.MayHaveSucceeded;
        if (!isKnown)
        {
            Halt = halt;
            state.Emit(halt);
        }
    }
}
