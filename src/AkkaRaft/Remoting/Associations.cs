using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Transport;
using AkkaRaft.Settings;

namespace AkkaRaft.Remoting;

/// <summary>
/// Tracks Akka.Remote associations and replaces broken ones.
/// <para>Akka.Remote 1.5.75 has no command to close one association, so this class quarantines the address without a uid. That stops the
/// endpoints and gates the address for <c>retry-gate-closed-for</c>, but bans nothing. Stopping an endpoint during its handshake leaks a
/// connection that the peer may keep writing to, so this class lets <c>handshake-timeout</c> close such endpoints.</para>
/// <para>A quarantine with a uid bans the actor system that has that uid. Akka.Remote can ban a healthy system in two cases: when
/// <c>quarantine-after-silence</c> expires, and when a node restarts and a connection from the old process is accepted after one from the
/// new process. An address has one banned uid at a time, so banning <see cref="NoUid"/> lifts the ban. Akka.Cluster needs downed nodes to
/// stay banned, so with Akka.Cluster a ban is lifted only if <c>akka-raft.lift-quarantine</c> is on.</para>
/// </summary>
internal sealed class Associations : IExtension
{
    private const int MaxRemembered = 256;

    /// <summary>Do not rename this actor: nodes with an earlier version send their connection checks to it.</summary>
    private const string ListenerName = "akka-raft-associations";

    /// <summary>A uid that matches no actor system, because real uids are never negative.</summary>
    private const int NoUid = -1;

    private readonly IRemoteActorRefProvider? _provider;
    private readonly ConcurrentDictionary<Address, bool> _established = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _associatedAt = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _renewedFor = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _endedHereAt = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _banned = new();
    private readonly ConcurrentDictionary<Address, int> _echoes = new();
    private readonly ActorSystem _system;
    private readonly IActorRef _listener = ActorRefs.Nobody;

    private Associations(ExtendedActorSystem system)
    {
        _system = system;
        _provider = system.Provider as IRemoteActorRefProvider;
        if (_provider is not null)
        {
            _listener = system.SystemActorOf(Props.Create(() => new Listener(this)), ListenerName);
            LiftsBans = !_provider.GetType().Name.Contains("Cluster", StringComparison.Ordinal);
        }
    }

    public bool LiftsBans { get; set; }

    private TimeSpan Now => _system.Scheduler.HighResMonotonicClock;

    public static Associations Of(ActorSystem system, bool liftBans = false)
    {
        var associations = system.WithExtension<Associations, Provider>();
        if (liftBans)
        {
            associations.LiftsBans = true;
        }

        return associations;
    }

    public bool IsEstablished(Address node) => _established.ContainsKey(node);

    public bool HasAliasOf(Address node) => _established.Keys.Any(other => NodeAddress.IsAlias(node, other));

    /// <summary>The number of connection checks that a node has answered.</summary>
    public int EchoesOf(Address node) => _echoes.GetValueOrDefault(node);

    /// <summary>Records a request to a node. Reconnects only if the whole node is silent: other actors share the connection.</summary>
    public void NoteRequest(ContactGapWatch watch, Address node, TimeSpan now)
    {
        switch (watch.Asked(now, EchoesOf(node)))
        {
            case ContactGap.Short:
                // Ask the guardian, which every actor system has: in a rolling deployment, the node may not run AkkaRaft yet.
                // Use a reference, because a node in untrusted mode drops selections.
                _provider?.ResolveActorRef($"{node}/user").Tell(new Identify(null), _listener);
                break;
            case not ContactGap.None and var gap:
                Renew(node, gap);
                break;
        }
    }

    public bool Renew(Address node, ContactGap gap)
    {
        if (!MayBeRenewed(node))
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
        if (!MayBeRenewed(node) || IsWithin(_associatedAt, node, patience / 4) || IsWithin(_renewedFor, node, 2 * patience))
        {
            return false;
        }

        Remember(_renewedFor, node, Now);
        LiftBan(node);
        End(node);
        return true;
    }

    private bool IsWithin(ConcurrentDictionary<Address, TimeSpan> times, Address node, TimeSpan time) =>
        times.TryGetValue(node, out var before) && Now - before < time;

    private static void Remember<T>(ConcurrentDictionary<Address, T> values, Address node, T value)
    {
        if (values.Count >= MaxRemembered)
        {
            values.Clear();
        }

        values[node] = value;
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
        Remember(_endedHereAt, node, Now);
        _provider!.Quarantine(node, uid: null);
    }

    private void OnEvent(object message)
    {
        switch (message)
        {
            case AssociatedEvent made:
                _endedHereAt.TryRemove(made.RemoteAddress, out _);
                Remember(_associatedAt, made.RemoteAddress, Now);
                _established[made.RemoteAddress] = true;
                break;
            case ActorIdentity { Subject.Path.Address: { } node }:
                // Require a subject, because Akka answers an undeliverable Identify with an empty ActorIdentity.
                Remember(_echoes, node, EchoesOf(node) + 1);
                break;
            case QuarantinedEvent banned when banned.Uid != NoUid:
                Remember(_banned, banned.Address, Now);
                break;
            case AssociationEvent ended when ended is DisassociatedEvent or AssociationErrorEvent:
                if (ended is AssociationErrorEvent { Cause.InnerException: AkkaProtocolException })
                {
                    // A connection existed, so the node is running, and either side may have banned the other.
                    Remember(_banned, ended.RemoteAddress, Now);
                }

                // A failed connection attempt does not mean that a process died: it may never have started.
                var wasConnected = _established.TryRemove(ended.RemoteAddress, out _) || ended is DisassociatedEvent;
                if (wasConnected && !_endedHereAt.ContainsKey(ended.RemoteAddress))
                {
                    _system.EventStream.Publish(new ConnectionEnded(ended.RemoteAddress));
                }

                break;
        }
    }

    private sealed class Provider : ExtensionIdProvider<Associations>
    {
        public override Associations CreateExtension(ExtendedActorSystem system) => new(system);
    }

    private sealed class Listener(Associations associations) : UntypedActor
    {
        protected override void OnReceive(object message) => associations.OnEvent(message);

        protected override void PreStart()
        {
            Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
            Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
        }
    }
}

/// <summary>Published on the event stream when a connection ends, unless this system closed it. The peer may have died.</summary>
internal sealed record ConnectionEnded(Address Node);
