using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Peers;

internal sealed class PeerTransport(RaftSettings settings, ServerCore server, PeerDirectory directory, ServerJournal journal)
{
    private readonly List<PeerMessage> _heldVotes = [];
    private (ServerId Leader, Term Term, TimeSpan At) _leaderContact;
    private (ServerId Leader, Term Term)? _lost;

    public PeerDirectory Directory => directory;

    public MessageFilter Filter { get; } = new(settings, server, directory);

    /// <summary>The longest gap between the leader's messages, which shows how close a follower came to an election.</summary>
    public TimeSpan LongestContactGap { get; private set; }

    public StartCheck StartCheck
    {
        get => field ?? throw new InvalidOperationException("The server has not read its journal yet.");
        set;
    }

    public void Send(RaftMessage message)
    {
        var peerMessage = new PeerMessage(settings.ClusterId, message)
        {
            Incarnation = journal.Incarnation,
            Start = StartCheck.Start,
            History = server.History,
            IsUnheard = directory.IsUnheard(message.To),
            TraceParent = server.Diagnostics.Traces.TraceParentOf(message),
        };
        server.Diagnostics.Sent(message);
        CrashPoint.Reached(CrashPoint.BeforeSend);
        directory.Tell(message.To, peerMessage, server.Self);
        CrashPoint.Reached(CrashPoint.AfterSend);
    }

    /// <summary>Whether every role must pass the message to the core, which checks its term (Raft paper, section 5.1) and sender.</summary>
    public bool ConcernsEveryRole(PeerMessage received) =>
        received.Message is JoinRequest or JoinReply
        || received.Message.Term != server.CurrentTerm
        || received.History != server.History
        || received.Incarnation != server.Configuration.Incarnations.GetValueOrDefault(received.Message.From);

    public void Deliver(PeerMessage peerMessage)
    {
        var (message, now) = (peerMessage.Message, server.Now);
        if (message is AppendEntries or InstallSnapshot)
        {
            var longest = now - _leaderContact.At > LongestContactGap ? now - _leaderContact.At : LongestContactGap;
            LongestContactGap = _leaderContact.Term == message.Term && _leaderContact.Leader == message.From ? longest : TimeSpan.Zero;
            _leaderContact = (message.From, message.Term, now);
        }

        var received = new MessageReceived(now, message) { Incarnation = peerMessage.Incarnation, History = peerMessage.History };
        if (RaftTracing.Read(peerMessage.TraceParent) is not { } trace)
        {
            server.Step(received);
            return;
        }

        // Attribute the writes of this step to the message's trace.
        server.Diagnostics.Traces.Begin([trace]);
        server.Step(received);
        server.Diagnostics.Traces.End();
    }

    public void OnConnectionEnded(ConnectionEnded ended)
    {
        if (server.Leader is { } leader && leader != server.Id && directory.IsOn(leader, ended.Node))
        {
            if (_lost != (leader, server.CurrentTerm))
            {
                // Akka.Remote reports a disconnect more than once.
                server.Log.LosesLeader(server.CurrentTerm, leader);
                _lost = (leader, server.CurrentTerm);
            }

            server.Step(new PeerDisconnected(server.Now, leader));
        }
    }

    public bool AcceptsFrom(PeerMessage peerMessage, IActorRef sender)
    {
        var message = peerMessage.Message;
        if (!Filter.AcceptsFrom(peerMessage, sender, MayComeFromStranger(message)))
        {
            return false;
        }

        directory.RecordContact(message.From, sender, peerMessage.IsUnheard);
        return PassesStartCheck(peerMessage, sender);
    }

    /// <summary>
    /// Whether to accept the message from a non-member. The sender may be a new member that is not in this server's log yet, and an
    /// election may depend on it (dissertation, section 4.2.3). StartAcknowledged must be accepted too: until a peer sends it, that peer's
    /// other messages are ignored.
    /// </summary>
    private static bool MayComeFromStranger(RaftMessage message) =>
        message is AppendEntries or InstallSnapshot or PreVote or RequestVote or TimeoutNow
            or StartAnnounced or StartAcknowledged or JoinRequest or JoinReply;

    private bool PassesStartCheck(PeerMessage peerMessage, IActorRef sender)
    {
        var reception = StartCheck.Receive(peerMessage.Message, peerMessage.Incarnation, peerMessage.Start);
        if (reception.Proof is { } proof)
        {
            server.Refuse(
                "akka-raft.journal-plugin-id",
                $"'{settings.JournalPluginId}'",
                $"{proof}. The data directory is an outdated copy. Restore the latest one. If there is none, move this one"
                + " aside and start the server with an empty data directory: it gets its data from the other members. Writes that exist"
                + " only on this server will be lost");
        }

        if (reception.Reply is { } reply)
        {
            Send(reply);
        }

        if (!reception.IsInput)
        {
            HoldOrReleaseVote(peerMessage, reception, sender);
        }

        return reception.IsInput;
    }

