using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Starts the replicas that the placement puts on this node, and deletes those that it has dropped. Nothing else ever creates or deletes
/// one. The placement is on disk first, so a crash at any point cannot bring a deleted replica back.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="stored">The replicas that had data here when the node started.</param>
internal sealed class ReplicaTable(NodeContext node, IReadOnlyList<(int Group, int Number)> stored)
{
    // With more starts at once, a started replica would answer so late that its leader repeats its heartbeats.
    private const int StartsAtOnce = 16;

    private readonly LocalReplica?[] _replicas = new LocalReplica?[node.Options.Groups!.Value - RegionGroup.Placement];
    private readonly Queue<LocalReplica> _unstarted = new();

    /// <summary>The groups whose former replica is still stopping, or that are being seeded. A stream takes only one writer.</summary>
    private readonly Dictionary<int, Writer> _busy = [];
    private bool _hasMap;
    private bool _isClosed;

    /// <summary>
    /// The replicas on this node. Other threads may read them for the metrics, and then see each either before or after a change.
    /// </summary>
    public IEnumerable<LocalReplica> All => _replicas.OfType<LocalReplica>();

    public bool IsStarting => _unstarted.Count > 0;

    /// <summary>Whether <see cref="Open"/> has been called. No replica starts before that.</summary>
    public bool IsOpen { get; private set; }

    public LocalReplica? Of(int group) => _replicas.ElementAtOrDefault(group - RegionGroup.Placement);

    /// <summary>Creates and drops replicas by a placement that is on disk. Returns the dropped ones.</summary>
    public IReadOnlyList<LocalReplica> Adopt(PlacementMap map)
    {
        if (_isClosed)
        {
            return [];
        }

        if (!_hasMap)
        {
            _hasMap = true;
            DeleteLeftovers(map);
        }

        List<LocalReplica> dropped = [];
        foreach (var group in map.Numbers)
        {
            var placement = map[group];
            var wanted = placement.On(node.Self);
            if (Of(group) is { } former && (former.Id != wanted || former.History != map.HistoryOf(group)))
            {
                // The survivor of a recovery keeps its data, and starts again in the new history.
                Drop(former, deletes: former.Id != wanted);
                dropped.Add(former);
            }

            if (Of(group) is null && wanted is { } id)
            {
                var founders = map.FoundersOf(group);
                var initial = founders.Contains(id) ? MemberSteps.Initial(founders, map.History, map.FirstFormat) : null;
                Add(new LocalReplica(group, id, placement, map.HistoryOf(group), node.Now) { Initial = initial, MaxFormat = map.Format });
            }
        }

        StartSome();
        return dropped;
    }

    /// <summary>
    /// Shows the replicas the newest placement, and returns those for which it has changed. It need not be on disk, or a leader that cannot
    /// save it would hold up the repair of its group.
    /// </summary>
    public IReadOnlyList<LocalReplica> Follow(PlacementMap latest)
    {
        var changed = All.Where(replica => !_isClosed && !replica.Placement.IsSameAs(latest[replica.Group]))
            .Where(replica => latest[replica.Group].On(node.Self) == replica.Id && latest.HistoryOf(replica.Group) == replica.History)
            .ToList();
        foreach (var replica in changed)
        {
            replica.Placement = latest[replica.Group];
            UpdateLinks(replica);
        }

        foreach (var replica in All.Where(replica => replica.MaxFormat < latest.Format))
        {
            replica.MaxFormat = latest.Format;
            node.Emit(new NotifyReplica(replica));
        }

        return changed;
    }

    public void Open()
    {
        IsOpen = true;
        StartSome();
    }

    /// <summary>Starts the next batch. The placement group is in the first.</summary>
    public void StartSome()
    {
        if (!IsOpen || _isClosed)
        {
            return;
        }

        for (var started = 0; started < StartsAtOnce && _unstarted.TryDequeue(out var replica); started++)
        {
            if (Of(replica.Group) == replica && replica.StartedAt is null && !_busy.ContainsKey(replica.Group))
            {
                Start(replica);
            }
        }

        if (_unstarted.Count > 0)
        {
            node.Emit(new ContinueStarting());
        }
    }

    public void UpdateLinks(LocalReplica replica, NodeId? heard = null)
    {
        if (replica.UpdateLinks(node.Peers.IsUp, node.Peers.IsStarting, heard))
        {
            node.Emit(new NotifyReplica(replica));
        }
    }

    /// <summary>
    /// Frees the stream of a replica that has stopped or has been seeded. Its deletion, or the start that has waited, can then go on.
    /// </summary>
    public void OnReleased(LocalReplica replica)
    {
        replica.NeedsSeeding = false;
        if (_busy.Remove(replica.Group, out var writer) && writer.IsDeletedAfterwards)
        {
            node.Emit(new DeleteReplica(replica.Group, replica.Id.Number));
        }

        if (Of(replica.Group) is { } waiting)
        {
            _unstarted.Enqueue(waiting);
            StartSome();
        }
    }

    /// <summary>Starts and deletes no further replicas.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Stops all replicas, and keeps their data. Returns them.</summary>
    public IReadOnlyList<LocalReplica> DropAll()
    {
        List<LocalReplica> all = [.. All];
        all.ForEach(replica => Drop(replica, deletes: false));
        return all;
    }

    private void Add(LocalReplica replica)
    {
        _replicas[replica.Group - RegionGroup.Placement] = replica;
        replica.UpdateLinks(node.Peers.IsUp, node.Peers.IsStarting);
        _unstarted.Enqueue(replica);
    }

    private void Start(LocalReplica replica)
    {
        if (replica.NeedsSeeding)
        {
            _busy.Add(replica.Group, new Writer(replica.Id, IsDeletedAfterwards: false));
            node.Emit(new SeedReplica(replica));
            return;
        }

        replica.StartedAt = node.Now;
        node.Emit(new StartReplica(replica));
    }

    private void Drop(LocalReplica replica, bool deletes)
    {
        _replicas[replica.Group - RegionGroup.Placement] = null;
        replica.OnReport(state: null, node.Now);
        if (replica.StartedAt is not null)
        {
            _busy.Add(replica.Group, new Writer(replica.Id, deletes));
            node.Emit(new StopReplica(replica));
        }
        else if (deletes && _busy.TryGetValue(replica.Group, out var writer) && writer.Id == replica.Id)
        {
            // A write in progress would bring a part of the data back.
            _busy[replica.Group] = writer with { IsDeletedAfterwards = true };
        }
        else if (deletes)
        {
            node.Emit(new DeleteReplica(replica.Group, replica.Id.Number));
        }
    }

    /// <summary>Deletes the stored replicas that the placement has dropped.</summary>
    /// <remarks>
    /// If a replica is newer than the placement, the placement's file is outdated. The other nodes will send the current one.
    /// </remarks>
    private void DeleteLeftovers(PlacementMap map)
    {
        foreach (var (group, number) in stored)
        {
            if (group >= map.GroupCount || (map[group].On(node.Self)?.Number != number && number <= map[group].Generation))
            {
                node.Emit(new DeleteReplica(group, number));
            }
        }
    }

    private readonly record struct Writer(ReplicaId Id, bool IsDeletedAfterwards);
}
