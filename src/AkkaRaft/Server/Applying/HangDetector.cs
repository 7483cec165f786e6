using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>
/// Tells a state machine that hangs from one that is slow. A restart can help only if it has made no progress for a long time, and the
/// fault is local: another member has applied the entries that it is waiting at.
/// </summary>
internal sealed class HangDetector(RaftSettings settings, ServerContext server, ReportTransport reports)
{
    private TimeSpan _progressAt = server.Now;

    /// <summary>
    /// The last entry in the mailbox when the timeout elapsed, or null before that. Reports would always lag behind the entries that are
    /// sent later.
    /// </summary>
    private LogIndex? _stoppedAt;

    /// <summary>The last entry that the state machine has been given.</summary>
    public LogIndex LastSent { get; set; }

    public bool IsRestoring { get; set; }

    public bool Hangs =>
        _stoppedAt is { } index && reports.OtherMembers.Any(member => server.Protocol.ReportOf(member)?.LastApplied >= index);

    public void OnApplied() => Restart();

    public void OnTick()
    {
        // A server that has failed or diverged is waiting for an operator or a download. A large snapshot may take any time to restore.
        var reasons = server.Protocol.UnhealthyReasons & (
            UnhealthyReasons.ApplyLagging | UnhealthyReasons.StateMachineHalted | UnhealthyReasons.Diverged);
        if (reasons != UnhealthyReasons.ApplyLagging || IsRestoring || server.Protocol.AwaitsDecision)
        {
            Restart();
        }
        else if (server.Now - _progressAt >= settings.Protocol.HangTimeout)
        {
            _stoppedAt ??= LastSent;
            reports.AskAll();
        }
    }

    private void Restart()
    {
        _progressAt = server.Now;
        _stoppedAt = null;
    }
}
