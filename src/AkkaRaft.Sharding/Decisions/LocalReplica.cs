using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>What a node knows about its own member of a group.</summary>
internal sealed class LocalReplica(int group, ReplicaId id, GroupPlacement placement, long history, TimeSpan now)
{
    private volatile IReadOnlySet<ServerId> _linked = new HashSet<ServerId>();
    private (LogIndex Applied, long SnapshotBytes) _furthest;

    /// <summary>When the replica last worked or made progress; null while it works.</summary>
    private TimeSpan? _failingSince = now;

    public int Group => group;

    public ReplicaId Id => id;

    public GroupPlacement Placement { get; set; } = placement;

    public long History => history;

    /// <summary>The placement's format, which the group may use. Any thread may read this.</summary>
    public int MaxFormat { get; set; } = ClusterFormat.Base;

    /// <summary>The first configuration, if the replica is one of the group's founders.</summary>
    public ClusterConfiguration? Initial { get; init; }

    /// <summary>Whether the replica's journal must get the <see cref="SeedRecords"/> before the replica starts.</summary>
    public bool NeedsSeeding { get; set; } = placement.Seed == id;

    /// <summary>When the node started the replica's server, or null.</summary>
    public TimeSpan? StartedAt { get; set; }

    /// <summary>What the server last reported; null while its protocol is not running.</summary>
    public GroupReport? State { get; private set; }

    /// <summary>Whether the server has reported since the node started.</summary>
    public bool HasRun { get; private set; }

    /// <summary>Whether the replica has been a caught-up voter, and has applied its log, since the node started.</summary>
    public bool HasCaughtUp { get; private set; }

    /// <summary>When the replica last made progress before it first caught up; null if it has made none.</summary>
    public TimeSpan? ReceivedAt { get; private set; }

    /// <summary>The status of a server that stays down until it is replaced or an operator acts; otherwise null.</summary>
    public RaftStatus? Refusal { get; set; }

    /// <summary>Whether the replica is down because its data is damaged.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>Whether the replica led a group with fewer than three working voters a moment ago. This is for the metrics.</summary>
    public bool IsDegraded { get; set; }

    /// <summary>The other members whose nodes are reachable. Any thread may read this.</summary>
    public IReadOnlySet<ServerId> Linked => _linked;

    public bool Leads => State?.Role == RaftRole.Leader;

    /// <summary>Whether the replica runs in a group that does not have its three voters yet, after a restore or a recovery.</summary>
    public bool LacksVoters => Placement.Seed is not null && State?.Configuration.Voters.Length < Placement.Replicas.Length;

    public bool IsCaughtUpVoter => State is { IsCaughtUp: true } state && state.Configuration.IsVoter(id.Name);

    public bool IsUnhealthy => State?.Problems.Any(problem => problem.MakesUnhealthy) == true;

    /// <summary>Whether the replica is unhealthy for a reason that more time will not cure.</summary>
    public bool IsBroken => State?.Problems.Any(problem => problem is { MakesUnhealthy: true, Kind: not ProblemKind.ApplyLagging }) == true;

    public bool Works => IsCaughtUpVoter && State is { HasApplied: true } && !IsUnhealthy;

    public void OnReport(GroupReport? state, TimeSpan time)
    {
        State = state;
        HasRun |= state is not null;
        var hasAdvanced = state is not null && state.Progress.CompareTo(_furthest) > 0;
        if (hasAdvanced)
        {
            _furthest = state!.Progress;
            ReceivedAt = HasCaughtUp ? ReceivedAt : time;
        }

        var isUpToDate = IsCaughtUpVoter && state is { HasApplied: true };
        HasCaughtUp |= isUpToDate;

        // A state machine that is only slow keeps the log, and another node might be just as slow. But a new replica must do better.
        if (isUpToDate && !(Placement.IsArriving(id) ? IsUnhealthy : IsBroken))
        {
            _failingSince = null;
        }
        else if (_failingSince is null || (hasAdvanced && !IsBroken))
        {
            _failingSince = time;
        }
    }

    /// <summary>Whether the replica has neither worked nor made progress for so long that it should be replaced.</summary>
    public bool IsStuck(TimeSpan time, RaftRegionOptions options) =>
        time - _failingSince >= options.MoveTimeout && (Placement.IsArriving(id) || time - _failingSince >= options.ReplaceAfter);

    /// <summary>
    /// Updates the linked members, and returns whether they have changed. A member on a starting node counts only once it has sent
    /// something. Otherwise all sleeping leaders would wake at once, and their heartbeats would take the CPU time that the node needs to
    /// start its replicas.
    /// </summary>
    public bool UpdateLinks(Func<NodeId, bool> isUp, Func<NodeId, bool> isStarting, NodeId? heard = null)
    {
        var linked = Placement.All.Where(IsLinked).Select(other => other.Name).ToHashSet();
        var hasChanged = !linked.SetEquals(_linked);
        _linked = linked;
        return hasChanged;

        bool IsLinked(ReplicaId other) =>
            other != id && isUp(other.Node) && (!isStarting(other.Node) || other.Node == heard || _linked.Contains(other.Name));
    }
}
