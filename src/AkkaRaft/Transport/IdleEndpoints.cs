using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace AkkaRaft.Transport;

/// <summary>
/// Stops the endpoints of nodes that have gone. Akka.Remote keeps an actor and a timer for two days after a connection has ended, and a
/// client has a new address after each start.
/// </summary>
/// <remarks>
/// Such an endpoint holds only the sequence numbers of system messages, such as those of a death watch. A node that has exchanged none can
/// come back at any time. Any other would be out of step at its next system message, so its endpoint stays unless too many others follow.
/// Akka.Remote itself drops these numbers at the first failed attempt to connect. So an endpoint is never idle while a watch is active,
/// except that of a member of the Akka.Cluster.
/// </remarks>
internal sealed class IdleEndpoints(IdleEndpoints.Limits limits, bool hasCluster) : UntypedActor, IWithTimers
{
    private readonly Endpoints _endpoints = new((ExtendedActorSystem)Context.System);
    private readonly SystemMessageUse _use = SystemMessageUse.Of(Context.System);
    private Dictionary<Address, TimeSpan> _idleSince = [];
    private bool _hasNews;

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));

        // Nobody has noted which end has opened the links that exist already.
        foreach (var node in _endpoints.Nodes)
        {
            _use.Note(node);
        }

        ScheduleSweep();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case AssociationEvent change:
                if (change is AssociatedEvent { IsInbound: false })
                {
                    // Only the frames of accepted connections are inspected.
                    _use.Note(change.RemoteAddress);
                }

                _idleSince.Remove(change.RemoteAddress);
                _hasNews = true;
                ScheduleSweep();
                break;
            case SweepDue:
                Sweep();
                break;
        }
    }

    private void Sweep()
    {
        var now = Now;
        var members = hasCluster ? ClusterNodes.MembersOf(Context.System) : [];
        var idle = _endpoints.Idle().Where(each => !members.Contains(each.Node)).ToList();

        // A new table also gives back the memory of a burst.
        _idleSince = idle.Select(each => each.Node).Distinct().ToDictionary(node => node, node => _idleSince.GetValueOrDefault(node, now));
        var hasSurplus = false;
        foreach (var kind in idle.GroupBy(each => _use.By(each.Node)))
        {
            foreach (var (rank, (node, endpoint)) in kind.OrderByDescending(each => _idleSince[each.Node]).Index())
            {
                var lifetime = limits.LifetimeOf(kind.Key, rank);
                hasSurplus |= lifetime is not null;
                if (now - _idleSince[node] >= lifetime)
                {
                    Context.System.Stop(endpoint);
                }
            }
        }

        _use.Retain(_endpoints.Nodes.Concat(_endpoints.ReceivedNodes));

        // Akka.Remote's events race with its actors, so one more sweep follows the last event. After that, the timer rests.
        if (_hasNews || hasSurplus)
        {
            ScheduleSweep();
        }

        _hasNews = false;
    }

    private void ScheduleSweep()
    {
        if (!Timers.IsTimerActive(nameof(SweepDue)))
        {
            Timers.StartSingleTimer(nameof(SweepDue), new SweepDue(), limits.Interval);
        }
    }

    /// <param name="Interval">The time between sweeps. Each endpoint stays at least that long.</param>
    /// <param name="Grace">How long one stays that may have sequence numbers. A network fault can end many connections.</param>
    /// <param name="MaxKept">How many stay after that, for each of <see cref="Use.Likely"/> and <see cref="Use.Unknown"/>.</param>
    public sealed record Limits(TimeSpan Interval, TimeSpan Grace, int MaxKept)
    {
        /// <summary>How many get the grace period. Akka.Remote's tables never shrink, so a burst of clients must not fill them.</summary>
        private const int MaxInGrace = 256;

        private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

        /// <summary>An endpoint looks idle while its gate is closed, although a first system message may wait in it.</summary>
        public static Limits For(TimeSpan gate) => new(gate > MinInterval ? gate : MinInterval, TimeSpan.FromMinutes(2), MaxKept: 16);

        /// <summary>Returns how long an endpoint may be idle, or null if it stays.</summary>
        /// <param name="use">What its link has carried.</param>
        /// <param name="rank">How many of its kind have become idle after it.</param>
        public TimeSpan? LifetimeOf(Use use, int rank)
        {
            if (use == Use.None || rank >= MaxInGrace)
            {
                return Interval;
            }

            return rank < MaxKept ? null : Grace;
        }
    }

    private sealed record SweepDue : IDeadLetterSuppression;
}
