using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Tracks the address and last contact of each peer. It never uses DeathWatch, because a failed remote watch quarantines the node. Messages
/// go to the sender of the peer's last message, or to an actor selection if the peer has gone silent. A reference built from the path alone
/// would not work: the remote node caches the lookup, and keeps delivering to the old actor after a restart.
/// </summary>
internal sealed class PeerDirectory(
    IActorContext context, RaftSettings settings, ServerContext server, ClusterDiscovery? discovery, IInterceptor? interceptor)
    : IPeerDirectory
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long a member must be silent before it is reported as lost. This is long enough to rule out a restart.</summary>
    private static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(1);

    /// <summary>Limits the number of tracked non-members, because a sender can claim any name.</summary>
    private const int MaxUnknownNodes = 64;

    private readonly Dictionary<ServerId, Peer> _peers = [];
    private readonly AddressChoice _addresses = new();
    private readonly Associations _associations = Associations.Of(context.System, settings.LiftQuarantine);
    private readonly Courier _courier = Courier.Of(context.System);
    private ClusterConfiguration? _known;
    private FoundServers? _found;

    /// <summary>The protocol of this node, such as <c>akka.ssl.tcp</c>. The node can reach no address with another protocol.</summary>
    private string Protocol { get; } = ((ExtendedActorSystem)context.System).Provider.DefaultAddress.Protocol;

    public bool CarriesAnswers => true;

    public void WatchConnections() => context.System.EventStream.Subscribe(server.Self, typeof(ConnectionEnded));

    public string? AddressOf(ServerId id)
    {
        var logged = LoggedAddressOf(id);
        if (discovery is not null)
        {
            return _addresses.AddressOf(id, discovery.Found, logged);
        }

        return settings.UseConfiguredAddresses ? ConfiguredAddressOf(id) ?? logged : logged ?? ConfiguredAddressOf(id);
    }

    /// <summary>
    /// Returns this server's logged and actual addresses if they differ. With discovery it returns null, because discovery corrects the log
    /// itself.
    /// </summary>
    public (string Logged, string Actual)? OutdatedOwnAddress()
    {
        var id = settings.ServerId;
        if (discovery is not null || LoggedAddressOf(id) is not { } logged || ConfiguredAddressOf(id) is not { } actual)
        {
            return null;
        }

        return new RaftMember(id, logged).ContactPath == new RaftMember(id, actual).ContactPath ? null : (logged, actual);
    }

    public void Tell(ServerId id, object message, IActorRef sender)
    {
        var now = server.Now;
        if (PeerOf(id) is not { } peer || peer.TargetAt(now - settings.Protocol.ElectionTimeoutMax) is not { } target)
        {
            return;
        }

        var sent = (message as PeerMessage)?.Message;
        if (sent is AppendEntries or InstallSnapshot or PreVote or RequestVote or JoinRequest && peer.Address is { } address)
        {
            _associations.NoteRequest(peer.Watch, address, now);
            if (peer.LastContact < now - settings.ReconnectAfter)
            {
                DialResults.Of(context.System).Report(address);
            }

            // A server that is forming a cluster already logs which members it is waiting for.
            var isReportDue = peer.ReportedAt is null || now - peer.ReportedAt >= ReportInterval;
            if (sent is not JoinRequest && isReportDue && peer.Watch.UnresponsiveFor >= settings.ReconnectAfter)
            {
                peer.ReportedAt = now;
                server.Logger.Responds(server.CurrentTerm, id, peer.Watch.UnresponsiveFor);
            }
        }

        if (interceptor is not null)
        {
            interceptor.Intercept(new Transmission(settings.ServerId, id, message, target, sender));
        }
        else if (message is ClientMessage forwarded)
        {
            _courier.Tell(target, forwarded, forwarded.SizeBytes(), sender);
        }
        else
        {
            target.Tell(message, sender);
        }
    }

    public bool IsUnheard(ServerId id) => _peers.TryGetValue(id, out var peer) && peer.Watch.IsUnheard;

    /// <summary>Whether this sender may be the server with this id. Only the address of a member is checked.</summary>
    public bool MatchesSender(ServerId id, IActorRef sender)
    {
        var peer = PeerOf(id);
        var address = sender.Path.Address;
        if (address == peer?.Address || !server.Protocol.Configuration.IsMember(id))
        {
            return true;
        }

        // The member may have moved. With TLS, the transport admits its messages only from a member's certificate.
        if (discovery is not null && address.HasGlobalScope)
        {
            discovery.Senders[id] = address;
        }

        return peer is not { Address.HasGlobalScope: true } || address == peer.Trusted;
    }

    public void TrustAddress(ServerId id, IActorRef sender)
    {
        if (PeerOf(id) is { } peer)
        {
            peer.Trusted = sender.Path.Address;
        }
    }

    public bool RunsOnNode(ServerId id, Address node) => PeerOf(id)?.Address == node;

    /// <summary>Records a message from a peer, even a non-member: the entry that adds the peer may still be in flight.</summary>
    public void RecordContact(PeerMessage received, IActorRef sender)
    {
        var id = received.Message.From;
        var peer = PeerOf(id) ?? AddUnknownNode(id);
        if (sender.Path.Address == peer.Address)
        {
            _courier.NoteMember(sender.Path.Address, received.FormatOfSender);
        }

        if (peer.Watch.KeepsReporting(received.IsUnheard, server.Now))
        {
            _associations.RenewUnanswered(sender.Path.Address, settings.ReconnectAfter);
        }

        peer.RecordContact(sender, server.Now);
        if (peer.ReportedAt is not null)
        {
            peer.ReportedAt = null;
            server.Logger.Responds(server.CurrentTerm, id, null);
        }
    }

    /// <summary>Returns the members that do not respond. A follower returns none, because it does not contact all members.</summary>
    public IReadOnlyList<ServerId> Unresponsive() =>
        server.Protocol.Role == RaftRole.Follower ? [] : UnresponsiveSince(server.Now - (2 * settings.Protocol.ElectionTimeoutMax));

    public IReadOnlyList<ServerId> LostMembers() =>
        server.Protocol.Role == RaftRole.Leader && server.Now - server.RoleSince >= LostAfter
            ? UnresponsiveSince(server.Now - LostAfter)
            : [];

    public IReadOnlyList<RaftMember> Members() =>
        [.. server.Protocol.Configuration.Members.Select(member => new RaftMember(member, AddressOf(member) ?? ""))];

    private string? ConfiguredAddressOf(ServerId id) => settings.Members.FirstOrDefault(member => member.Id == id)?.Address;

    private string? LoggedAddressOf(ServerId id) =>
        server.Protocol.Configuration.Addresses.TryGetValue(id, out var logged) ? NodeAddress.WithProtocol(logged, Protocol) : null;

    private IReadOnlyList<ServerId> UnresponsiveSince(TimeSpan time) =>
    [
        .. server.Protocol.Configuration.Members
            .Where(id => id != settings.ServerId && (PeerOf(id)?.LastContact ?? TimeSpan.MinValue) < time),
    ];

    private Peer? PeerOf(ServerId id)
    {
        if (!ReferenceEquals(server.Protocol.Configuration, _known) || !ReferenceEquals(discovery?.Found, _found))
        {
            _known = server.Protocol.Configuration;
            _found = discovery?.Found;
            var members = Members().Concat(settings.Members).Where(member => member.Address.Length > 0);
            Relay.Of(context.System).SetPeers(server.Self, members.Select(member => member.ContactPath));
            foreach (var moved in _peers.Where(pair => AddressOf(pair.Key) is { } current && current != pair.Value.Where).ToList())
            {
                _peers.Remove(moved.Key);
            }
        }

        if (_peers.TryGetValue(id, out var known) || AddressOf(id) is not { } address)
        {
            return known;
        }

        var path = new RaftMember(id, address).ServerPath;
        var peer = new Peer(address, ActorPath.Parse(path), context.ActorSelection(path), settings.ReconnectAfter);
        context.System.EventStream.Publish(new ServerExpected(peer.Address!));
        _peers[id] = peer;
        return peer;
    }

    private Peer AddUnknownNode(ServerId id)
    {
        var unknownNodes = _peers.Where(pair => !server.Protocol.Configuration.IsMember(pair.Key)).ToList();
        if (unknownNodes.Count >= MaxUnknownNodes)
        {
            _peers.Remove(unknownNodes.MinBy(pair => pair.Value.LastContact).Key);
        }

        var unknown = new Peer(where: null, path: null, selection: null, settings.ReconnectAfter);
        _peers[id] = unknown;
        return unknown;
    }

    private sealed class Peer(string? where, ActorPath? path, ActorSelection? selection, TimeSpan timeout)
    {
        private IActorRef? _speaker;

        public string? Where => where;

        public Address? Address => path?.Address;

        /// <summary>The address from which the peer last spoke as the leader, or as a candidate with a newer log.</summary>
        public Address? Trusted { get; set; }

        public AssociationMonitor Watch { get; } = new(timeout);

        public TimeSpan LastContact { get; private set; } = TimeSpan.MinValue;

        public TimeSpan? ReportedAt { get; set; }

        public ICanTell? TargetAt(TimeSpan respondedSince) =>
            _speaker is not null && (selection is null || LastContact >= respondedSince) ? _speaker : selection;

        public void RecordContact(IActorRef sender, TimeSpan now)
        {
            LastContact = now;
            Watch.RecordContact();
            var isAtPath = path is null || (path.Address.HasGlobalScope && sender.Path.Elements.SequenceEqual(path.Elements));
            _speaker = isAtPath ? sender : null;
        }
    }
}
