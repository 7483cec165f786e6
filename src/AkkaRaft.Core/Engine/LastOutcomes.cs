using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Roles;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// Lets a stopping server apply the rest of its log before its last snapshot. A leader may have answered those entries, and the next start
/// may have other code. The leader's next message usually tells their outcomes. But if all servers stop at once, there may be no leader
/// any longer, so the server also asks the members how far they have applied.
/// </summary>
internal sealed class LastOutcomes(ServerState state)
{
    private long? _firstRound;
    private TimeSpan _nextRound;
    private TimeSpan _answersDue;

    private bool IsOpen => state.Commits.LastIssued < state.Log.LastIndex || state.Checks.IsComparing;

    /// <summary>Applies what the members have applied, and returns whether more may follow. Call this after each input.</summary>
    public bool Await(RoleState role)
    {
        if (!IsOpen)
        {
            return false;
        }

        if (_firstRound is null)
        {
            _firstRound = state.Reports.Round + 1;
            _answersDue = state.Now + state.Options.ElectionTimeoutMin;
        }

        foreach (var report in state.OtherMembers.Select(member => state.Reports.Of(member)).OfType<StateReport>())
        {
            Follow(report);
        }

        if (!IsOpen || (!role.HasLiveLeader && (state.Now >= _answersDue || state.OtherMembers.All(HasAnswered))))
        {
            return false;
        }

        if (state.DeadlineTimer.IsDueElseSet(_nextRound))
        {
            state.Reports.Exchange();
            _nextRound = state.Now + state.Options.HeartbeatInterval;
            state.DeadlineTimer.FireIn(state.Options.HeartbeatInterval);
        }

        return true;
    }

    private void Follow(StateReport report)
    {
        // If the member is beyond the end of this log, a majority has a longer one, and this server cannot win the next election.
        var upTo = report.LastApplied;
        var isSameLog = upTo > state.Commits.LastIssued && state.Log.Holds(upTo, report.LastAppliedTerm);

        // This log may lack the decision about an entry that the member has skipped.
        if (isSameLog && report.LastSkipped <= state.Commits.LastIssued)
        {
            state.Commits.CommitTo(upTo);
            state.Commits.LearnOutcomes(upTo);
            state.Commits.Issue();
        }
    }

    /// <summary>Whether a member has stopped, or has said since this stop began that its state machine has nothing left to do.</summary>
    private bool HasAnswered(ServerId member) => state.Reports.Of(member) is { LastIssued.Value: 0 }
        || (state.Reports.Of(member, _firstRound!.Value) is { } report && report.LastIssued <= report.LastApplied);
}