    /// <summary>
    /// Holds a RequestVote or its reply until the sender has answered <c>StartCheck</c>, because neither message is resent. A vote can
    /// arrive that early if this server did not know the sender's name or address at startup.
    /// </summary>
    private void HoldOrReleaseVote(PeerMessage peerMessage, Reception reception, IActorRef sender)
    {
        var from = peerMessage.Message.From;
        if (peerMessage.Message is RequestVote or RequestVoteReply && reception.Reply is StartAnnounced)
        {
            // Hold one message per member, and only one for all non-members, because a sender can claim any name.
            _heldVotes.RemoveAll(held => held.Message.From == from || !server.Configuration.IsMember(held.Message.From));
            _heldVotes.Add(peerMessage);
        }
        else if (_heldVotes.Find(held => held.Message.From == from) is { } vote && StartCheck.IsAnsweredBy([from]))
        {
            server.Self.Tell(vote, sender);
            _heldVotes.Remove(vote);
        }
    }
}

internal sealed record PeerMessage(string ClusterId, RaftMessage Message) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>Identifies the sender's data directory.</summary>
    public long Incarnation { get; init; }

    /// <summary>Identifies the sender's current run.</summary>
    public long Start { get; init; }

    public long History { get; init; }

    /// <summary>True if the sender's recent requests to this receiver got no reply.</summary>
    public bool IsUnheard { get; init; }

    public int Version { get; init; } = ProtocolVersion.Current;

    public string? TraceParent { get; init; }
}

internal sealed class MessageFilter(RaftSettings settings, ServerCore server, PeerDirectory directory)
{
    public long Dropped { get; private set; }

    public bool AcceptsFrom(PeerMessage message, IActorRef sender, bool mayBeStranger) => Accepts(
        message.Version > ProtocolVersion.Current
            ? $"from {message.Message.From} in version {message.Version} of the protocol:"
                + $" this server supports up to version {ProtocolVersion.Current}; upgrade it"
            : WhyDropped(message.ClusterId, message.Message.From, message.Message.To, sender, mayBeStranger));

    public bool Accepts(Forwarding forwarding) => Accepts(
        WhyDropped(forwarding.ClusterId, forwarding.From, forwarding.To, sender: null, mayBeStranger: false));

    private bool Accepts(string? whyDropped)
    {
        if (whyDropped is not null && long.IsPow2(++Dropped))
        {
            server.Log.Dropped(server.CurrentTerm, whyDropped, Dropped);
        }

        return whyDropped is null;
    }

    private string? WhyDropped(string clusterId, ServerId from, ServerId to, IActorRef? sender, bool mayBeStranger) => sender switch
    {
        _ when clusterId != settings.ClusterId => $"from cluster '{clusterId}'",
        _ when to != settings.ServerId => $"for {to}",
        _ when to == from || !(mayBeStranger || server.Configuration.IsMember(from)) => $"from {from}, which is not a peer",
        not null when !directory.IsAt(from, sender) => $"that claims to be from {from} but came from {sender.Path}",
        _ => null,
    };
}

