using Akka.Actor;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Node;

/// <summary>
/// Puts each new placement into effect on a node: it checks the map, saves it, and then passes it to the client and the links. The core's
/// <see cref="PlacementStore"/> decides when to save.
/// </summary>
internal sealed class PlacementKeeper(
    IActorContext context, NodeSetup setup, NodeCore core, NodeAdmission admission, PlacementClient placementGroup, ReplicaActors replicas,
    PeerNodes peers, RegionClient client, BoundedLog log)
{
    private bool _isClosed;

    /// <summary>The placement that this node acts on; null if it has none, or if its region has stopped.</summary>
    public PlacementMap? Serving => admission.OlderNode is null ? core.Maps.Current : null;

    public bool IsUnformed => core.Maps.Current is null && admission.IsUnformed;

    /// <summary>Puts the placement that the node has found on its disk into effect.</summary>
    public void Start()
    {
        if (core.Maps.Current is { } map)
        {
            Announce(map);
        }
    }

    /// <summary>Keeps later placements from the client and the links, because the node is stopping.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Stops this node's part in a region that has met an older one.</summary>
    /// <remarks>The node keeps running, so that its heartbeats stop the other nodes of its region, and its status says why.</remarks>
    public void StopSecondRegion()
    {
        log.Error("{Region}: {Why}", setup.Name, admission.WaitReason);
        _isClosed = true;
        client.OnMap(null);
        core.Abandon();
    }

    /// <summary>Offers the first placement if this node founds the region, or logs why the region cannot form.</summary>
    public void FormIfDue()
    {
        if (core.Maps.Latest is null && admission.TryForm(context.System.Scheduler.Now) is { } first)
        {
            Offer(first.WithOrigin(setup.BackupOrigin), mustAnnounce: true);
        }

        if (core.Maps.Latest is null && admission.TakeConfigurationError() is { } error)
        {
            log.Error("{Region}: {Why}", setup.Name, error);
        }

        if (core.Maps.Latest is null && admission.TakeWaitForOperator() is { } wait)
        {
            log.Warning("{Region}: {Why}", setup.Name, wait);
        }
    }

    /// <inheritdoc cref="PlacementStore.Offer" />
    public void Offer(PlacementMap map, bool mustAnnounce)
    {
        if (!core.Maps.IsNewer(map))
        {
            return;
        }

        // Saving that map would delete the replicas here, which may have entries that no survivor had.
        if (map.Abandoned.Contains(setup.Self))
        {
            throw DirectoryBan.Impose(setup.Data, DirectoryBan.Abandoned());
        }

        setup.RequireGroups(map);
        core.Offer(map, mustAnnounce);
    }

    public void OnPlanEnded(PlanEnded ended)
    {
        core.OnPlanEnded(ended.Failure?.Message);
        if (ended.Map is { } map)
        {
            Offer(map, mustAnnounce: true);
        }
        else
        {
            log.Warning("{Region}: the placement cannot be changed at the moment. {Why}", setup.Name, ended.Failure!.Message);
        }
    }

    public void OnMapSaved(MapSaved saved)
    {
        if (saved.Failure is { } failure)
        {
            // Each tick tries again, so only the first failure is logged.
            if (!core.Maps.CannotSave)
            {
                log.Error("{Region}: the placement cannot be saved, so no replica moves here. {Why}", setup.Name, failure.Message);
            }

            core.OnMapNotSaved();
            return;
        }

        if (!_isClosed)
        {
            Announce(saved.Map);
        }

        core.OnMapSaved(saved.Map);
    }

    /// <remarks>All groups run on this thread, so it must not wait for the disk.</remarks>
    public void SaveInBackground(PlacementMap map) => Task.Run(() => Save(map)).PipeTo(
        context.Self, success: () => new MapSaved(map, Failure: null), failure: cause => new MapSaved(map, cause));

    public void Read(PlacementMap known) => AskPlacementGroup(() => placementGroup.ReadAsync(known));

    public void Change(PlacementMap known, PlacementMap changed) => AskPlacementGroup(() => placementGroup.ChangeAsync(known, changed));

    private void Announce(PlacementMap map)
    {
        if (client.Map is null)
        {
            log.Info("{Region}: this is the node {Node} of a region with {Groups} groups", setup.Name, setup.Self, map.GroupCount);

            // The core deletes only what has the name of a replica.
            foreach (var stray in setup.Stored.Where(stream => NodeSetup.ReplicaOf(stream) is null))
            {
                replicas.Delete(stray);
            }
        }

        foreach (var node in map.Nodes.Where(node => client.Map is { } former && former.Find(node.Id)?.State != node.State))
        {
            log.Info("{Region}: the node {Node} at {Address} is now {State}", setup.Name, node.Id, node.Address, node.State);
        }

        client.OnMap(map);
        peers.OnMap(map);
    }

    private void Save(PlacementMap map)
    {
        setup.Data.WhileLocked(() => MapFormat.Save(map, setup.Directory));
        setup.Data.UpdateIdentity(map.History, map.Format);
    }

    private void AskPlacementGroup(Func<Task<PlacementMap>> request) => Task.Run(request).PipeTo(
        context.Self, success: map => new PlanEnded(map, Failure: null), failure: cause => new PlanEnded(Map: null, cause));
}

/// <summary>The placement group has returned this map.</summary>
internal sealed record MapCommitted(PlacementMap Map) : IDeadLetterSuppression;

internal sealed record MapSaved(PlacementMap Map, Exception? Failure) : IDeadLetterSuppression;

internal sealed record PlanEnded(PlacementMap? Map, Exception? Failure) : IDeadLetterSuppression;
