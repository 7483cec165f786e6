using AkkaRaft.Core;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Lets a limited number of a node's replicas campaign at once. Those with requests go first. A replica that could not reach a majority
/// waits for a change of the links, and takes no turn from the others.
/// </summary>
/// <param name="isUp">Whether a node is reachable.</param>
/// <param name="timeout">How long a campaign keeps its turn if no leader comes of it.</param>
/// <param name="emit">Receives the effects.</param>
internal sealed class ElectionThrottle(Func<NodeId, bool> isUp, TimeSpan timeout, Action<NodeEffect> emit)
{
    /// <summary>How many replicas may campaign at once.</summary>
    /// <remarks>
    /// That is enough to fill the journal's batches, and few enough that their votes are answered within a heartbeat interval.
    /// </remarks>
    public const int MaxCampaigns = 64;

    private readonly HashSet<LocalReplica> _waiting = [];
    private readonly Dictionary<LocalReplica, TimeSpan> _campaigning = [];

    /// <summary>The order of the turns. An item counts only while its replica is in <see cref="_waiting"/>.</summary>
    private readonly LinkedList<LocalReplica> _order = [];
    private readonly HashSet<LocalReplica> _hurried = [];

    /// <summary>Whether to hold back all campaigns, because the node is stopping.</summary>
    public bool IsClosed { get; set; }

    public void OnWanted(LocalReplica replica, TimeSpan now)
    {
        _campaigning.Remove(replica);
        _waiting.Add(replica);
        _order.AddLast(replica);
        OnChanged(replica, now);
    }

    /// <summary>Moves a replica to the front, because a client is waiting for its group.</summary>
    public void Hurry(LocalReplica replica)
    {
        if (_waiting.Contains(replica) && _hurried.Add(replica))
        {
            _order.AddFirst(replica);
        }
    }

    /// <summary>Ends the turn or the wait of a replica that has found a leader, or has stopped.</summary>
    public void OnChanged(LocalReplica replica, TimeSpan now)
    {
        if (replica.State is not { Leader: null })
        {
            _campaigning.Remove(replica);
            Release(replica);
        }

        Grant(now);
    }

    public void OnLinksChanged(TimeSpan now)
    {
        foreach (var replica in _waiting.Except(_order).ToList())
        {
            _order.AddLast(replica);
        }

        Grant(now);
    }

    public void OnTick(TimeSpan now)
    {
        foreach (var (replica, _) in _campaigning.Where(pair => now - pair.Value >= timeout))
        {
            _campaigning.Remove(replica);
        }

        Grant(now);
    }

    private void Grant(TimeSpan now)
    {
        while (!IsClosed && _campaigning.Count < MaxCampaigns && _order.First?.Value is { } replica)
        {
            _order.RemoveFirst();
            if (_waiting.Contains(replica) && CouldWin(replica))
            {
                _campaigning[replica] = now;
                Release(replica);
            }
        }
    }

    /// <summary>Ends a replica's wait for its turn.</summary>
    /// <remarks>The server must get its timeout back in any case, because it sets no other while that one is pending.</remarks>
    private void Release(LocalReplica replica)
    {
        _hurried.Remove(replica);
        if (_waiting.Remove(replica) && replica.State is not null)
        {
            emit(new ReturnTimeout(replica));
        }
    }

    private bool CouldWin(LocalReplica replica) => replica.State?.Configuration is { } configuration
        && ReachesMajority(configuration.Voters) && (!configuration.IsJoint || ReachesMajority(configuration.OutgoingVoters));

    private bool ReachesMajority(IReadOnlyList<ServerId> voters) => voters.Count(voter => isUp(NodeId.In(voter.Value))) > voters.Count / 2;
}
