using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>
/// Tracks Akka.Remote associations and replaces broken ones.
/// <para>When a second connection from a node arrives, Akka.Remote 1.5.75 stops reading the first, and never resumes. If the node has
/// already given up the second, because its handshake timed out, the link works in one direction only, and neither end reports an error.
/// So this class checks each link that has had a second, a failed or a lost connection, whichever actors use it. Akka.Cluster's join
/// depends on that, as do the user's actors. Servers and clients also report silent nodes with <see cref="NoteRequest"/>.</para>
/// <para>A quarantine with a uid does not end by itself. Akka.Remote can quarantine a healthy actor system in two cases: when
/// <c>quarantine-after-silence</c> expires, and when a node restarts and a connection from the old process is accepted after one from the
/// new process. An address has one quarantined uid at a time, so quarantining <see cref="NoUid"/> lifts the earlier quarantine.
/// Akka.Cluster needs downed nodes to stay quarantined, so there this happens only if <c>akka-raft.lift-quarantine</c> is on.</para>
/// <para>tests/Upstream/akka-remote-late-connection-quarantines-the-successor.sh reproduces the case of a restart.</para>
/// </summary>
internal sealed class Associations : IExtension
{
    /// <summary>The slowest link on which a large message arrives before its silence replaces the connection: 2 Mbit/s.</summary>
    public const int MinBytesPerSecond = 250_000;

    private const int MaxRemembered = 256;

    private const string ListenerName = "akka-raft-associations";

    /// <summary>A uid that matches no actor system, because real uids are never negative.</summary>
    private const int NoUid = -1;

    /// <summary>
    /// How many checks may go unanswered before a connection is replaced. Checks queue with the user's messages, so allow half the time
    /// after which a remote DeathWatch gives up.
    /// </summary>
    private const int MaxUnansweredChecks = 5;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long TCP may go on delivering an abandoned handshake. The node that gets it may not run AkkaRaft.</summary>
    private static readonly TimeSpan LatestHandshake = TimeSpan.FromMinutes(2);

    private readonly IRemoteActorRefProvider? _provider;
    private readonly Endpoints _endpoints;
    private readonly DialResults _dials;
    private readonly TimeSpan _handshakeTimeout;
    private readonly ConcurrentDictionary<Address, Connection> _connections = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _suspectedAt = new();
    private readonly ConcurrentDictionary<Address, bool> _established = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _associatedAt = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _renewedFor = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _endedHereAt = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _quarantined = new();
    private readonly ConcurrentDictionary<Address, int> _echoes = new();
    private readonly ConcurrentDictionary<Address, bool> _servers = new();
    private readonly ConcurrentDictionary<Address, (TimeSpan Until, int Echoes)> _transfers = new();
    private readonly ActorSystem _system;
    private readonly IActorRef _listener = ActorRefs.Nobody;

    private Associations(ExtendedActorSystem system)
    {
        _system = system;
        _provider = system.Provider as IRemoteActorRefProvider;
        _endpoints = new Endpoints(system);
        _dials = DialResults.Of(system);
        if (_provider is not null)
        {
            _handshakeTimeout = new AkkaProtocolSettings(_provider.RemoteSettings.Config).HandshakeTimeout;
            _listener = system.SystemActorOf(Props.Create(() => new Listener(this)), ListenerName);

            // Akka's own setting does not recognize a custom provider that is derived from that of Akka.Cluster.
            var hasCluster = system.Settings.HasCluster || _provider.GetType().Name.Contains("Cluster", StringComparison.Ordinal);
            LiftsQuarantines = !hasCluster;
            var limits = IdleEndpoints.Limits.For(_provider.RemoteSettings.RetryGateClosedFor);
            system.SystemActorOf(Props.Create(() => new IdleEndpoints(limits, hasCluster)), "akka-raft-idle-endpoints");
        }
    }

    public bool LiftsQuarantines { get; set; }

    private bool HasChecks => !_suspectedAt.IsEmpty || (_endpoints.NeedsVerifying && !_established.IsEmpty);

    private TimeSpan Now => _system.Scheduler.HighResMonotonicClock;

    public static Associations Of(ActorSystem system, bool liftQuarantines = false)
    {
        var associations = system.WithExtension<Associations, Provider>();
        if (liftQuarantines)
        {
            associations.LiftsQuarantines = true;
        }

        return associations;
    }

    public bool IsEstablished(Address node) => _established.ContainsKey(node);

    /// <summary>Returns a number that changes with each new connection to a node.</summary>
    public long ConnectionIdOf(Address node) => _associatedAt.GetValueOrDefault(node).Ticks;

