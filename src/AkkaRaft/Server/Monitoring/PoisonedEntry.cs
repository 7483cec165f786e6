using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Requests;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Monitoring;

/// <summary>
/// Handles an entry that the state machine failed to apply. If a majority has applied the entry, the fault is local and this server stops.
/// Otherwise, unless <see cref="FailedCommands"/> gets past it, the state machine halts: the server keeps voting and replicating until
/// fixed code is deployed or the entry is skipped.
/// </summary>
internal sealed class PoisonedEntry(
    RaftSettings settings, ServerContext server, StateReports reports, StateMachineQueue queue, FailedCommands failedCommands)
{
    private const string NotLeftOut = ". It is not left out automatically, because a client may have seen it succeed";

    /// <summary>How long a decision waits for members that have yet to reach the entry, such as one that replays its log.</summary>
    private static readonly TimeSpan CatchUpPatience = TimeSpan.FromMinutes(1);

    private LocalFailure? _failure;

    /// <summary>When the members last lacked the reports that a decision needs.</summary>
    private TimeSpan _decidableSince;

    /// <summary>Whether the servers may still agree to leave the entry out. Until then, the failure is not a problem.</summary>
    public bool IsUndecided => _failure is { Cause.CanContinue: true } && reports.Failure is null;

    public void OnFailed(ApplyFailedException cause)
    {
        _failure = new LocalFailure(cause, server.Now, reports.Round + 1);
        _decidableSince = server.Now;
        reports.FailedAt = cause.Index;
        if (!cause.CanContinue)
        {
            OnTick();
        }
    }

    public void Reset()
    {
        _failure = null;
        reports.FailedAt = LogIndex.Zero;
        reports.Failure = null;
    }

    public void OnTick()
    {
        if (_failure is not null)
        {
            // Review first: by now, this server has the entries that the last reports refer to.
            Review();
            reports.Exchange();
            Review();
        }
    }

    public void Review()
    {
        if (_failure is not var (cause, at, round) || (cause.CanContinue && server.Protocol.HasDecisionOn(cause.Index)))
        {
            return;
        }

        var members = server.Configuration.Members.Union([reports.Self]).Order().ToList();
        var voters = server.Configuration.Voters;

        // Members that skipped the entry also report it as applied. If this server is lagging, it may not have the SkipEntry yet.
        var applied = voters.Where(voter => reports.Of(voter, round)?.LastApplied >= cause.Index).ToList();
        var isLagging = applied.Exists(voter => reports.Of(voter)!.CommitIndex > server.CommitIndex);
        if (applied.Count > voters.Length / 2 && !isLagging && !queue.IsRestoring && !server.Protocol.HasDecisionOn(cause.Index))
        {
            server.ReportFailure($"{cause.Message}; {string.Join(", ", applied)} applied it, so the fault is local to this server", cause);
            throw cause;
        }

        var failed = members.FindAll(member => reports.Of(member, round)?.FailedAt == cause.Index);

        // A slow member is no reason to halt: its report may be the one that lets the leader fail the command.
        var isReportMissing = voters.Count(failed.Contains) <= voters.Length / 2
            || voters.Any(voter => reports.Of(voter, round)?.FailedAt < cause.Index);
        if (isReportMissing && applied.Count == 0 && reports.Failure is null && server.Now - at < CatchUpPatience)
        {
            _decidableSince = server.Now;
        }

        // A decision may take an election, and a retry of the command's client.
        var isKnown = cause.CanContinue
            ? server.Now - _decidableSince >= settings.Protocol.MaxApplyDelay
            : failed.Count == members.Count || server.Now - at >= StateReports.Interval;
        var isReported = reports.Failure is { } reported && reported.Servers.Count == failed.Count && reported.Members == members.Count;
        if (isKnown && !isReported && !queue.IsRestoring)
        {
            var error = failedCommands.MayHaveSucceeded ? cause.Error + NotLeftOut : cause.Error;
            reports.Failure = new StateMachineFailure(cause.Index, error, failed, members.Count);
            server.Logger.StateMachineFailed(server.CurrentTerm, reports.Failure, cause.InnerException!);
            queue.Tell(reports.Failure);
        }
    }

    /// <summary><c>Round</c> is the first round of reports that was asked for after the failure.</summary>
    private sealed record LocalFailure(ApplyFailedException Cause, TimeSpan At, long Round);
}
