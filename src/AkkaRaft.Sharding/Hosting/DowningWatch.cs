using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Remoting;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// A downed member can join Akka.Cluster again only with a new actor system, so Akka ends its host. But the groups of a region do not
/// depend on membership, and may need that host. This actor ends it only if none of its groups has a majority. It also downs this member in
/// two cases in which the split-brain resolver sees nothing unreachable.
/// </summary>
internal sealed class DowningWatch : ReceiveActor, IWithTimers
{
    public const string Name = "raft-downing";

    private const int MaxRemoved = 256;
    private const int Majority = (PlacementMap.ReplicasPerGroup / 2) + 1;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ActorSystem _system = Context.System;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly BoundedLog _log = BoundedLog.For(Context);
    private readonly TimeSpan _stableAfter = DowningSettings.StableAfter(Context.System);
    private readonly IReadOnlyList<RaftRegion> _regions = RaftRegion.AllOf(Context.System);
    private readonly string? _role;
    private readonly Associations _associations;

    /// <summary>The members that were downed and removed, and have not joined again. The oldest comes first.</summary>
    private readonly List<UniqueAddress> _removed = [];

    /// <summary>When a host with a region was last a member. Null before the first one.</summary>
    private TimeSpan? _sawRegionHostAt;

    /// <summary>When this downed host last had a group with a majority. Null while it is a member.</summary>
    private TimeSpan? _neededAt;

    public DowningWatch(string? role)
    {
        _role = role;

        // The other members quarantine a downed node, but its groups still need it.
        _associations = Associations.Of(_system, liftBans: _regions.Count > 0);
        ReceiveAsync<Tick>(_ => OnTickAsync());
        Receive<ClusterEvent.MemberRemoved>(OnRemoved);
        Receive<RemovalNotice>(OnNotice);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _system.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));
        Self.Tell(new Tick());
    }

    private static bool HasGroupWithMajority(NodeView view)
    {
        var reachable = view.Reachable.Select(node => node.Id).ToHashSet();
        return view.Map is { } map && map.Groups.Any(group =>
            group.On(view.Self) is not null && group.All.Count(replica => reachable.Contains(replica.Node)) >= Majority);
    }

    private async Task OnTickAsync()
    {
        if (CoordinatedShutdown.Get(_system).ShutdownReason is not null)
        {
            return;
        }

        if (_cluster.IsTerminated)
        {
            await EndUnlessNeededAsync().ConfigureAwait(true);
        }
        else
        {
            DownIfLeftBehind();
            NotifyRemoved();
        }

        Timers.StartSingleTimer(nameof(Tick), new Tick(), Interval);
    }

    private async Task EndUnlessNeededAsync()
    {
        if (_neededAt is null && _regions.Count > 0)
        {
            _log.Warning(
                "Akka.Cluster has downed this node. Its regions go on while one of its groups has a majority, but front ends no longer find"
                + " it. To make it a member again, restart it when all nodes are ready");
        }

        if (await IsNeededAsync().ConfigureAwait(true) || _neededAt is null)
        {
            _neededAt = Now;
        }

        // A group also lacks its majority while another node restarts.
        if (_regions.Count == 0 || Now - _neededAt >= _stableAfter)
        {
            _log.Warning("Stopping: Akka.Cluster has downed this node, and it has no group with a majority. Start it again to rejoin");
            _ = CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        }
    }

    private async Task<bool> IsNeededAsync()
    {
        try
        {
            foreach (var region in _regions)
            {
                if (!region.HasStarted || HasGroupWithMajority(await region.ViewAsync(CancellationToken.None).ConfigureAwait(false)))
                {
                    return true;
                }
            }

            return false;
        }
        catch (AskTimeoutException)
        {
            // A busy node may have a majority. The next tick asks again.
            return true;
        }
    }

    /// <summary>If all hosts with a region leave in order, they form a new Akka.Cluster when they return, without the front ends.</summary>
    private void DownIfLeftBehind()
    {
        if (_regions.Count > 0 || _cluster.State.Members.Any(member => member.HasRole(_role)))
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

    /// <summary>
    /// A node that was frozen while the others removed it would learn that from its quarantine, but the region lifts that. It would then
    /// take itself for a member, and admit other nodes to an Akka.Cluster of its own.
    /// </summary>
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
