using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Transport;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Ends a downed host that has no replicas, because it can join Akka.Cluster again only with a new actor system. A host with replicas keeps
/// running: they do not depend on membership, and it may be the only one that can tell an outdated disk from a current one. This actor also
/// downs this member in two cases in which the split-brain resolver sees nothing unreachable.
/// </summary>
internal sealed class DowningMonitor : ReceiveActor, IWithTimers
{
    public const string Name = "raft-downing";

    private const int MaxRemoved = 256;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ActorSystem _system = Context.System;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly BoundedLog _log = BoundedLog.For(Context);
    private readonly TimeSpan _stableAfter = DowningSettings.StableAfter(Context.System);
    private readonly bool _runsRegion = HostedRegions.WithData(Context.System).Count > 0;
    private readonly string? _role;
    private readonly Associations _associations;

    /// <summary>The members that were downed and removed, and have not joined again. The oldest comes first.</summary>
    private readonly List<UniqueAddress> _removed = [];

    /// <summary>When a host with a region was last a member. Null before the first one.</summary>
    private TimeSpan? _sawRegionHostAt;

    public DowningMonitor(string? role)
    {
        _role = role;

        // The other members quarantine a downed node, but its groups still need it.
        _associations = Associations.Of(_system, liftQuarantines: HasReplicas);
        Receive<Tick>(_ => OnTick());
        Receive<ClusterEvent.MemberRemoved>(OnRemoved);
        Receive<RemovalNotice>(OnNotice);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _system.Scheduler.MonotonicClock;

    private bool HasReplicas => _runsRegion || HostedServers.Of(_system).All.Count > 0;

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));
        Self.Tell(new Tick());
    }

    private void OnTick()
    {
        var shutdown = CoordinatedShutdown.Get(_system);
        if (shutdown.ShutdownReason is not null)
        {
            return;
        }

        if (!_cluster.IsTerminated)
        {
            DownIfLeftBehind();
            NotifyRemoved();
            Timers.StartSingleTimer(nameof(Tick), new Tick(), Interval);
        }
        else if (!HasReplicas)
        {
            _log.Warning("Stopping: Akka.Cluster has downed this node. Start it again to rejoin");

            // The phases continue on the task scheduler that begins them. That of an actor ends with the system, before the last one.
            _ = Task.Run(() => shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance));
        }
    }

    /// <summary>Downs a host without a region, once no member has had the regions' role for a while.</summary>
    /// <remarks>
    /// If all hosts with a region leave gracefully, they form a new Akka.Cluster when they return, without the front ends.
    /// </remarks>
    private void DownIfLeftBehind()
    {
        if (_runsRegion || _cluster.State.Members.Any(member => member.HasRole(_role)))
        {
            _sawRegionHostAt = Now;
        }
        else if (Now - _sawRegionHostAt >= _stableAfter)
        {
            _log.Warning("Downing this node: all members with the role '{Role}' have left, and may be in a new Akka.Cluster", _role);
            _sawRegionHostAt = null;
            _cluster.Down(_cluster.SelfAddress);
        }
    }

    private void OnRemoved(ClusterEvent.MemberRemoved removed)
    {
        if (removed.PreviousStatus != MemberStatus.Down)
        {
            return;
        }

        if (_removed.Count == MaxRemoved)
        {
            _removed.RemoveAt(0);
        }

        _removed.Add(removed.Member.UniqueAddress);
    }

    /// <summary>Tells the removed members that are still connected about their removal.</summary>
    /// <remarks>
    /// A node that was frozen while the others removed it would learn that from its quarantine, but the region lifts the quarantine. The
    /// node would then take itself for a member, and admit other nodes to an Akka.Cluster of its own.
    /// </remarks>
    private void NotifyRemoved()
    {
        var members = _cluster.State.Members;
        _removed.RemoveAll(node => members.Any(member => member.Address == node.Address));
        foreach (var node in _removed.Where(node => _associations.IsEstablished(node.Address)))
        {
            var notice = new RemovalNotice(new Proto.RemovalNotice { Uid = node.Uid });
            Context.ActorSelection(Self.Path.ToStringWithAddress(node.Address)).Tell(notice);
        }
    }

    private void OnNotice(RemovalNotice removal)
    {
        if (removal.Notice.Uid == _cluster.SelfUniqueAddress.Uid && !_cluster.IsTerminated)
        {
            _log.Warning("Downing this node: {Sender} says that Akka.Cluster has removed it", Sender.Path.Address);
            _cluster.Down(_cluster.SelfAddress);
        }
    }

    private sealed record Tick : IDeadLetterSuppression;
}
