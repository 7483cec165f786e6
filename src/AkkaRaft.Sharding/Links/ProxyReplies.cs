using AkkaRaft.Sharding.Placement;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Links;

/// <summary>
/// A node's end of its links to the proxies. It answers each heartbeat, and remembers nothing. So no proxy can hold up a formation, get a
/// replica, or take the place of a new node among the unknown nodes.
/// </summary>
internal sealed class ProxyReplies(PeerNodes peers)
{
    private PlacementMap? _map;

    /// <summary><see cref="_map"/> as a message. It is written once for all proxies, because that takes the thread of the groups.</summary>
    private Proto.Map? _written;

    /// <summary>Answers a proxy's heartbeat, and sends it the placement if it lacks that.</summary>
    public void OnHeartbeat(Recipient proxy, Proto.Envelope envelope, PlacementMap? map)
    {
        if (peers.IsSilent)
        {
            return;
        }

        // A proxy has no journal that could be outdated, so its start is always confirmed.
        peers.Send(proxy, new Proto.Envelope { Heartbeat = new Proto.Heartbeat { HearsReceiver = true, SeenStart = envelope.Start } });
        if (map is not null && Lacks(envelope, map))
        {
            peers.Send(proxy, new Proto.Envelope { Map = Write(map) });
        }
    }

    /// <remarks>A node without data may be left over from a region that is gone, so no proxy gets its first placement there.</remarks>
    private bool Lacks(Proto.Envelope proxy, PlacementMap map) =>
        proxy.History == 0 ? peers.HoldsData : proxy.History == map.History && proxy.Heartbeat.MapVersion < map.Version;

    private Proto.Map Write(PlacementMap map)
    {
        if (!ReferenceEquals(map, _map))
        {
            _map = map;
            _written = MapFormat.Write(map);
        }

        return _written!;
    }
}
