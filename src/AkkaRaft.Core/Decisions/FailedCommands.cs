using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// A leader's part in the agreement about a command that threw. It appends the decision once <see cref="FailedCommandRule"/> allows it,
/// and records it if a decision turns out to be wrong.
/// </summary>
internal sealed class FailedCommands(ServerState state, ProgressTracker followers, IOwnEntries log)
{
    /// <summary>How long the leader waits for a member that has the entry, but has neither applied it nor failed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    /// <summary>Members that have used up the patience once. The leader does not wait for them until they keep up again.</summary>
    private readonly HashSet<ServerId> _slow = [];

    private LogIndex _lastLossEntry;

    private IEnumerable<Progress> Responding =>
        followers.Peers.Where(peer => state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMin);

    /// <summary>
    /// Appends the decision about a failed command, and the record of a loss, if they are due. Call this after each input.
    /// </summary>
    public void AppendDue()
    {
        if (state.Failures is { MaySkip: true, Current: { } failure } && state.Skips.About(failure.Index) is null)
        {
            DecideIfAllowed(failure);
        }

        if (state.Machine.UpTo >= _lastLossEntry && state.Reports.TakeLoss() is { } loss && log.TryAppend(loss))
        {
            _lastLossEntry = state.Log.LastIndex;
        }
    }

    private void DecideIfAllowed(EntryFailure failure)
    {
        var rule = new FailedCommandRule(state, failure);
        var verdict = rule.Judge();
        var isPresumed = verdict == FailureVerdict.PresumedFailed && !FormerLeaderMayStillReport();
        if ((isPresumed || verdict == FailureVerdict.Failed) && !MustWaitForOthers(failure, rule))
        {
            log.TryAppend(new SkipEntry(failure.Index) { Error = failure.Error, IsPresumed = isPresumed });
        }
    }

    /// <summary>
    /// Whether a former leader may still send its report. It may be any member that answers heartbeats, or one that is still starting.
    /// </summary>
    private bool FormerLeaderMayStillReport() =>
        state.Failures.IsStarting || Responding.Any(peer => state.Reports.Of(peer.Id)?.Term != state.CurrentTerm);

    /// <summary>Whether the decision must wait for a member that has been sent the entry, and has not agreed yet.</summary>
    /// <remarks>A member that has not been sent the entry is harmless: it will get the decision before it may apply the entry.</remarks>
    private bool MustWaitForOthers(EntryFailure failure, FailedCommandRule rule)
    {
        _slow.RemoveWhere(member => Agrees(member) || followers.Of(member) is null);
        var undecided = Responding
            .Where(peer => peer.NextIndex > failure.Index)
            .Select(peer => peer.Id)
            .Where(member => !Agrees(member) && !_slow.Contains(member))
            .ToList();
        if (undecided.Count > 0 && !state.Alarm.IsDueElseSet(state.Failures.Since + Patience))
        {
            return true;
        }

        _slow.UnionWith(undecided);
        return false;

        bool Agrees(ServerId member) => state.Reports.Of(member) is { } report && rule.Agrees(report);
    }
}
