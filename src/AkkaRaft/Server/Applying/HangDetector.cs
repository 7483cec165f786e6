using AkkaRaft.Core;
using AkkaRaft.Server.Protocol;

namespace AkkaRaft.Server.Applying;

/// <summary>
/// Tells a state machine that hangs from one that is slow. A restart can help only if it has made no progress for a long time, and the
/// fault is local: another member has applied the entries that it is waiting at.
/// </summary>
internal sealed class HangDetector(RaftSettings settings, ServerContext server, ReportTransport reports, StateMachineQueue queue)
{
    private readonly TimeSpan _timeout = 10 * settings.Protocol.MaxApplyDelay;
    private TimeSpan _progressAt = server.Now;

    public bool Hangs =>
        HasStopped && reports.OtherMembers.Any(member => server.Protocol.ReportOf(member)?.LastApplied >= queue.LastSent);

    private bool HasStopped => server.Now - _progressAt >= _timeout;

    public void OnApplied() => _progressAt = server.Now;

    public void OnTick()
    {
        // A server that has failed or diverged is waiting for an operator or a download. A large snapshot may take any time to restore.
        var reasons = server.Protocol.UnhealthyReasons & (
            UnhealthyReasons.ApplyLagging | UnhealthyReasons.StateMachineHalted | UnhealthyReasons.Diverged);
        if (reasons != UnhealthyReasons.ApplyLagging || queue.IsRestoring || server.Protocol.AwaitsDecision)
        {
            _progressAt = server.Now;
        }
        else if (HasStopped)
        {
            reports.AskAll();
        }
    }
}
