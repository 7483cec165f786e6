using Akka.Actor;
using Akka.Event;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>Keeps this node's copy of the committed placement on disk, and passes it to nodes with an older one.</summary>
internal sealed class MapKeeper(IActorRef self, NodeSetup setup, PeerNodes peers, ILoggingAdapter log)
{
    /// <summary>The node that has committed a map sends it at once. The others wait this long, to avoid duplicates.</summary>
    private static readonly TimeSpan GossipDelay = TimeSpan.FromMilliseconds(500);

    private bool _isSaving;
    private bool _hasFailed;

    /// <summary>The map that is on disk, and that the node acts on.</summary>
    public PlacementMap? Current { get; private set; } = setup.Map;

    /// <summary>The newest known map, which may not be on disk yet.</summary>
    public PlacementMap? Latest { get; private set; } = setup.Map;

    /// <exception cref="RaftConfigurationException">The region has another number of groups than this node's extractor.</exception>
    public static void RequireGroups(PlacementMap map, NodeSetup setup)
    {
        if (map.GroupCount != setup.Groups)
        {
            throw new RaftConfigurationException(
                $"The number of groups of '{setup.Name}'",
                $"{setup.Groups}",
                $"the region was formed with {map.GroupCount}. It can never change, because entities would look for their state in other"
                + $" groups. Use an extractor with {map.GroupCount} shards, or copy the entities into a new region");
        }
    }

    /// <param name="map">A committed map.</param>
    /// <param name="isNews">Whether this node has formed or changed it, so that no other node has it yet.</param>
    public void Offer(PlacementMap map, bool isNews)
    {
        if (Latest is { } latest && (map.History != latest.History || map.Version <= latest.Version))
        {
            return;
        }

        // Saving that map would delete the replicas here, which may have entries that no survivor had.
        if (map.Abandoned.Contains(setup.Self))
        {
            throw DirectoryBan.Impose(setup.Data, DirectoryBan.Abandoned());
        }

        RequireGroups(map, setup);
        Latest = map;
        foreach (var peer in peers.All.Where(peer => isNews && peer.IsUp))
        {
            // The first map is committed only once it is on the founder's disk.
            peer.MapDueAt = peers.Now;
            SendIfDue(peer, map.Version > 1 ? map : null);
        }

        SaveLatest();
    }

    /// <summary>Returns whether the node has a new map.</summary>
    public bool OnSaved(MapSaved saved)
    {
        _isSaving = false;
        if (saved.Failure is { } failure)
        {
            // Each tick tries again, so only the first failure is logged.
            if (!_hasFailed)
            {
                log.Error("{Region}: the placement cannot be saved, so no replica moves here. {Why}", setup.Name, failure.Message);
            }

            _hasFailed = true;
            return false;
        }

        _hasFailed = false;
        Current = saved.Map;
        SaveLatest();
        return true;
    }

    public void OnTick()
    {
        SaveLatest();
        foreach (var peer in peers.All)
        {
            var isBehind = peer.IsUp && peer.Beat.MapVersion < Current?.Version;
            peer.MapDueAt = isBehind ? peer.MapDueAt ?? peers.Now + GossipDelay : null;
            SendIfDue(peer, Current);
        }
    }

    private void SendIfDue(Peer peer, PlacementMap? map)
    {
        if (map is not null && peers.Now >= peer.MapDueAt)
        {
            peer.MapDueAt = peers.Now + GossipDelay;
            peers.Send(peer, new Proto.Envelope { Map = MapFormat.Write(map) });
        }
    }

    /// <summary>Saves on another thread, because all groups run on this one.</summary>
    private void SaveLatest()
    {
        if (_isSaving || Latest is not { } map || ReferenceEquals(map, Current))
        {
            return;
        }

        _isSaving = true;
        Task.Run(() => Save(map)).PipeTo(self, success: () => new MapSaved(map, Failure: null), failure: cause => new MapSaved(map, cause));
    }

    private void Save(PlacementMap map)
    {
        setup.Data.WhileLocked(() => MapFormat.Save(map, setup.Directory));
        setup.Data.WriteHistory(map.History);
    }
}

internal sealed record MapSaved(PlacementMap Map, Exception? Failure) : IDeadLetterSuppression;

/// <summary>The placement group has returned this map.</summary>
internal sealed record MapCommitted(PlacementMap Map) : IDeadLetterSuppression;
