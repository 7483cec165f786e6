using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Leader;

/// <summary>
/// Stops the heartbeats of an idle leader, as TiKV's hibernation does. Followers are not told: they rely on the link to the leader's node
/// in any case. So a lost message cannot leave one side asleep by mistake.
/// </summary>
internal sealed class LeaderSleep(ServerState state, ProgressTracker progress)
{
    /// <summary>The first heartbeat that said that the whole log is applied, or null.</summary>
    private LastHeartbeat? _last;

    public bool IsAsleep { get; private set; }

    /// <summary>
    /// Whether nothing is left to send to any linked follower. The others are absent, and must not keep the group awake. Their return
    /// changes the links, which checks this again.
    /// </summary>
    public bool IsSettled => state.Links.ReachQuorum && !state.IsChangingMembers && state.Health.IsHealthy
        && state.Commits.LastApplied == state.Log.LastIndex
        && LinkedPeers.All(peer => peer.IsIdle && peer.MatchIndex == state.Log.LastIndex && !IsPromotable(peer));

    /// <summary>Whether every linked follower knows that it may apply the whole log.</summary>
    public bool IsLastHeartbeatAnswered =>
        _last is { } last && last.Index == state.Log.LastIndex && LinkedPeers.All(peer => peer.Contact.AnsweredSequence >= last.Sequence);

    private IEnumerable<Progress> LinkedPeers => progress.Peers.Where(peer => state.Links.Linked.Contains(peer.Id));

    /// <summary>Call this when a heartbeat is due. Returns true if the leader has fallen asleep instead.</summary>
    public bool TryFallAsleep(bool hasRequests)
    {
        if (hasRequests || !IsSettled)
        {
            _last = null;
            return false;
        }

        IsAsleep = IsLastHeartbeatAnswered;
        if (_last?.Index != state.Log.LastIndex)
        {
            _last = new LastHeartbeat(state.Log.LastIndex, progress.NextSequence());
        }

        return IsAsleep;
    }

    /// <summary>Makes the leader send at least one more heartbeat, and wait for its replies.</summary>
    public void Wake()
    {
        _last = null;
        if (!IsAsleep)
        {
            return;
        }

        IsAsleep = false;
        state.Emit(new SetTimer(RaftTimer.Heartbeat, state.Options.HeartbeatInterval));
        state.Timer.SetDeadline(state.Now + state.Options.ElectionTimeoutMax);
    }

    /// <summary>Counts the links as contact during the sleep. Otherwise every follower would look silent after it.</summary>
    public void RefreshContact()
    {
        foreach (var peer in LinkedPeers)
        {
            peer.Contact.Record(peer.Contact.AnsweredSequence, state.Now);
        }
    }

    private bool IsPromotable(Progress peer) => state.Configuration.Promotable.Contains(peer.Id);

    private readonly record struct LastHeartbeat(LogIndex Index, long Sequence);
}
