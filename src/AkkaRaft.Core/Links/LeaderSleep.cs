using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Links;

/// <summary>
/// Stops the heartbeats of an idle leader in a region. CockroachDB calls this quiescence, and TiKV hibernation. Followers are not told:
/// they rely on the link to the leader's node in any case. So a lost message cannot leave one side asleep by mistake.
/// </summary>
internal sealed class LeaderSleep(
    ServerState state, ProgressTracker progress, Replicator replicator, LeadershipTransfers transfers, LeaderReads reads)
{
    /// <summary>The first heartbeat that said that the whole log is applied, or null.</summary>
    private LastHeartbeat? _last;

    public bool IsAsleep { get; private set; }

    /// <summary>
    /// Whether nothing is left to send to any linked follower. The others are absent, and must not keep the group awake. Their return
    /// changes the links, which checks this again.
    /// </summary>
    private bool IsSettled => state.Links.ReachQuorum && !state.IsChangingMembers && state.Health.IsHealthy
        && state.Commits.LastApplied == state.Log.LastIndex && state.Commits.Backlog.OverdueSince is null
        && LinkedPeers.All(peer => peer is { IsIdle: true, Resync: null } && peer.MatchIndex == state.Log.LastIndex && !IsPromotable(peer));

    /// <summary>Whether every linked follower knows that it may apply the whole log.</summary>
    private bool IsLastHeartbeatAnswered =>
        _last is { } last && last.Index == state.Log.LastIndex && LinkedPeers.All(peer => peer.Contact.AnsweredSequence >= last.Sequence);

    private IEnumerable<Progress> LinkedPeers => progress.Peers.Where(peer => state.Links.Linked.Contains(peer.Id));

    /// <summary>Call this before each input. It wakes a sleeping leader for everything that may need heartbeats or replies.</summary>
    public void WakeFor(RaftInput input)
    {
        if (!IsAsleep)
        {
            return;
        }

        RefreshContact();
        var needsFollowers = input is Propose or TransferLeadership or ChangeMembers or ApplyThrew or Stopping or RequestOverdue
            or ReportReceived { Report: { Divergence: not null } or { WantsDigest: true } } or FormatAllowed
            or Read { Consistency: not (ReadConsistency.Local or ReadConsistency.AtIndex) }
            or MessageReceived { Message: ReadIndexRequest or AppendEntriesReply { Success: false } };

        // All clocks may have been set since the followers last answered, and timers would wait for that.
        var doubtsClock = input is TimerElapsed { Timer: RaftTimer.Deadline } && state.Machine.DoubtsClock;
        if (needsFollowers || doubtsClock)
        {
            Wake();
        }
    }

    /// <summary>Falls asleep or wakes up as the input requires. Returns true if nothing is left for the leader to do.</summary>
    public bool TryHandle(RaftInput input)
    {
        switch (input)
        {
            case TimerElapsed { Timer: RaftTimer.Election or RaftTimer.Heartbeat } when IsAsleep:
                return true;
            case TimerElapsed { Timer: RaftTimer.Heartbeat } when state.Options.Sleeps:
                return TryFallAsleep();
            case LinksChanged when IsAsleep && !(IsSettled && IsLastHeartbeatAnswered):
            case LeaderMissed:
                Wake();
                replicator.SendHeartbeats();
                return true;
            case MessageReceived { Message: InstallSnapshotReply { Installed: true } reply } when progress.Of(reply.From) is not null:
                // Only a heartbeat after the snapshot tells the follower that it has caught up.
                Wake();
                return false;
            case DiskSpaceChanged:
                Wake();
                return false;
            default:
                return false;
        }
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

    private bool TryFallAsleep()
    {
        if (transfers.IsInProgress || reads.ArePending || !IsSettled)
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

    /// <summary>Counts the links as contact during the sleep. Otherwise every follower would look silent after it.</summary>
    private void RefreshContact()
    {
        foreach (var peer in LinkedPeers)
        {
            peer.Contact.Record(peer.Contact.AnsweredSequence, state.Now);
        }
    }

    private bool IsPromotable(Progress peer) => state.Configuration.Promotable.Contains(peer.Id);

    private readonly record struct LastHeartbeat(LogIndex Index, long Sequence);
}