    public bool HasAliasOf(Address node) => _established.Keys.Any(other => NodeAddress.IsAlias(node, other));

    /// <summary>The number of connection checks and of messages from clients that a node has answered.</summary>
    public int EchoesOf(Address node) => _echoes.GetValueOrDefault(node);

    /// <summary>Records an answer to any client of this system. On a full link, a check waits for seconds after their requests.</summary>
    public void NoteAnswer(Address node) => _echoes.AddOrUpdate(node, 1, static (_, echoes) => echoes + 1);

    /// <summary>Records that a large message to or from a node is under way. The node is silent until it has arrived.</summary>
    public void NoteTransfer(Address node, int bytes)
    {
        var until = Now + TimeSpan.FromSeconds((double)bytes / MinBytesPerSecond);
        var echoes = EchoesOf(node);

        // Without an answer in between, a series of large messages would keep a broken connection forever.
        if (!_transfers.TryGetValue(node, out var last) || (last.Echoes != echoes && last.Until < until))
        {
            Remember(_transfers, node, (until, echoes));
        }
    }

    /// <summary>Records a request to a node. Reconnects only if the whole node is silent: other actors share the connection.</summary>
    public void NoteRequest(AssociationMonitor watch, Address node, TimeSpan now)
    {
        if (MayBeTransferring(node))
        {
            return;
        }

        switch (watch.Asked(now, EchoesOf(node)))
        {
            case ContactGap.Short:
                Check(node);
                break;
            case ContactGap.Long:
                Renew(node);
                break;
        }
    }

    /// <summary>Sends a connection check. <see cref="EchoesOf"/> counts the answers.</summary>
    public void Check(Address node)
    {
        // Ask the guardian, which every actor system has: in a rolling deployment, the node may not run AkkaRaft yet.
        // Use a reference, because a node in untrusted mode drops selections.
        _provider?.ResolveActorRef($"{node}/user").Tell(new Identify(null), _listener);
    }

    /// <summary>Closes the connections to a silent node, and returns whether it did. A handshake is left to finish or time out.</summary>
    public bool Renew(Address node)
    {
        if (!MayBeRenewed(node))
        {
            return false;
        }

        LiftQuarantine(node);
        if (ConnectionTo(node) is not { } connection || connection.MayBeOpening(Now, _handshakeTimeout))
        {
            return false;
        }

        Close(node, connection, "requests or replies do not arrive");
        return true;
    }

    /// <summary>Closes a working connection to a balancer or a name, so that the next one may lead to another node.</summary>
    public void Redial(Address alias, string why)
    {
        if (ConnectionTo(alias) is { } connection)
        {
            _dials.Rotate(alias);
            Close(alias, connection, why);
        }
    }

    /// <summary>
    /// Closes a one-way association: the node's messages arrive, but it reports that it receives no replies. Reports that arrive just after
    /// connecting are ignored, because they describe the previous connection.
    /// </summary>
    public bool RenewUnanswered(Address node, TimeSpan timeout)
    {
        if (IsWithin(_associatedAt, node, timeout / 4) || IsWithin(_renewedFor, node, 2 * timeout) || !Renew(node))
        {
            return false;
        }

        Remember(_renewedFor, node, Now);
        return true;
    }

    public void LiftQuarantine(Address node)
    {
        if (LiftsQuarantines && _quarantined.TryRemove(node, out _))
        {
            _provider!.Quarantine(node, NoUid);
        }
    }

    /// <summary>Records that a node runs a server. Its quarantines are lifted at once, because no client may report its silence.</summary>
    public void NoteServer(Address node) => Remember(_servers, node, true);

    public bool HasServer(Address node) => _servers.ContainsKey(node);

    private bool MayBeTransferring(Address node) => _transfers.TryGetValue(node, out var transfer) && Now < transfer.Until;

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

    private bool MayBeRenewed(Address node) =>
        _provider is not null && node.HasGlobalScope && !_provider.HasAddress(node) && !ClientAddress.IsAssigned(node);

    private Connection? ConnectionTo(Address node)
    {
        if (_endpoints.ReaderFor(node) is not { } reader)
        {
            return null;
        }

        if (!_connections.TryGetValue(node, out var connection) || !connection.Reader.Equals(reader))
        {
            connection = new Connection(reader, _associatedAt.GetValueOrDefault(node, Now));
            Remember(_connections, node, connection);
        }

        return connection;
    }

    private void Close(Address node, Connection connection, string why)
    {
        BoundedLog.For(_system, typeof(Associations)).Info("Reconnecting to {Node}: {Why}", node, why);
        Remember(_endedHereAt, node, Now);
        _endpoints.Close(node, connection.Reader);
        _system.EventStream.Publish(new ConnectionClosed(node));
    }

