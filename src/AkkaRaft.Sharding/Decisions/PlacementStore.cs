using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Keeps this node's copy of the committed placement on disk, and passes it to nodes with an older one.</summary>
internal sealed class PlacementStore(NodeContext node, PlacementMap? stored)
{
    /// <summary>
    /// How long a node waits before it passes on a map, to avoid duplicates. The node that has committed a map sends it at once.
    /// </summary>
    private static readonly TimeSpan GossipDelay = TimeSpan.FromMilliseconds(500);

    private bool _isSaving;

    /// <summary>The map that is on disk. Only this one creates and deletes replicas.</summary>
    public PlacementMap? Current { get; private set; } = stored;

    /// <summary>The newest known map, which may not be on disk yet.</summary>
    public PlacementMap? Latest { get; private set; } = stored;

    /// <summary>Whether the last attempt to save has failed. Each tick tries again.</summary>
    public bool CannotSave { get; private set; }

    public bool IsNewer(PlacementMap map) => Latest is not { } latest || (map.History == latest.History && map.Version > latest.Version);

    /// <param name="map">A committed map that <see cref="IsNewer"/>.</param>
    /// <param name="mustAnnounce">Whether this node has formed or changed it, so that no other node has it yet.</param>
    public void Offer(PlacementMap map, bool mustAnnounce)
    {
        Latest = map;
        foreach (var peer in node.Peers.All.Where(peer => mustAnnounce && peer.IsUp))
        {
            // The first map is committed only once it is on the founder's disk.
            peer.MapDueAt = node.Now;
            SendIfDue(peer, map.Version > 1 ? map : null);
        }

        SaveLatest();
    }

    public void OnSaved(PlacementMap map)
    {
        _isSaving = false;
        CannotSave = false;
        Current = map;
        SaveLatest();
    }

    public void OnNotSaved()
    {
        _isSaving = false;
        CannotSave = true;
    }

    public void OnTick()
    {
        SaveLatest();
        foreach (var peer in node.Peers.All)
        {
            var isBehind = peer.IsUp && peer.Heartbeat.MapVersion < Current?.Version;
            peer.MapDueAt = isBehind ? peer.MapDueAt ?? node.Now + GossipDelay : null;
            SendIfDue(peer, Current);
        }
    }

    private void SendIfDue(KnownNode peer, PlacementMap? map)
    {
        if (map is not null && node.Now >= peer.MapDueAt)
        {
            peer.MapDueAt = node.Now + GossipDelay;
            node.Emit(new SendMap(peer.Id, map));
        }
    }

    private void SaveLatest()
    {
        if (!_isSaving && Latest is { } map && !ReferenceEquals(map, Current))
        {
            _isSaving = true;
            node.Emit(new SaveMap(map));
        }
    }
}
