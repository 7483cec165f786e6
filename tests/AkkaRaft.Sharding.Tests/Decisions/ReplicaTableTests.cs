using AkkaRaft.Core;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>A replica's data is deleted only when nothing writes to it. Otherwise the writer would bring a part of it back.</summary>
public sealed class ReplicaTableTests
{
    private static readonly PlacedNode[] Nodes =
        [.. Enumerable.Range(1, 4).Select(node => new PlacedNode(new NodeId((uint)node), $"{node}", RegionNodeState.Active))];

    private readonly NodeContext _node =
        new(new RaftRegionOptions { Groups = 1 }, new ProtocolOptions(), StateMachineVersion: 1, new NoPeers());
    private readonly ReplicaTable _table;

    public ReplicaTableTests()
    {
        _table = new ReplicaTable(_node, stored: []);
        _table.Open();
    }

    [Fact]
    public void A_seed_that_is_dropped_while_it_is_seeded_is_deleted_afterwards()
    {
        var restored = PlacementMap.First(history: 1, Nodes, groups: 1, restoredOn: _node.Self);
        _table.Adopt(restored);
        var seed = Assert.Single(_node.Effects.OfType<SeedReplica>()).Replica;

        AssertDeletedOnlyOnRelease(seed, restored);
    }

    [Fact]
    public void A_survivor_that_is_dropped_while_its_former_server_stops_is_deleted_afterwards()
    {
        var first = PlacementMap.First(history: 1, Nodes, groups: 1, restoredOn: null);
        _table.Adopt(first);
        var former = _table.Of(0)!;
        var recovered = first.With(0, first[0] with { Seed = former.Id, History = 2 });
        _table.Adopt(recovered);

        AssertDeletedOnlyOnRelease(former, recovered);
    }

    private void AssertDeletedOnlyOnRelease(LocalReplica writer, PlacementMap map)
    {
        _node.Effects.Clear();

        _table.Adopt(map.With(0, map[0].Move(writer.Id, new NodeId(4)).Settle()));
        Assert.Empty(_node.Effects);

        _table.OnReleased(writer);
        Assert.Equal([new DeleteReplica(0, writer.Id.Number)], _node.Effects);
    }
}
