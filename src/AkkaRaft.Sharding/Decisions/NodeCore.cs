using AkkaRaft.Core;
using AkkaRaft.Core.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// The decisions of a region's node: which replicas it runs, how their groups follow the placement, and how the placement changes. Its
/// methods are inputs, and what they lead to is in <see cref="Effects"/>. The node's actor and the simulator run this same code.
/// </summary>
internal sealed class NodeCore
{
    private readonly NodeContext _node;
    private readonly ElectionThrottle _turns;
    private readonly PlacementReconciler _duties;
    private readonly PlacementLeader _planning;
    private TimeSpan? _askingSince;

    /// <param name="node">The settings, and the other nodes.</param>
    /// <param name="map">The placement on this node's disk, or null.</param>
    /// <param name="stored">The replicas that have data on that disk.</param>
    public NodeCore(NodeContext node, PlacementMap? map, IReadOnlyList<(int Group, int Number)> stored)
    {
        _node = node;
        Maps = new PlacementStore(node, map);
        Replicas = new ReplicaTable(node, stored);
        Health = new NodeHealth(node, Replicas, Maps);
        _turns = new ElectionThrottle(node.Peers.IsUp, node.Protocol.ElectionTimeoutMin, node.Emit);
        _duties = new PlacementReconciler(node);
        _planning = new PlacementLeader(node, OwnHeartbeat);
    }

    public PlacementStore Maps { get; }

    public ReplicaTable Replicas { get; }

    public NodeHealth Health { get; }

    /// <summary>The effects that have not been carried out yet. Carry them out after each input.</summary>
    public Queue<NodeEffect> Effects => _node.Effects;

    public bool IsStopping => _duties.IsStopping;

    /// <inheritdoc cref="PlacementReconciler.HasHandedOver" />
    public bool HasHandedOver => _duties.HasHandedOver(Replicas.All);

    /// <summary>Whether the node's region has stopped permanently, because it has met an older one.</summary>
    public bool IsAbandoned { get; private set; }

    /// <summary>Whether each replica has all that it may have acknowledged in a write which the node's journal has cut off.</summary>
    public bool HasMadeUpForCut => !IsStopping && !IsAbandoned
        && (Maps.Latest is null || (Replicas.IsOpen && Replicas.All.All(replica => replica.State is { HasCutWrite: false })));

    /// <inheritdoc cref="RegionFacts" />
    public RegionFacts Facts() => _planning.Facts();

    /// <summary>Why replicas that should move do not move. Empty unless this node leads the placement group.</summary>
    public IReadOnlyList<string> BlockedMoves() =>
        Replicas.Of(RegionGroup.Placement) is { Leads: true } ? _planning.WaitsOf(Maps.Latest!) : [];

    public void AddNodeState(Heartbeat heartbeat)
    {
        heartbeat.MapVersion = Maps.Latest?.Version ?? 0;
        heartbeat.Groups = _node.Options.Groups!.Value;
        heartbeat.StateMachineVersion = _node.StateMachineVersion;
        heartbeat.IsStarting = Replicas.IsStarting;
        heartbeat.IsStopping = IsStopping;
        Health.AddTo(heartbeat);
        _duties.AddTo(heartbeat);
    }

    public void Start()
    {
        if (Maps.Current is { } map)
        {
            Adopt(map);
        }
    }

    /// <summary>Does the node's periodic work. Call this once per heartbeat interval, after the links have had their tick.</summary>
    public void OnTick()
    {
        Health.OnTick();
        if (Maps.Latest is { } map && !IsStopping)
        {
            _planning.OnTick(map, Replicas.Of(RegionGroup.Placement));
        }

        OpenIfAllowed();
        if (!IsAbandoned)
        {
            // An empty node must get the placement of the older region.
            Maps.OnTick();
        }

        _turns.OnTick(_node.Now);
        _duties.OnTick();
    }

    // The links.

    /// <param name="inputs">What the links have concluded from the heartbeat.</param>
    /// <param name="hasStarted">Whether its sender has just started the last of its replicas.</param>
    public void OnHeartbeat(IReadOnlyList<GroupInput> inputs, bool hasStarted)
    {
        OpenIfAllowed();
        if (hasStarted)
        {
            UpdateLinks();
        }

        foreach (var (group, input) in inputs)
        {
            if (Replicas.Of(group) is { } replica)
            {
                _node.Emit(new WakeReplica(replica, input));
            }
        }
    }

    public void OnLinksChanged()
    {
        UpdateLinks();
        _turns.OnLinksChanged(_node.Now);
    }

    /// <summary>
    /// Notes that a replica has got a message from another member. If that member's node is starting, the member now counts as linked.
    /// </summary>
    public void OnHeard(LocalReplica replica, NodeId from)
    {
        if (_node.Peers.IsStarting(from))
        {
            Replicas.UpdateLinks(replica, heard: from);
        }
    }

    // The replicas.

