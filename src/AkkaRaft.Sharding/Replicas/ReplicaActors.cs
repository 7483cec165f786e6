using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>Starts, seeds, stops and deletes the servers of a node, as <see cref="ReplicaTable"/> decides.</summary>
internal sealed class ReplicaActors(IActorContext context, NodeSetup setup, ReplicaTable table, ReplicaServices services)
{
    private static readonly TimeSpan SeedingRetryInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<LocalReplica, Replica> _running = [];
    private readonly BoundedLog _log = BoundedLog.For(context);

    /// <summary>Returns a running replica, or null if it has not been started yet, or has been stopped.</summary>
    public Replica? Of(LocalReplica? replica) => replica is null ? null : _running.GetValueOrDefault(replica);

    public void Tell(LocalReplica replica, object message) => Of(replica)?.Server?.Tell(message, context.Self);

    public void Start(LocalReplica local)
    {
        var stateMachines = local.Group == RegionGroup.Placement
            ? new StateMachineFactory(() => new PlacementRegister(), setup.Codec)
            : new StateMachineFactory(setup.CreateEntities, setup.Codec);
        var replica = new Replica(local, services);
        var address = ((ExtendedActorSystem)context.System).Provider.DefaultAddress;
        var name = ReplicaPaths.ActorNameOf(local.Group, local.Id);
        replica.Supervisor = context.ActorOf(RaftSupervisor.PropsOf(replica.SetupAt(address), stateMachines), name);
        _running.Add(local, replica);
    }

    public void Seed(LocalReplica replica)
    {
        var system = context.System;
        Task.Run(() => SeedAsync(system, replica)).PipeTo(context.Self, success: () => new ReplicaReleased(replica));
    }

    public void Stop(LocalReplica local)
    {
        _running.Remove(local, out var replica);
        context.WatchWith(replica!.Supervisor, new ReplicaReleased(local));
        context.Stop(replica.Supervisor);
    }

    /// <summary>Lets all replicas finish their writes. The task ends when they have stopped.</summary>
    public Task StopAllAsync() => Task.WhenAll(_running.Values.Select(replica => Raft.StopAsync(replica.Supervisor)).ToList());

    public void Delete(string stream)
    {
        setup.Journal.Tell(new RemoveStream(stream), context.Self);
        var folder = Path.Combine(setup.GroupsDirectory, stream);
        Task.Factory.StartNew(() => DeleteFolder(folder), CancellationToken.None, TaskCreationOptions.None, setup.Background);
    }

    /// <summary>
    /// Seeds a replica. It tries for as long as the placement wants the replica, because the journal may fail for a while.
    /// </summary>
    private async Task SeedAsync(ActorSystem system, LocalReplica replica)
    {
        var settings = GroupSettings.Of(setup, replica.Group, replica.Id);
        for (var attempt = 1L; table.Of(replica.Group) == replica && !system.WhenTerminated.IsCompleted; attempt++)
        {
            try
            {
                var mayBeEmpty = replica.Group == RegionGroup.Placement;
                await ReplicaSeed.WriteAsync(system, settings, replica.History, mayBeEmpty).ConfigureAwait(false);
                return;
            }
            catch (Exception cause)
            {
                // Powers of two keep a lasting failure from flooding the log.
                if (long.IsPow2(attempt))
                {
                    _log.Error("{Group} cannot begin its new history yet: {Why}", settings.ClusterId, FailureText.Of(cause));
                }
            }

            await Task.Delay(SeedingRetryInterval).ConfigureAwait(false);
        }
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

/// <summary>A replica has stopped or has been seeded, so its stream has no writer.</summary>
internal sealed record ReplicaReleased(LocalReplica Replica) : IDeadLetterSuppression;
