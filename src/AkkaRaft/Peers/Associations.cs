using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Transport;

namespace AkkaRaft.Peers;

/// <summary>
/// Tracks Akka.Remote associations and replaces broken ones.
/// <para>Akka.Remote 1.5.75 has no command to close one association. A quarantine without a uid has that effect and bans nobody: it stops
/// the endpoints and gates the address for <c>retry-gate-closed-for</c>. An endpoint stopped during its handshake leaks a connection that
/// the peer may keep writing to, so such endpoints are left to <c>handshake-timeout</c>.</para>
/// <para>A quarantine with a uid bans that system. Akka.Remote also bans a healthy system if a connection from its dead predecessor is
/// accepted after its own, or after <c>quarantine-after-silence</c>. An address has one banned uid at a time, so banning
/// <see cref="NoUid"/> lifts the ban. Akka.Cluster relies on bans of downed nodes, so there a ban is lifted only if
/// <c>akka-raft.lift-quarantine</c> is on.</para>
/// </summary>
internal sealed class Associations : IExtension
{
    private const int MaxRemembered = 256;

    /// <summary>Every actor system that uses AkkaRaft has this actor, even while its server is down.</summary>
    private const string ListenerName = "akka-raft-associations";

    /// <summary>Real uids are never negative.</summary>
    private const int NoUid = -1;

    private readonly IRemoteActorRefProvider? _provider;
    private readonly ConcurrentDictionary<Address, bool> _established = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _associatedAt = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _renewedFor = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _endedHereAt = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _banned = new();
    private readonly ConcurrentDictionary<Address, int> _echoes = new();
    private readonly IScheduler _scheduler;
    private readonly IActorRef _listener = ActorRefs.Nobody;

    private Associations(ExtendedActorSystem system)
    {
        _scheduler = system.Scheduler;
        _provider = system.Provider as IRemoteActorRefProvider;
        if (_provider is not null)
        {
            _listener = system.SystemActorOf(Props.Create(() => new Listener(this)), ListenerName);
            LiftsBans = !_provider.GetType().Name.Contains("Cluster", StringComparison.Ordinal);
        }
    }

    public bool LiftsBans { get; set; }

    public static Associations Of(ActorSystem system) => system.WithExtension<Associations, Provider>();

    public bool IsEstablished(Address node) => _established.ContainsKey(node);

    public bool HasAliasOf(Address node) => _established.Keys.Any(other => NodeAddress.IsAlias(node, other));

    /// <summary>Replaces the association only if nothing at all arrives from the node, because other actors share it.</summary>
    public void NoteRequest(ContactGapWatch watch, Address node, TimeSpan now)
    {
        switch (watch.Asked(now, _echoes.GetValueOrDefault(node)))
        {
            case ContactGap.None:
                break;
            case ContactGap.Short:
                // Use a reference, because a node in untrusted mode drops selections.
                _provider?.ResolveActorRef($"{node}/system/{ListenerName}").Tell(new Identify(null), _listener);
                break;
            case var gap:
                Renew(node, gap);
                break;
        }
    }

    public bool Renew(Address node, ContactGap gap)
    {
        if (gap == ContactGap.None || !MayBeRenewed(node))
        {
            return false;
        }

        LiftBan(node);
        if (gap == ContactGap.Long && !IsEstablished(node))
        {
            return false;
        }

        End(node);
        return true;
    }

    /// <summary>
    /// Closes a one-way association: the node's messages arrive, but it reports that it receives no replies. Reports that arrive just after
    /// connecting are ignored, because they describe the previous connection.
    /// </summary>
    public bool RenewUnanswered(Address node, TimeSpan patience)
    {
        var now = _scheduler.HighResMonotonicClock;
        if (!MayBeRenewed(node) || IsWithin(_associatedAt, node, now, patience / 4) || IsWithin(_renewedFor, node, now, 2 * patience))
        {
            return false;
        }

        Remember(_renewedFor, node, now);
        LiftBan(node);
        End(node);
        return true;
    }

    private static bool IsWithin(ConcurrentDictionary<Address, TimeSpan> times, Address node, TimeSpan now, TimeSpan time) =>
        times.TryGetValue(node, out var before) && now - before < time;

    private static void Remember(ConcurrentDictionary<Address, TimeSpan> times, Address node, TimeSpan now)
    {
        if (times.Count >= MaxRemembered)
        {
            times.Clear();
        }

        times[node] = now;
    }

    private bool MayBeRenewed(Address node) => _provider is not null && node.HasGlobalScope && !_provider.HasAddress(node);

    private void LiftBan(Address node)
    {
        if (LiftsBans && _banned.TryRemove(node, out _))
        {
            _provider!.Quarantine(node, NoUid);
        }
    }

    private void End(Address node)
    {
        Remember(_endedHereAt, node, _scheduler.HighResMonotonicClock);
        _provider!.Quarantine(node, uid: null);
    }

    private sealed class Provider : ExtensionIdProvider<Associations>
    {
        public override Associations CreateExtension(ExtendedActorSystem system) => new(system);
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(Associations associations)
        {
            var established = associations._established;
            Receive<AssociatedEvent>(made =>
            {
                established[made.RemoteAddress] = true;
                associations._endedHereAt.TryRemove(made.RemoteAddress, out _);
                Remember(associations._associatedAt, made.RemoteAddress, associations._scheduler.HighResMonotonicClock);
            });

            // Messages that do not reach a node are answered too, but without a subject.
            Receive<ActorIdentity>(echo => Count(associations._echoes, echo.Subject.Path.Address), echo => echo.Subject is not null);
            Receive<ActorIdentity>(_ => { });
            Receive<QuarantinedEvent>(
                banned => Remember(associations._banned, banned.Address, associations._scheduler.HighResMonotonicClock),
                banned => banned.Uid != NoUid);
            Receive<DisassociatedEvent>(ended =>
            {
                established.TryRemove(ended.RemoteAddress, out _);
                Tell(associations, ended.RemoteAddress);
            });
            Receive<AssociationErrorEvent>(failed =>
            {
                if (failed.Cause.InnerException is AkkaProtocolException)
                {
                    // A connection existed, so the node is running, and either side may have banned the other.
                    Remember(associations._banned, failed.RemoteAddress, associations._scheduler.HighResMonotonicClock);
                }

                // A failed connection attempt does not mean that a process died: it may never have started.
                if (established.TryRemove(failed.RemoteAddress, out _))
                {
                    Tell(associations, failed.RemoteAddress);
                }
            });
        }

        private static void Count(ConcurrentDictionary<Address, int> echoes, Address node)
        {
            if (echoes.Count >= MaxRemembered)
            {
                echoes.Clear();
            }

            echoes.AddOrUpdate(node, 1, (_, count) => count + 1);
        }

        private static void Tell(Associations associations, Address node)
        {
            if (!associations._endedHereAt.ContainsKey(node))
            {
                Context.System.EventStream.Publish(new ConnectionEnded(node));
            }
        }

        protected override void PreStart()
        {
            Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
            Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
        }
    }
}

/// <summary>Published on the event stream when a connection ends that this system did not close. The peer may have died.</summary>
internal sealed record ConnectionEnded(Address Node);
