using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Carries out the placement in the groups that this node leads: changes their members, and passes their leadership on. It looks only at
/// groups that differ from the placement, so idle ones cost nothing. It ignores the servers' answers, and asks again instead.
/// </summary>
internal sealed class PlacementReconciler(NodeContext node)
{
    // Each transfer is an election, so only a few begin at each tick. A node that is stopping has less time.
    private const int MaxTransfers = 16;
    private const int MaxTransfersWhenStopping = ElectionThrottle.MaxCampaigns;

    // A transfer that fails holds back the group's commands for an election timeout, so it is rarely repeated.
    private static readonly TimeSpan BalanceRetryInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<LocalReplica, Duty> _duties = [];

    /// <summary>When each unfinished transfer began. They count toward the limit, or a busy node would begin more than it ends.</summary>
    private readonly Dictionary<LocalReplica, TimeSpan> _transfers = [];
    private int _transfersLeft;
    private TimeSpan? _stoppingSince;

    public bool IsStopping => _stoppingSince is not null;

    /// <summary>The time after which a transfer has either ended or failed.</summary>
    private TimeSpan TransferTimeout => 2 * node.Protocol.ElectionTimeoutMax;

    public void BeginStop() => _stoppingSince = node.Now;

    /// <summary>Tells the planner which moves are complete, and which replicas of the others it may drop.</summary>
    public void AddTo(Heartbeat heartbeat)
    {
        foreach (var (replica, duty) in _duties.Where(pair => pair.Key.Placement.IsMoving))
        {
            var generation = replica.Placement.Generation;
            if (duty.IsPlaced)
            {
                heartbeat.Settled.Add(new Settled { Group = replica.Group, Newest = generation });
            }
            else if (!replica.Placement.Leaving.IsEmpty && replica.State is { IsSettled: true } state)
            {
                var dropped = MemberSteps.Dropped(replica.Placement, state.Configuration);
                heartbeat.Dropped.AddRange(
                    dropped.Select(id => new Dropped { Group = replica.Group, Generation = generation, Replica = id.Number }));
            }
        }
    }

    /// <summary>
    /// Whether a stopping node neither leads nor campaigns in any group that another node could lead. It waits for one interval, because a
    /// replica may not have reported yet that it has just taken over.
    /// </summary>
    public bool HasHandedOver(IEnumerable<LocalReplica> replicas) => node.Now - _stoppingSince >= node.Protocol.HeartbeatInterval
        && replicas.All(replica => replica.State is null or { Role: RaftRole.Follower } || SuccessorOf(replica) is null);

    /// <summary>
    /// Works out what this node must do as a group's leader, and begins it. Call this when a replica's state or placement has changed.
    /// </summary>
    public void Review(LocalReplica replica)
    {
        var placement = replica.Placement;
        if (replica.State is not { Role: RaftRole.Leader } state)
        {
            _duties.Remove(replica);
            if (replica.State is not { Leader: null })
            {
                _transfers.Remove(replica);
            }

            return;
        }

        var isPlaced = state.IsSettled && MemberSteps.IsComplete(placement, state.Configuration);
        if (isPlaced && !placement.IsMoving && placement.Replicas[0] == replica.Id && !IsStopping)
        {
            _duties.Remove(replica);
            return;
        }

        var duty = new Duty(isPlaced) { TransferredAt = _duties.GetValueOrDefault(replica)?.TransferredAt };
        _duties[replica] = duty;
        Perform(replica, duty);
    }

    public void OnTick()
    {
        foreach (var (replica, _) in _transfers.Where(pair => node.Now - pair.Value >= TransferTimeout))
        {
            _transfers.Remove(replica);
        }

        _transfersLeft = (IsStopping ? MaxTransfersWhenStopping : MaxTransfers) - _transfers.Count;
        foreach (var (replica, duty) in _duties)
        {
            Perform(replica, duty);
        }
    }

    private void Perform(LocalReplica replica, Duty duty)
    {
        if (IsStopping)
        {
            Transfer(replica, duty, SuccessorOf(replica), TransferTimeout);
        }
        else if (duty.IsPlaced)
        {
            var preferred = replica.Placement.Replicas[0];
            var isReady = !replica.Placement.IsMoving && IsReadyToLead(replica.Group, preferred);
            Transfer(replica, duty, isReady ? preferred : null, BalanceRetryInterval);
        }
        else if (NextChanges(replica) is [var first, ..] changes)
        {
            if (first is RemoveMember && first.Id == replica.Id.Name)
            {
                // The next leader removes this replica. That is quicker than an election after the removal.
                Transfer(replica, duty, SuccessorOf(replica), TransferTimeout);
            }
            else if (duty.ChangedAt is not { } last || node.Now - last >= node.Protocol.HeartbeatInterval)
            {
                duty.ChangedAt = node.Now;
                node.Emit(new ChangeGroup(replica, changes));
            }
        }
    }

    private void Transfer(LocalReplica replica, Duty duty, ReplicaId? target, TimeSpan retryInterval)
    {
        var isTooSoon = duty.TransferredAt is { } last && node.Now - last < retryInterval;
        if (target is { } successor && _transfersLeft > 0 && !isTooSoon)
        {
            _transfersLeft--;
            _transfers[replica] = node.Now;
            duty.TransferredAt = node.Now;

            // The protocol knows which follower responds, and its order spreads the groups. It does not know who else is stopping.
            var isAnyFine = IsStopping && replica.Placement.All.All(other => other == replica.Id || Staying(other) is not null);
            node.Emit(new TransferGroup(replica, isAnyFine ? null : successor.Name, IsOptional: duty.IsPlaced && !IsStopping));
        }
    }

    private IReadOnlyList<MemberChange> NextChanges(LocalReplica leader)
    {
        return leader.State is { IsSettled: true } state ? MemberSteps.Next(leader.Placement, state.Configuration, MemberWorks) : [];

        bool MemberWorks(ReplicaId member) => member == leader.Id ? leader.Works : Works(leader.Group, member);
    }

    private bool IsReadyToLead(int group, ReplicaId replica) => Staying(replica) is { Heartbeat.IsStarting: false } peer
        && node.Now - peer.Since >= node.Options.BalanceLeadersAfter && Works(group, replica);

    private bool Works(int group, ReplicaId replica) => node.Peers.Find(replica.Node) is { IsUp: true, Heartbeat: var heartbeat }
        && !new GroupSet(heartbeat.Behind).Contains(group) && !new GroupSet(heartbeat.Unhealthy).Contains(group);

    private KnownNode? Staying(ReplicaId replica) =>
        node.Peers.Find(replica.Node) is { IsUp: true, Heartbeat.IsStopping: false } peer ? peer : null;

    private ReplicaId? SuccessorOf(LocalReplica replica) => replica.Placement.Replicas
        .Where(other => Staying(other) is not null && replica.State!.Configuration.IsVoter(other.Name))
        .OrderByDescending(other => Works(replica.Group, other))
        .Cast<ReplicaId?>()
        .FirstOrDefault();

    /// <summary>The unfinished work of a leader in one group.</summary>
    /// <remarks><c>IsPlaced</c> says whether the group's committed members are those of the placement.</remarks>
    private sealed record Duty(bool IsPlaced)
    {
        public TimeSpan? ChangedAt { get; set; }

        public TimeSpan? TransferredAt { get; set; }
    }
}
