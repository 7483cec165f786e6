using AkkaRaft.Core;
using AkkaRaft.Sharding.Wire;
using Google.Protobuf;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Placement;

/// <summary>
/// The state machine of the placement group: a compare-and-set register. It contains no planning, so nodes with different planners can run
/// together during an upgrade.
/// </summary>
internal sealed class PlacementRegister : IStateMachine<MapMessage, MapQuery>, ISnapshotStateMachine
{
    /// <summary>The stored map. Only the version is set while the first map is current, because every node already has that one.</summary>
    private Proto.Map _map = new() { Version = 1 };

    /// <summary>Stores the map if it is the next version. Returns the stored map in either case.</summary>
    public object Apply(LogIndex index, MapMessage command)
    {
        // After its own recovery, this group begins empty, and the nodes have a version that it has never stored.
        var step = command.Map.Version - _map.Version;
        if (step is 1 or >= PlacementMap.RecoveryJump)
        {
            _map = command.Map;
        }

        return new MapMessage(_map);
    }

    /// <summary>Checks that the map can be read. An exception rejects the command.</summary>
    public Acceptance Accepts(MapMessage command)
    {
        MapFormat.Read(command.Map);
        return Acceptance.Yes;
    }

    public object Query(MapQuery query) => new MapMessage(_map);

    public IStateCapture Capture() => new Captured(_map);

    public void Restore(Stream source) => _map = Proto.Map.Parser.ParseFrom(source);

    private sealed class Captured(Proto.Map map) : IStateCapture
    {
        public void WriteTo(Stream target) => map.WriteTo(target);
    }
}
