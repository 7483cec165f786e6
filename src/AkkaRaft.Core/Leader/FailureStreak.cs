using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Leader;

/// <summary>
/// Notices that every command throws on this leader. No follower tries those commands, so only another leader can show whether the cause
/// is local.
/// </summary>
internal sealed class FailureStreak(ServerState state)
{
    /// <summary>Fewer failures in a row are more likely one bad command and its retries.</summary>
    private const int MinFailures = 10;

    private Streak? _streak;

    public bool IsLong => _streak is { Failures: >= MinFailures } streak && streak.Last - streak.First >= state.Options.MaxApplyDelay
        && streak.After == state.Machine.Summary.LastCommand;

    /// <summary>
    /// Whether the log ends with a streak, under any leader. A preferred member must not take over then. It may be the one that has
    /// handed over, and it looks healthy until a command has succeeded elsewhere.
    /// </summary>
    public bool IsInLog
    {
        get
        {
            var lastSuccess = state.Machine.Summary.LastCommand;
            return state.Skips.Between(lastSuccess, state.Log.LastIndex).Count(skip => skip.Skipped > lastSuccess) >= MinFailures;
        }
    }

    public void OnFailed()
    {
        // A streak that has begun under another leader is not counted, so the leadership moves only once.
        var summary = state.Machine.Summary;
        if (_streak?.After == summary.LastCommand)
        {
            _streak = _streak with { Failures = _streak.Failures + 1, Last = state.Now };
        }
        else if (summary.LastSkipped <= summary.LastCommand)
        {
            _streak = new Streak(After: summary.LastCommand, Failures: 1, First: state.Now, Last: state.Now);
        }
    }

    private sealed record Streak(LogIndex After, int Failures, TimeSpan First, TimeSpan Last);
}