    /// <param name="replica">A replica that the node has started. It may have dropped it since.</param>
    /// <param name="state">Its server's report, or null if that has stopped.</param>
    public void OnReport(LocalReplica replica, GroupReport? state)
    {
        if (Replicas.Of(replica.Group) == replica)
        {
            replica.OnReport(state, _node.Now);
            Review(replica);
        }
    }

    public void OnTimeoutHeldBack(LocalReplica replica) => _turns.OnWanted(replica, _node.Now);

    public void OnRequest(LocalReplica replica) => _turns.Hurry(replica);

    /// <inheritdoc cref="ReplicaTable.OnReleased" />
    public void OnReleased(LocalReplica replica) => Replicas.OnReleased(replica);

    /// <inheritdoc cref="ReplicaTable.StartSome" />
    public void StartSome() => Replicas.StartSome();

    public void OnDiskMeasured(DiskSpace space)
    {
        var hasChanged = (space == DiskSpace.Full) != (Health.Disk == DiskSpace.Full);
        Health.Disk = space;
        foreach (var replica in hasChanged ? Replicas.All : [])
        {
            _node.Emit(new NotifyReplica(replica));
        }
    }

    // The placement.

    /// <inheritdoc cref="PlacementStore.Offer" />
    public void Offer(PlacementMap map, bool mustAnnounce)
    {
        if (Maps.IsNewer(map))
        {
            Maps.Offer(map, mustAnnounce);
            Review(Replicas.Follow(map));
        }
    }

    public void OnMapSaved(PlacementMap map)
    {
        Maps.OnSaved(map);
        Adopt(map);
    }

    public void OnMapNotSaved() => Maps.OnNotSaved();

    /// <summary>Notes that a <see cref="ReadMap"/> or a <see cref="ChangeMap"/> has ended. Offer its result separately.</summary>
    public void OnPlanEnded(string? failure) => _planning.OnEnded(failure);

    // The end.

    /// <summary>Passes on all leaderships. Send each node a heartbeat before the effects, or they would send them back.</summary>
    public void BeginStop()
    {
        _turns.IsClosed = true;
        _duties.BeginStop();
        foreach (var replica in Replicas.All)
        {
            _duties.Review(replica);
        }
    }

    /// <summary>Permanently stops all replicas at once, and keeps their data.</summary>
    public void Abandon()
    {
        IsAbandoned = true;
        Replicas.Close();
        Review(Replicas.DropAll());
    }

    private void Adopt(PlacementMap map)
    {
        Review(Replicas.Adopt(map));
        Review(Replicas.Follow(Maps.Latest!));
        OpenIfAllowed();
    }

    /// <summary>Lets the replicas start, once the other nodes have had a chance to object.</summary>
    /// <remarks>
    /// Any other node may know that this directory is outdated, or that a recovery has given it up. A link comes up only after that check.
    /// Like a single server, the node waits one election timeout for those that are silent.
    /// </remarks>
    private void OpenIfAllowed()
    {
        // The latest placement counts even if it is not on disk, because a node with a full disk must still start.
        if (Replicas.IsOpen || Maps is not { Current: not null, Latest: { } map })
        {
            return;
        }

        _askingSince ??= _node.Now;
        var haveAllAnswered = map.Nodes.All(node => node.State != RegionNodeState.Active || _node.Peers.IsUp(node.Id));
        var hasWaited = _node.Now - _askingSince >= _node.Protocol.ElectionTimeoutMin;
        if ((haveAllAnswered || hasWaited) && !_node.Peers.All.Any(peer => peer.IsUp && peer.Heartbeat.MapVersion > map.Version))
        {
            Replicas.Open();
        }
    }

    private void UpdateLinks()
    {
        foreach (var replica in Replicas.All)
        {
            Replicas.UpdateLinks(replica);
        }
    }

    private void Review(IEnumerable<LocalReplica> replicas)
    {
        foreach (var replica in replicas)
        {
            Review(replica);
        }
    }

    private void Review(LocalReplica replica)
    {
        _node.Peers.Links.Report(replica.Group, StandingOf(replica));
        _turns.OnChanged(replica, _node.Now);
        _duties.Review(replica);
        Health.OnReplicaChanged(replica);
    }

    private Heartbeat OwnHeartbeat()
    {
        var heartbeat = new Heartbeat();
        AddNodeState(heartbeat);
        return heartbeat;
    }

    private static Standing? StandingOf(LocalReplica replica) => replica.State switch
    {
        null => null,
        { Role: RaftRole.Leader } state => new Standing(
            state.Term, Follows: null, [.. state.Configuration.Members.Where(member => member != replica.Id.Name).Select(NodeOf)]),
        var state => new Standing(state.Term, state.Leader is { } leader ? NodeOf(leader) : null, Leads: []),
    };

    private static ServerId NodeOf(ServerId replica) => NodeId.In(replica.Value).Name;
}
