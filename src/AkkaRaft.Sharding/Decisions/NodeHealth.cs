using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Says whether this node and each of its replicas can do their work. Its heartbeats carry that to the planner.</summary>
/// <remarks>
/// Each node judges its own replicas. A sleeping leader hears nothing from its followers, and the planner's timers would start again with
/// each new leader of the placement group.
/// </remarks>
internal sealed class NodeHealth(NodeContext node, ReplicaTable replicas, PlacementStore maps)
{
    /// <summary>
    /// How many stuck replicas a heartbeat names. A heartbeat must stay small, so the others follow when these have been replaced.
    /// </summary>
    private const int MaxStuck = 64;

    /// <summary>For how many <see cref="RaftRegionOptions.MoveTimeout"/>s a node is avoided after a replica was given up here.</summary>
    private const int AvoidedTimeouts = 5;

    private GroupSet _behind = GroupSet.Of([]);
    private GroupSet _unhealthy = GroupSet.Of([]);
    private List<Stuck> _stuck = [];
    private PlacementMap? _described;
    private bool _isCurrent;
    private TimeSpan? _avoidedUntil;
    private TimeSpan _journalWait;

    /// <summary>When a new replica last made progress here.</summary>
    private TimeSpan? _receivedAt;

    public DiskSpace Disk { get; set; }

    public bool JournalFails { get; private set; }

    public bool HasJournalStalled => _journalWait >= node.Protocol.MaxWriteStall;

    /// <summary>Whether the node's replicas can store new entries. They learn of a full disk a moment later than the node.</summary>
    public bool TakesEntries => Disk != DiskSpace.Full && !JournalFails;

    public NodeTrouble Trouble => this switch
    {
        { Disk: DiskSpace.Full } => NodeTrouble.DiskFull,
        { JournalFails: true } => NodeTrouble.JournalFails,
        _ when maps.CannotSave => NodeTrouble.PlacementNotSaved,
        { Disk: DiskSpace.Low } => NodeTrouble.LittleSpace,
        _ => node.Now < _avoidedUntil ? NodeTrouble.HadStuckReplica : NodeTrouble.None,
    };

    /// <summary>Notes how long the journal's current write has taken. Call this once per heartbeat interval.</summary>
    public void OnJournalChecked(TimeSpan waited, bool hasFailed)
    {
        // If the wait has grown by much more than one interval, this process was paused. That is not the disk's fault.
        var longest = _journalWait + (2 * node.Protocol.HeartbeatInterval);
        _journalWait = waited < longest ? waited : longest;
        JournalFails = HasJournalStalled || hasFailed;
    }

    public void OnReplicaChanged(LocalReplica replica)
    {
        _isCurrent = false;
        if (replica.Placement.IsArriving(replica.Id) && replica.ReceivedAt > (_receivedAt ?? TimeSpan.MinValue))
        {
            _receivedAt = replica.ReceivedAt;
        }

        var isGivenUp = replicas.Of(replica.Group) != replica || !replica.Placement.Replicas.Contains(replica.Id);
        if (isGivenUp && _stuck.Exists(stuck => stuck.Group == replica.Group && stuck.Replica == replica.Id.Number))
        {
            _avoidedUntil = node.Now + (AvoidedTimeouts * node.Options.MoveTimeout);
        }
    }

    /// <summary>Marks the description as outdated if any replica is behind or unhealthy.</summary>
    /// <remarks>A replica that does not work gets stuck by time alone. While all work, a tick costs nothing.</remarks>
    public void OnTick() => _isCurrent &= _behind.Bits!.IsEmpty && _unhealthy.Bits!.IsEmpty;

    public void AddTo(Heartbeat heartbeat)
    {
        if (maps.Latest is { } map && !(_isCurrent && ReferenceEquals(map, _described)))
        {
            Describe(map);
        }

        heartbeat.Trouble = Trouble;
        heartbeat.Behind = _behind.Bits;
        heartbeat.Unhealthy = _unhealthy.Bits;
        heartbeat.Stuck.AddRange(_stuck);
    }

    /// <summary>Works out which replicas are behind, unhealthy or stuck.</summary>
    /// <remarks>The latest placement may have replicas that the node has not created yet. They are behind too.</remarks>
    private void Describe(PlacementMap map)
    {
        var behind = map.Numbers.Where(group => map[group].On(node.Self) is { } id && !IsCaughtUp(replicas.Of(group), id));
        var unhealthy = replicas.All.Where(replica => replica.IsUnhealthy || replica.State is { HasApplied: false });

        // Those of groups without a leader come last, because the planner can do nothing about them.
        var stuck = replicas.All.Where(replica => replica.IsStuck(node.Now, node.Options) && !AwaitsItsTurn(replica))
            .OrderBy(replica => (replica.State is { Leader: null }, !replica.Placement.IsMoving));
        _behind = GroupSet.Of(behind);
        _unhealthy = GroupSet.Of(unhealthy.Select(replica => replica.Group));
        _stuck = [.. stuck.Take(MaxStuck).Select(StuckOf)];
        _described = map;
        _isCurrent = true;
    }

    /// <summary>Whether a replica may only be waiting for its snapshot.</summary>
    /// <remarks>A node sends only a few snapshots at once. After a restore, most replicas wait long for theirs.</remarks>
    private bool AwaitsItsTurn(LocalReplica replica) => replica is { State: not null, ReceivedAt: null, IsBroken: false }
        && replica.Placement.IsArriving(replica.Id) && node.Now - _receivedAt < node.Options.MoveTimeout;

    private static bool IsCaughtUp(LocalReplica? replica, ReplicaId wanted) => replica is { IsCaughtUpVoter: true } && replica.Id == wanted;

    private Stuck StuckOf(LocalReplica replica) =>
        new() { Group = replica.Group, Replica = replica.Id.Number, IsDamaged = replica.IsDamaged && node.Options.Repair };
}

/// <summary>How much room a node's disk has.</summary>
internal enum DiskSpace
{
    Enough,

    /// <summary>Further replicas would soon fill it.</summary>
    Low,

    /// <summary>The replicas refuse new entries.</summary>
    Full,
}
