using AkkaRaft.Core.Roles;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// Lets a stopping follower ask its leader for a digest, and wait for it. The follower may run other code than the leader. Its last
/// snapshot would then keep another past, and the leader may have no majority left to log a digest when it stops itself.
/// </summary>
internal sealed class LastCheck(ServerState state)
{
    /// <summary>The end of the log when the wait began; null before.</summary>
    private LogIndex? _after;
    private TimeSpan _since;
    private TimeSpan _nextRequest;

    /// <summary>Returns whether the digest may still come. Call this after each input.</summary>
    public bool Await(RoleState role)
    {
        if (_after is not { } after)
        {
            after = state.Log.LastIndex;
            _after = after;
            _since = state.Now;
        }

        if (!state.Checks.CanCompare || !role.HasLiveLeader || state.Term.Leader is not { } leader || IsChecked(after))
        {
            return false;
        }

        // The leader may be stopping too, or its state may be too large for a digest now.
        var hasBegun = state.Digests.LastComparison > after;
        var timeout = hasBegun || state.Checks.IsComparing ? state.Options.MaxWriteStall : state.Options.ElectionTimeoutMin;
        if (state.DeadlineTimer.IsDueElseSet(_since + timeout))
        {
            return false;
        }

        if (!hasBegun && state.DeadlineTimer.IsDueElseSet(_nextRequest))
        {
            state.Emit(new SendReport(state.Reports.To(leader, wantsReply: false) with { WantsDigest = true }));
            _nextRequest = state.Now + state.Options.HeartbeatInterval;
            state.DeadlineTimer.FireIn(state.Options.HeartbeatInterval);
        }

        return true;
    }

    private bool IsChecked(LogIndex upTo) =>
        state.Machine.Summary.LastRecorded > upTo || (state.Machine.UpTo >= upTo && !state.Machine.HasUncheckedChanges);
}
