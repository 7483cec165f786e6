using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Rules;
using AkkaRaft.Server;
using AkkaRaft.Server.Host;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>
/// Starts the replicas that the placement puts on this node, and deletes those that it has dropped. Nothing else ever creates or deletes
/// one. The placement is on disk first, so a crash at any point cannot bring a deleted replica back.
/// </summary>
internal sealed class ReplicaTable(IActorContext context, NodeSetup setup, PeerNodes peers, ReplicaServices services)
{
    /// <summary>With more, a started replica would answer so late that its leader repeats its heartbeats.</summary>
    private const int StartsAtOnce = 16;

    private readonly Replica?[] _replicas = new Replica?[setup.Groups - RegionGroup.Placement];
    private readonly Queue<Replica> _unstarted = new();
    private readonly Dictionary<IActorRef, Replica> _dropped = [];
    private readonly BoundedLog _log = BoundedLog.For(context);
    private bool _hasMap;

    /// <summary>Other threads may read this for the metrics. They then see each replica either before or after a change.</summary>
    public IEnumerable<Replica> All => _replicas.OfType<Replica>();

    public bool IsStarting => _unstarted.Count > 0;

    public Replica? Of(int group) => _replicas.ElementAtOrDefault(group - RegionGroup.Placement);

    /// <summary>Returns the replicas whose placement has changed, including the dropped ones.</summary>
    public IReadOnlyList<Replica> Adopt(PlacementMap map)
    {
        if (!_hasMap)
        {
            _hasMap = true;
            DeleteLeftovers(map);
        }

        List<Replica> changed = [];
        foreach (var group in map.Numbers)
        {
            var placement = map[group];
            var wanted = placement.On(setup.Self);
            if (Of(group) is { } former && former.Id != wanted)
            {
                Drop(former);
                changed.Add(former);
            }

            if (Of(group) is { } kept && !kept.Placement.All.SequenceEqual(placement.All))
            {
                kept.Placement = placement;
                UpdateLinks(kept);
                changed.Add(kept);
            }
            else if (Of(group) is null && wanted is { } id)
            {
                Add(new Replica(group, id, placement, map.History, services));
            }
        }

        StartSome();
        return changed;
    }

    /// <summary>Starts the next batch. The placement group is in the first.</summary>
    public void StartSome()
    {
        for (var started = 0; started < StartsAtOnce && _unstarted.TryDequeue(out var replica); started++)
        {
            if (Of(replica.Group) == replica)
            {
                Start(replica);
            }
        }

        if (_unstarted.Count > 0)
        {
            // The next batch waits until all actors that have work now have had their turn. So a busy node starts its replicas slowly.
            var self = context.Self;
            context.Dispatcher.Schedule(() => self.Tell(new StartReplicas(), self));
        }
    }

    public void OnLinksChanged()
    {
        foreach (var replica in All)
        {
            UpdateLinks(replica);
        }
    }

    /// <summary>Passes on a message from another member.</summary>
    public void Deliver(Replica replica, NodeId from, object message)
    {
        replica.Server?.Tell(message, context.Self);
        if (peers.IsStarting(from))
        {
            UpdateLinks(replica, heard: from);
        }
    }

    public void SetDiskFull(bool isFull)
    {
        services.IsDiskFull = isFull;
        foreach (var replica in All)
        {
            replica.Server?.Tell(new HostChanged(), context.Self);
        }
    }

    public void OnStopped(IActorRef supervisor)
    {
        if (_dropped.Remove(supervisor, out var replica))
        {
            Delete(NodeSetup.StreamOf(replica.Group, replica.Id));
        }
    }

    /// <summary>Lets all replicas finish their writes. The task ends when they have stopped.</summary>
    public Task StopAllAsync()
    {
        _unstarted.Clear();
        return Task.WhenAll(All.Select(replica => replica.Supervisor).OfType<IActorRef>().Select(raft => Raft.StopAsync(raft)).ToList());
    }

    private void Add(Replica replica)
    {
        _replicas[replica.Group - RegionGroup.Placement] = replica;
        replica.UpdateLinks(peers.IsUp, peers.IsStarting);
        _unstarted.Enqueue(replica);
    }

    private void Start(Replica replica)
    {
        var stateMachines = replica.Group == RegionGroup.Placement
            ? new StateMachineFactory(() => new PlacementRegister(), setup.Codec)
            : new StateMachineFactory(setup.CreateEntities, setup.Codec, hasEntities: true);
        var name = ReplicaPaths.ActorNameOf(replica.Group, replica.Id);
        replica.Supervisor = context.ActorOf(RaftSupervisor.PropsOf(replica, stateMachines), name);
    }

    private void UpdateLinks(Replica replica, NodeId? heard = null)
    {
        if (replica.UpdateLinks(peers.IsUp, peers.IsStarting, heard))
        {
            replica.Server?.Tell(new HostChanged(), context.Self);
        }
    }

    private void Drop(Replica replica)
    {
        _replicas[replica.Group - RegionGroup.Placement] = null;
        replica.State = null;
        if (replica.Supervisor is { } supervisor)
        {
            _dropped.Add(supervisor, replica);
            context.Watch(supervisor);
            context.Stop(supervisor);
        }
        else
        {
            Delete(NodeSetup.StreamOf(replica.Group, replica.Id));
        }
    }

    private void DeleteLeftovers(PlacementMap map)
    {
        var placed =
            from number in map.Numbers
            from replica in map[number].All
            where replica.Node == setup.Self
            select NodeSetup.StreamOf(number, replica);
        foreach (var stream in setup.Stored.Except(placed))
        {
            Delete(stream);
        }
    }

    private void Delete(string stream)
    {
        setup.Journal.Tell(new RemoveStream(stream), context.Self);
        var folder = Path.Combine(setup.GroupsDirectory, stream);
        Task.Factory.StartNew(() => DeleteFolder(folder), CancellationToken.None, TaskCreationOptions.None, setup.Background);
    }

    private void DeleteFolder(string folder)
    {
        try
        {
            if (Directory.Exists(folder))
            {
                setup.Data.WhileLocked(() => Directory.Delete(folder, recursive: true));
            }
        }
        catch (ObjectDisposedException)
        {
            // The node has stopped. Its next start deletes the folder.
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            _log.Warning("{Region}: {Folder} cannot be deleted. The next start tries again. {Why}", setup.Name, folder, cause.Message);
        }
    }
}

internal sealed record StartReplicas : IDeadLetterSuppression;