    private void Suspect(Address node) => Remember(_suspectedAt, node, Now);

    private void CheckSuspects()
    {
        foreach (var node in _suspectedAt.Keys)
        {
            if (!IsWithin(_suspectedAt, node, LatestHandshake + _handshakeTimeout))
            {
                _suspectedAt.TryRemove(node, out _);
            }
            else if (ConnectionTo(node) is { } connection)
            {
                // Only an open connection is checked, because a check would otherwise connect to a node that nobody needs.
                CheckOrRenew(node, connection);
            }
        }
    }

    private void CheckOrRenew(Address node, Connection connection)
    {
        if (MayBeTransferring(node) || (connection.UnansweredChecks >= MaxUnansweredChecks && Renew(node)))
        {
            return;
        }

        connection.UnansweredChecks++;
        Check(node);
    }

    private void OnEvent(object message)
    {
        switch (message)
        {
            case AssociationEvent ofClient when ClientAddress.IsAssigned(ofClient.RemoteAddress):
                // Such an address has only one connection, so there is nothing to repair. Clients must not crowd members out.
                break;
            case AssociatedEvent made:
                if (IsEstablished(made.RemoteAddress))
                {
                    Suspect(made.RemoteAddress);
                }

                _transfers.TryRemove(made.RemoteAddress, out _);
                _endedHereAt.TryRemove(made.RemoteAddress, out _);
                Remember(_associatedAt, made.RemoteAddress, Now);
                _established[made.RemoteAddress] = true;
                _dials.OnAssociated(made.RemoteAddress);
                break;
            case ActorIdentity { Subject.Path.Address: { } node }:
                // Require a subject, because Akka answers an undeliverable Identify with an empty ActorIdentity.
                // See tests/Upstream/akka-remote-answers-identify-for-a-dead-node.sh.
                ConnectionTo(node)?.OnAnswer();
                Remember(_echoes, node, EchoesOf(node) + 1);
                break;
            case QuarantinedEvent quarantined when quarantined.Uid != NoUid:
                Remember(_quarantined, quarantined.Address, Now);
                if (HasServer(quarantined.Address))
                {
                    LiftQuarantine(quarantined.Address);
                }

                break;
            case AssociationEvent ended when ended is DisassociatedEvent or AssociationErrorEvent:
                Suspect(ended.RemoteAddress);
                _associatedAt.TryRemove(ended.RemoteAddress, out _);
                if (ended is AssociationErrorEvent { Cause.InnerException: AkkaProtocolException })
                {
                    // A connection existed, so the node is running, and either side may have quarantined the other.
                    Remember(_quarantined, ended.RemoteAddress, Now);
                }

                // A failed connection attempt does not mean that a process died: it may never have started.
                var wasConnected = _established.TryRemove(ended.RemoteAddress, out _) || ended is DisassociatedEvent;
                if (!wasConnected && !_dials.IsFedByTransport && ended is AssociationErrorEvent failed)
                {
                    _dials.OnFailed(failed.RemoteAddress, DialResults.Describe(failed.Cause));
                }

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

    private sealed record CheckDue : IDeadLetterSuppression;

    private sealed class Listener(Associations associations) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void OnReceive(object message)
        {
            if (message is CheckDue)
            {
                associations._endpoints.Verify(associations._established.Keys);
                associations.CheckSuspects();
            }
            else
            {
                associations.OnEvent(message);
            }

            ScheduleCheck();
        }

        protected override void PreStart()
        {
            Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
            Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));

            // The events of the links that exist already have been missed.
            foreach (var node in associations._endpoints.Nodes.Where(each => !ClientAddress.IsAssigned(each)))
            {
                associations.Suspect(node);
            }

            ScheduleCheck();
        }

        /// <summary>
        /// Schedules the next check with a single timer. A periodic timer would fill the mailbox while this node stalls, and its checks
        /// would count as unanswered.
        /// </summary>
        private void ScheduleCheck()
        {
            if (associations.HasChecks && !Timers.IsTimerActive(nameof(CheckDue)))
            {
                Timers.StartSingleTimer(nameof(CheckDue), new CheckDue(), CheckInterval);
            }
        }
    }
}

/// <summary>
/// A connection has ended, and this system did not close it. This is published on the event stream. The peer may have died.
/// </summary>
internal sealed record ConnectionEnded(Address Node);

/// <summary>This system has closed a silent connection, in order to replace it. This is published on the event stream.</summary>
internal sealed record ConnectionClosed(Address Node);
