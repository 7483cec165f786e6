using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Monitoring;

/// <summary>
/// Handles an entry that the state machine failed to apply. If a majority has applied the entry, the fault is local and this server stops.
/// Otherwise the server keeps voting and replicating until fixed code is deployed or the entry is skipped.
/// </summary>
internal sealed class PoisonedEntry(ServerContext server, StateReports reports, StateMachineQueue queue)
{
    private LocalFailure? _failure;

    public void OnFailed(ApplyFailedException cause)
    {
        _failure = new LocalFailure(cause, server.Now, reports.Round + 1);
        reports.FailedAt = cause.Index;
        OnTick();
    }

    public void OnReplaced()
    {
        _failure = null;
        reports.FailedAt = LogIndex.Zero;
        reports.Failure = null;
    }

    public void OnTick()
    {
        if (_failure is not null)
        {
            reports.Exchange();
            Review();
        }
    }

    public void Review()
    {
        if (_failure is not var (cause, at, round))
        {
            return;
        }

        var members = server.Configuration.Members.Union([reports.Self]).Order().ToList();
        var voters = server.Configuration.Voters;

        // Members that skipped the entry also report it as applied. If this server is lagging, it may not have the SkipEntry yet.
        var applied = voters.Where(voter => reports.Of(voter, round)?.LastApplied >= cause.Index).ToList();
        var isLagging = applied.Exists(voter => reports.Of(voter)!.LastApplied > server.CommitIndex) && reports.Failure is not null;
        if (applied.Count > voters.Length / 2 && !isLagging && !queue.IsRestoring)
        {
            server.ReportFailure($"{cause.Message}; {string.Join(", ", applied)} applied it, so the fault is local to this server", cause);
            throw cause;
        }

        var failed = members.FindAll(member => reports.Of(member, round)?.FailedAt == cause.Index);
        var isKnown = failed.Count == members.Count || server.Now - at >= StateReports.Interval;
        var isReported = reports.Failure is { } reported && reported.Servers.Count == failed.Count && reported.Members == members.Count;
        if (isKnown && !isReported && !queue.IsRestoring)
        {
            reports.Failure = new StateMachineFailure(cause.Index, cause.Error, failed, members.Count);
            server.Logger.StateMachineFailed(server.CurrentTerm, reports.Failure, cause.InnerException!);
            queue.Tell(reports.Failure);
        }
    }

    /// <summary><c>Round</c> is the first round of reports that was asked for after the failure.</summary>
    private sealed record LocalFailure(ApplyFailedException Cause, TimeSpan At, long Round);
}
