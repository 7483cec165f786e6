using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Simulation;

/// <summary>The data directory of a region's node. It holds only what is durable.</summary>
internal sealed class NodeDisk(NodeId id)
{
    public NodeId Id => id;

    public PlacementMap? Map { get; set; }

    /// <summary>How many writes its journal has confirmed.</summary>
    public long Written { get; set; }

    public Dictionary<(int Group, int Number), ReplicaData> Replicas { get; private init; } = [];

    public ReplicaData DataOf(int group, int number)
    {
        Replicas.TryAdd((group, number), new ReplicaData());
        return Replicas[(group, number)];
    }

    /// <summary>Whether it has lost writes that were durable.</summary>
    public bool IsCopy { get; private set; }

    /// <inheritdoc cref="SimulatedDisk.HasCutMark" />
    public bool HasCutMark { get; set; }

    /// <inheritdoc cref="SimulatedDisk.Promises" />
    public IReadOnlyList<PromiseRecord> Promises { get; set; } = [];

    /// <summary>The journal that the last write went to, and its length before that. Null if another kind of write has followed.</summary>
    public (ReplicaData Data, int Length)? LastWrite { get; set; }

    /// <summary>Damages the <see cref="LastWrite"/>, which the next start then takes for a torn one.</summary>
    public void CutLastWrite()
    {
        var (data, length) = LastWrite!.Value;
        data.Journal.RemoveRange(length, data.Journal.Count - length);
        Written--;
        LastWrite = null;
        HasCutMark = true;
        IsCopy = true;
    }

    public NodeDisk Copy() => new(id)
    {
        Map = Map,
        Written = Written,
        HasCutMark = HasCutMark,
        Promises = Promises,
        Replicas = Replicas.ToDictionary(pair => pair.Key, pair => pair.Value.Copy()),
        IsCopy = true,
    };
}

/// <summary>The journal and the snapshots of one replica.</summary>
internal sealed class ReplicaData
{
    public List<RaftEvent> Journal { get; private init; } = [];

    public Dictionary<SnapshotMetadata, byte[]> Snapshots { get; private init; } = [];

    public bool IsDamaged { get; set; }

    public PersistentState Replay()
    {
        var state = new PersistentState();
        Journal.ForEach(state.Replay);
        state.Complete();
        return state;
    }

    public ReplicaData Copy() => new() { Journal = [.. Journal], Snapshots = new(Snapshots), IsDamaged = IsDamaged };
}
