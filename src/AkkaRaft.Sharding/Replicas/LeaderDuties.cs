using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>
/// Carries out the placement in the groups that this node leads: changes their members, and passes their leadership on. It looks only at
/// groups that differ from the placement, so idle ones cost nothing. It ignores the servers' answers, and asks again instead.
/// </summary>
internal sealed class LeaderDuties(IActorRef self, NodeSetup setup, PeerNodes peers)
{
    /// <summary>Each transfer is an election, so only a few begin at each tick. A node that is stopping has less time.</summary>
    private const int MaxTransfers = 16;
    private const int MaxTransfersWhenStopping = ElectionTurns.MaxCampaigns;

    /// <summary>A transfer that fails holds back the group's commands for an election timeout, so it is rarely repeated.</summary>
    private static readonly TimeSpan BalanceRetryInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Replica, Duty> _duties = [];

    /// <summary>When each unfinished transfer began. They count toward the limit, or a busy node would begin more than it ends.</summary>
    private readonly Dictionary<Replica, TimeSpan> _transfers = [];
    private int _transfersLeft;
    private TimeSpan? _stoppingSince;

    public bool IsStopping => _stoppingSince is not null;

    /// <summary>The moves that are complete, but still in the placement.</summary>
    public IEnumerable<SettledMove> Settled =>
        from pair in _duties
        where pair.Value.IsPlaced && pair.Key.Placement.IsMoving
        select new SettledMove(pair.Key.Group, pair.Key.Placement.Newest.Number);

    /// <summary>After this time, a transfer has either ended or failed.</summary>
    private TimeSpan TransferPatience => 2 * setup.Settings.Protocol.ElectionTimeoutMax;

    public void BeginStop() => _stoppingSince = peers.Now;

    /// <summary>
    /// Whether a stopping node neither leads nor campaigns in any group that another node could lead. It waits for one interval, because a
    /// replica may not have reported yet that it has just taken over.
    /// </summary>
    public bool HasHandedOver(IEnumerable<Replica> replicas) => peers.Now - _stoppingSince >= setup.Settings.Protocol.HeartbeatInterval
        && replicas.All(replica => replica.State is null or { Role: RaftRole.Follower } || SuccessorOf(replica) is null);

    /// <summary>Call this when a replica's state or placement has changed.</summary>
    public void Review(Replica replica)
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
        foreach (var (replica, _) in _transfers.Where(pair => peers.Now - pair.Value >= TransferPatience))
        {
            _transfers.Remove(replica);
        }

        _transfersLeft = (IsStopping ? MaxTransfersWhenStopping : MaxTransfers) - _transfers.Count;
        foreach (var (replica, duty) in _duties)
        {
            Perform(replica, duty);
        }
    }

    private void Perform(Replica replica, Duty duty)
    {
        if (IsStopping)
        {
            Transfer(replica, duty, SuccessorOf(replica), TransferPatience);
        }
        else if (duty.IsPlaced)
        {
            var preferred = replica.Placement.Replicas[0];
            Transfer(replica, duty, IsReadyToLead(preferred) && !replica.Placement.IsMoving ? preferred : null, BalanceRetryInterval);
        }
        else if (replica.State is { IsSettled: true } state && MemberSteps.Next(replica.Placement, state.Configuration) is { } change)
        {
            if (change is RemoveMember && change.Id == replica.Id.Name)
            {
                // The next leader removes this replica. That is quicker than an election after the removal.
                Transfer(replica, duty, SuccessorOf(replica), TransferPatience);
            }
            else if (duty.ChangedAt is not { } last || peers.Now - last >= setup.Settings.Protocol.HeartbeatInterval)
            {
                duty.ChangedAt = peers.Now;
                Ask(replica, new ChangeMembersRequest([change]));
            }
        }
    }

    private void Transfer(Replica replica, Duty duty, ReplicaId? target, TimeSpan retryInterval)
    {
        var isTooSoon = duty.TransferredAt is { } last && peers.Now - last < retryInterval;
        if (target is { } successor && _transfersLeft > 0 && !isTooSoon)
        {
            _transfersLeft--;
            _transfers[replica] = peers.Now;
            duty.TransferredAt = peers.Now;

            // The protocol knows which follower responds, and its order spreads the groups. It does not know who else is stopping.
            var isAnyFine = IsStopping && replica.Placement.All.All(other => other == replica.Id || Staying(other) is not null);
            Ask(replica, new TransferRequest(isAnyFine ? null : successor.Name) { IsOptional = duty.IsPlaced && !IsStopping });
        }
    }

    private void Ask(Replica replica, ClientRequest request) => replica.Server?.Tell(new ClientMessage(request), self);

    private bool IsReadyToLead(ReplicaId replica) =>
        Staying(replica) is { Beat.IsStarting: false } peer && peers.Now - peer.Since >= setup.Options.BalanceLeadersAfter;

    private Peer? Staying(ReplicaId replica) => peers.Find(replica.Node) is { IsUp: true, Beat.IsStopping: false } peer ? peer : null;

    private ReplicaId? SuccessorOf(Replica replica) => replica.Placement.Replicas
        .Where(other => Staying(other) is not null && replica.State!.Configuration.IsVoter(other.Name))
        .Cast<ReplicaId?>()
        .FirstOrDefault();

    /// <summary><c>IsPlaced</c> says whether the group's committed members are those of the placement.</summary>
    private sealed record Duty(bool IsPlaced)
    {
        public TimeSpan? ChangedAt { get; set; }

        public TimeSpan? TransferredAt { get; set; }
    }
}