/// <summary>
/// Tracks the address and last contact of each peer. It never uses DeathWatch, because a failed remote watch quarantines the node. Messages
/// go to the sender of the peer's last message, or to an actor selection if the peer has gone silent. A reference built from the path alone
/// would not work: the remote node caches the lookup, and keeps delivering to the old actor after a restart.
/// </summary>
internal sealed class PeerDirectory(IActorContext context, RaftSettings settings, ServerCore server, ClusterDiscovery? discovery)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long a member must be silent before it is reported as lost. This is long enough to rule out a restart.</summary>
    private static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(1);

    /// <summary>Limits the number of tracked non-members, because a sender can claim any name.</summary>
    private const int MaxStrangers = 64;

    private readonly Dictionary<ServerId, Peer> _peers = [];
    private readonly Associations _associations = Associations.Of(context.System, settings.LiftQuarantine);
    private ClusterConfiguration? _known;
    private FoundServers? _found;

    /// <summary>The protocol of this node, such as <c>akka.ssl.tcp</c>. It can reach no other.</summary>
    public string Protocol { get; } = ((ExtendedActorSystem)context.System).Provider.DefaultAddress.Protocol;

    public string? AddressOf(ServerId id)
    {
        var logged = LoggedAddressOf(id);
        if (discovery is not null)
        {
            return discovery.Found.AddressOf(id, logged);
        }

        return settings.UseConfiguredAddresses ? ConfiguredAddressOf(id) ?? logged : logged ?? ConfiguredAddressOf(id);
    }

    /// <summary>Returns both addresses if the log has another one for this server than it listens at. Discovery corrects that itself.</summary>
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

            // A server that is forming a cluster already logs which members it is waiting for.
            if (sent is not JoinRequest && peer.Watch.UnresponsiveFor >= settings.ReconnectAfter
                && !(now - peer.ReportedAt < ReportInterval))
            {
                peer.ReportedAt = now;
                server.Log.Responds(server.CurrentTerm, id, peer.Watch.UnresponsiveFor);
            }
        }

        if (settings.Interceptor is { } interceptor)
        {
            interceptor.Intercept(new Transmission(settings.ServerId, id, message, target, sender));
        }
        else
        {
            target.Tell(message, sender);
        }
    }

    public bool IsUnheard(ServerId id) => _peers.TryGetValue(id, out var peer) && peer.Watch.IsUnheard;

    public bool IsAt(ServerId id, IActorRef sender) =>
        PeerOf(id)?.Address is not { HasGlobalScope: true } address || address == sender.Path.Address || !server.Configuration.IsMember(id);

    public bool IsOn(ServerId id, Address node) => PeerOf(id)?.Address == node;

    /// <summary>Records a message from a peer, even a non-member: the entry that adds the peer may still be in flight.</summary>
    public void RecordContact(ServerId id, IActorRef sender, bool reportsNoReplies)
    {
        var peer = PeerOf(id) ?? AddStranger(id);
        if (peer.Watch.KeepsReporting(reportsNoReplies, server.Now))
        {
            _associations.RenewUnanswered(sender.Path.Address, settings.ReconnectAfter);
        }

        peer.RecordContact(sender, server.Now);
        if (peer.ReportedAt is not null)
        {
            peer.ReportedAt = null;
            server.Log.Responds(server.CurrentTerm, id, null);
        }
    }

    /// <summary>Returns the members that do not respond. A follower returns none, because it does not contact all members.</summary>
    public IReadOnlyList<ServerId> Unresponsive() =>
        server.Role == RaftRole.Follower ? [] : UnresponsiveSince(server.Now - (2 * settings.Protocol.ElectionTimeoutMax));

    public IReadOnlyList<ServerId> Lost() =>
        server.Role == RaftRole.Leader && server.Now - server.RoleSince >= LostAfter ? UnresponsiveSince(server.Now - LostAfter) : [];

    public IReadOnlyList<RaftMember> Members() =>
        [.. server.Configuration.Members.Select(member => new RaftMember(member, AddressOf(member) ?? ""))];

    private string? ConfiguredAddressOf(ServerId id) => settings.Members.FirstOrDefault(member => member.Id == id)?.Address;

    private string? LoggedAddressOf(ServerId id) =>
        server.Configuration.Addresses.TryGetValue(id, out var logged) ? NodeAddress.WithProtocol(logged, Protocol) : null;

    private IReadOnlyList<ServerId> UnresponsiveSince(TimeSpan time) =>
        [.. server.Configuration.Members.Where(id => id != settings.ServerId && (PeerOf(id)?.LastContact ?? TimeSpan.MinValue) < time)];

    private Peer? PeerOf(ServerId id)
    {
        if (!ReferenceEquals(server.Configuration, _known) || !ReferenceEquals(discovery?.Found, _found))
        {
            (_known, _found) = (server.Configuration, discovery?.Found);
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
        return _peers[id] = new Peer(address, ActorPath.Parse(path), context.ActorSelection(path), settings.ReconnectAfter);
    }

    private Peer AddStranger(ServerId id)
    {
        var strangers = _peers.Where(pair => !server.Configuration.IsMember(pair.Key)).ToList();
        if (strangers.Count >= MaxStrangers)
        {
            _peers.Remove(strangers.MinBy(pair => pair.Value.LastContact).Key);
        }

        return _peers[id] = new Peer(null, null, null, settings.ReconnectAfter);
    }

    private sealed class Peer(string? where, ActorPath? path, ActorSelection? selection, TimeSpan patience)
    {
        private IActorRef? _speaker;

        public string? Where => where;

        public Address? Address => path?.Address;

        public ContactGapWatch Watch { get; } = new(patience);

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
