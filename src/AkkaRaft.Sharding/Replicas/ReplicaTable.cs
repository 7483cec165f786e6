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

    private static readonly TimeSpan SeedingRetryInterval = TimeSpan.FromSeconds(1);

    private readonly Replica?[] _replicas = new Replica?[setup.Groups - RegionGroup.Placement];
    private readonly Queue<Replica> _unstarted = new();
    private readonly Dictionary<IActorRef, StoppingReplica> _stopping = [];

    /// <summary>The groups whose former replica is still stopping, or that are being seeded. A stream takes only one writer.</summary>
    private readonly HashSet<int> _busy = [];
    private readonly BoundedLog _log = BoundedLog.For(context);
    private bool _hasMap;
    private bool _isClosed;

    /// <summary>Other threads may read this for the metrics. They then see each replica either before or after a change.</summary>
    public IEnumerable<Replica> All => _replicas.OfType<Replica>();

    public bool IsStarting => _unstarted.Count > 0;

    /// <summary>Whether <see cref="Open"/> has been called. No replica starts before that.</summary>
    public bool IsOpen { get; private set; }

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
            if (Of(group) is { } former && (former.Id != wanted || former.History != map.HistoryOf(group)))
            {
                // The survivor of a recovery keeps its data, and starts again in the new history.
                Drop(former, deletes: former.Id != wanted);
                changed.Add(former);
            }

            if (Of(group) is { } kept && (!kept.Placement.All.SequenceEqual(placement.All) || kept.Placement.Seed != placement.Seed))
            {
                kept.Placement = placement;
                UpdateLinks(kept);
                changed.Add(kept);
            }
            else if (Of(group) is null && wanted is { } id)
            {
                Add(new Replica(group, id, placement, map.HistoryOf(group), services));
            }
        }

        StartSome();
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
            if (Of(replica.Group) == replica && replica.Supervisor is null && !_busy.Contains(replica.Group))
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
        if (!_stopping.Remove(supervisor, out var stopped))
        {
            return;
        }

        if (stopped.Deletes)
        {
            Delete(NodeSetup.StreamOf(stopped.Replica.Group, stopped.Replica.Id));
        }

        Release(stopped.Replica.Group);
    }

    public void OnSeeded(Replica replica)
    {
        replica.NeedsSeeding = false;
        Release(replica.Group);
    }

    /// <summary>Stops all replicas at once and for good, and keeps their data. Returns them.</summary>
    public IReadOnlyList<Replica> Close()
    {
        _isClosed = true;
        List<Replica> all = [.. All];
        all.ForEach(replica => Drop(replica, deletes: false));
        return all;
    }

    /// <summary>Lets all replicas finish their writes. The task ends when they have stopped.</summary>
    public Task StopAllAsync()
    {
        _isClosed = true;
        return Task.WhenAll(All.Select(replica => replica.Supervisor).OfType<IActorRef>().Select(raft => Raft.StopAsync(raft)).ToList());
    }

    private void Add(Replica replica)
    {
        _replicas[replica.Group - RegionGroup.Placement] = replica;
        replica.UpdateLinks(peers.IsUp, peers.IsStarting);
        _unstarted.Enqueue(replica);
    }

    private void Release(int group)
    {
        _busy.Remove(group);
        if (Of(group) is { } waiting)
        {
            _unstarted.Enqueue(waiting);
            StartSome();
        }
    }

    private void Start(Replica replica)
    {
        if (replica.NeedsSeeding)
        {
            var system = context.System;
            _busy.Add(replica.Group);
            Task.Run(() => SeedAsync(system, replica)).PipeTo(context.Self, success: () => new ReplicaSeeded(replica));
            return;
        }

        var stateMachines = replica.Group == RegionGroup.Placement
            ? new StateMachineFactory(() => new PlacementRegister(), setup.Codec)
            : new StateMachineFactory(setup.CreateEntities, setup.Codec, hasEntities: true);
        var name = ReplicaPaths.ActorNameOf(replica.Group, replica.Id);
        replica.Supervisor = context.ActorOf(RaftSupervisor.PropsOf(replica, stateMachines), name);
    }

    /// <summary>Tries for as long as the placement wants the replica, because the journal may fail for a while.</summary>
    private async Task SeedAsync(ActorSystem system, Replica replica)
    {
        for (var attempt = 1L; Of(replica.Group) == replica && !system.WhenTerminated.IsCompleted; attempt++)
        {
            try
            {
                var mayBeEmpty = replica.Group == RegionGroup.Placement;
                await ReplicaSeed.WriteAsync(system, replica.Settings, replica.History, mayBeEmpty).ConfigureAwait(false);
                return;
            }
            catch (Exception cause)
            {
                // Powers of two keep a lasting failure from flooding the log.
                if (long.IsPow2(attempt))
                {
                    _log.Error("{Group} cannot begin its new history yet: {Why}", replica.Settings.ClusterId, FailureText.Of(cause));
                }
            }

            await Task.Delay(SeedingRetryInterval).ConfigureAwait(false);
        }
    }

    private void UpdateLinks(Replica replica, NodeId? heard = null)
    {
        if (replica.UpdateLinks(peers.IsUp, peers.IsStarting, heard))
        {
            replica.Server?.Tell(new HostChanged(), context.Self);
        }
    }

    private void Drop(Replica replica, bool deletes)
    {
        _replicas[replica.Group - RegionGroup.Placement] = null;
        replica.State = null;
        if (replica.Supervisor is { } supervisor)
        {
            _stopping.Add(supervisor, new StoppingReplica(replica, deletes));
            _busy.Add(replica.Group);
            context.Watch(supervisor);
            context.Stop(supervisor);
        }
        else if (deletes)
        {
            Delete(NodeSetup.StreamOf(replica.Group, replica.Id));
        }
    }

    private void DeleteLeftovers(PlacementMap map)
    {
        foreach (var stream in setup.Stored.Where(stream => IsLeftover(stream, map)))
        {
            Delete(stream);
        }
    }

    /// <summary>If a replica is newer than the placement, that file is outdated. The other nodes will send the current one.</summary>
    private bool IsLeftover(string stream, PlacementMap map)
    {
        if (NodeSetup.ReplicaOf(stream) is not var (group, number) || group >= map.GroupCount)
        {
            return true;
        }

        return map[group].On(setup.Self)?.Number != number && number <= map[group].Newest.Number;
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

    private readonly record struct StoppingReplica(Replica Replica, bool Deletes);
}

internal sealed record ReplicaSeeded(Replica Replica) : IDeadLetterSuppression;

internal sealed record StartReplicas : IDeadLetterSuppression;
