using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Client;

/// <summary>The client's contact points, and the members that they reported.</summary>
internal sealed class Contacts : IServerView
{
    private const int MaxContacts = 64;

    /// <summary>How long the client skips contact points that are not members, after a member has answered.</summary>
    private static readonly TimeSpan MembersSuffice = TimeSpan.FromSeconds(2);

    private readonly IActorContext _context;
    private readonly IServerNodes? _nodes;
    private readonly string _serverPath;
    private readonly TimeSpan _reconnectAfter;
    private readonly Associations _associations;
    private readonly Courier _courier;
    private readonly DialResults _dials;
    private readonly Routes _routes;
    private readonly AssociationMonitor _leaderless;
    private readonly Address _ownAddress;
    private readonly bool _hasGivenGateway;
    private readonly Dictionary<string, Contact> _byPath = [];

    private TimeSpan? _memberAnsweredAt;
    private int _nextToRead;
    private bool _isOnMember;

    public Contacts(
        IActorContext context, IEnumerable<string> contactPaths, IServerNodes? nodes, RaftClientSettings settings, KnownLeader leader)
    {
        _context = context;
        _nodes = nodes;
        _serverPath = NamedSettings.PathOf(settings.StateMachine);
        _reconnectAfter = settings.ReconnectAfter;
        ClusterId = settings.ClusterId;
        Leader = leader;
        _associations = Associations.Of(context.System);
        _associations.LiftsQuarantines |= settings.LiftQuarantine;
        _courier = Courier.Of(context.System);
        _dials = DialResults.Of(context.System);
        _routes = new Routes(settings.Gateway);

        // Closing a working connection loses the messages of other actors, and does not help if no node has a leader. So back off further.
        _leaderless = new AssociationMonitor(settings.ReconnectAfter, maxFactor: 8);
        _hasGivenGateway = settings.Gateway is not null;
        _ownAddress = ((ExtendedActorSystem)context.System).Provider.DefaultAddress;
        foreach (var path in contactPaths)
        {
            Add(path).IsGiven = true;
        }
    }

    public string ClusterId { get; private set; }

    public KnownLeader Leader { get; }

    public string? First => _byPath.Keys.FirstOrDefault();

    public bool AreAllForeign => _nodes is null && _byPath.Values.All(contact => contact.OtherCluster is not null);

    public string? WhyNobody => _byPath.Count == 0 ? _nodes?.WhyNone : null;

    /// <summary>Whether it is still unknown if a server can be reached directly. A request that is sent to it now could be lost.</summary>
    public bool IsUntried(string path) => Add(path) is { HeardAt: null } contact && MayBeRelayed(contact);

    /// <summary>Chooses the route for a message that is sent to a server now.</summary>
    public ServerTarget TargetOf(string path, TimeSpan now)
    {
        var contact = Add(path);
        return MayBeRelayed(contact) && _routes.GatewayTo(contact.Address, now) is { } gateway
            ? new ServerTarget(Relay.At(gateway, _context.System), gateway, path)
            : new ServerTarget(contact.Target);
    }

    /// <summary>Sends requests, or a check of them. They arrive in the order of these calls.</summary>
    public void Send(ServerTarget server, ClientMessage message) =>
        _courier.Tell(server.Target, server.Wrap(message), message.SizeBytes(), _context.Self);

    /// <inheritdoc cref="Associations.NoteTransfer" />
    public void NoteTransfer(AnswerSource source, int bytes) => _associations.NoteTransfer(source.Sender.Path.Address, bytes);

    /// <summary>Sends a request that is safe to repeat. Returns whether it has tried the server's own address.</summary>
    public bool Send(string path, ServerRequest request, TimeSpan now)
    {
        var recipient = TargetOf(path, now);
        recipient.Tell(request, _context.Self);
        if (recipient.Gateway is not null && _routes.IsWorthDialing(AddressOf(path), now))
        {
            Add(path).Target.Tell(request is GetStatus ? request : new GetStatus(), _context.Self);
            return true;
        }

        return recipient.Gateway is null;
    }

    public void OnConnectionEnded(Address address) => _routes.OnConnectionEnded(address);

    public Address AddressOf(string path) => Add(path).Address;

    public TimeSpan? HeardAt(string path) => _byPath.GetValueOrDefault(path)?.HeardAt;

    /// <summary>Refreshes discovered contact points. Keeps the old ones if discovery finds none.</summary>
    private void Discover()
    {
        var found = (_nodes?.Current() ?? []).Take(MaxContacts)
            .Select(node => $"{node.Address}{_serverPath}").ToHashSet();
        if (found.Count == 0)
        {
            return;
        }

        foreach (var (path, contact) in _byPath)
        {
            contact.IsGiven = found.Contains(path);
            if (!contact.IsGiven && !contact.IsMember)
            {
                Remove(path);
            }
        }

        foreach (var path in found)
        {
            Add(path).IsGiven = true;
        }
    }

    /// <summary>
    /// Asks the contacts for their status. While members are answering, contact points outside the member list are skipped: one may be a
    /// second address for a member's node, and sending to it would break the Akka.Remote association with that node.
    /// </summary>
    public void AskForStatus(TimeSpan now, string? only)
    {
        Discover();
        var membersSuffice = now - _memberAnsweredAt < MembersSuffice;
        var useful = _byPath.Values.Where(contact => contact.IsMember || (!membersSuffice && !_associations.HasAliasOf(contact.Address)));
        var asked = only is null ? useful : [Add(only)];
        foreach (var contact in asked)
        {
            contact.AskedAt = now;
            var isDirect = Send(contact.Path, new GetStatus { IsUnheard = contact.Watch.IsUnheard }, now);
            if (isDirect && (contact.IsMember || contact.HeardAt is not null || _memberAnsweredAt is null))
            {
                _associations.NoteRequest(contact.Watch, contact.Address, now);
            }
        }
    }

    /// <summary>
    /// Lifts the quarantine of a server that the caller names. That server may not be a member, and then no probe would find out that it is
    /// quarantined.
    /// </summary>
    public void LiftQuarantine(string path) => _associations.LiftQuarantine(Add(path).Address);

    /// <summary>Whether a server belongs to the client's cluster. If no cluster id is configured, the first answer sets it.</summary>
    public bool IsOfCluster(string clusterId, ActorPath server)
    {
        if (ClusterId.Length == 0)
        {
            ClusterId = clusterId;
        }

        var isForeign = clusterId != ClusterId;
        if (!isForeign && _byPath.Values.All(contact => contact.OtherCluster is null))
        {
            return true;
        }

        var from = server.ToStringWithAddress(_ownAddress);
        foreach (var (path, contact) in _byPath.Where(
            pair => from == pair.Key || from.StartsWith($"{pair.Key}/", StringComparison.Ordinal)))
        {
            if (isForeign && contact.OtherCluster != clusterId)
            {
                BoundedLog.For(_context).Warning(
                    "{0} belongs to the cluster '{1}', but this client uses '{2}'. Ignoring it.", path, clusterId, ClusterId);
            }

            contact.OtherCluster = isForeign ? clusterId : null;
            if (isForeign && path == Leader.Path)
            {
                Leader.Forget();
            }
        }

        return !isForeign;
    }

    /// <summary>Records an answer, and returns whether earlier ones may have been lost between its server and a gateway.</summary>
    public bool RecordContact(AnswerSource source, TimeSpan now)
    {
        foreach (var contact in _byPath.Values.Where(contact => contact.Address == source.Server.Address))
        {
            contact.HeardAt = now;
        }

        var address = source.Sender.Path.Address;
        foreach (var contact in _byPath.Values.Where(contact => contact.Address == address))
        {
            contact.Watch.RecordContact();
            _associations.NoteAnswer(address);
            if (contact.IsMember)
            {
                _memberAnsweredAt = now;
            }
        }

        return _routes.OnAnswer(source.Server.Address, source.Link);
    }

    /// <summary>Whether a member's address has led to another node, as an outdated name does.</summary>
    public bool IsMisdirected(RaftStatus status, AnswerSource source) =>
        source.IsAliasOf(status) && _byPath.Values.Any(contact => contact.IsMember && contact.Address == source.Server.Address);

    /// <summary>Picks the server for a local read, preferring responsive ones. Each retry moves to the next server.</summary>
    public string PathToRead(int tries)
    {
        if (tries > 0)
        {
            _nextToRead++;
        }

        var responsive = _byPath.Where(pair => pair.Value is { AskedAt: null, OtherCluster: null }).Select(pair => pair.Key).ToList();
        var paths = responsive.Count > 0 ? responsive : [.. _byPath.Keys];
        return paths[_nextToRead % paths.Count];
    }

    /// <summary>Moves local reads to the next server, unless they have already left this one.</summary>
    public void StopReadingFrom(string path)
    {
        if (_byPath.ContainsKey(path) && PathToRead(tries: 0) == path)
        {
            _nextToRead++;
        }
    }

    public void OnStatus(RaftStatus status, AnswerSource source)
    {
        // A server may know a member's name before it knows its address.
        var members = status.Members.Where(member => member.Address.Length > 0).ToList();
        foreach (var member in members.TakeWhile(_ => _byPath.Count < MaxContacts))
        {
            Add(member.ContactPath);
        }

        // A server that is catching up may report an old membership with the current term.
        if (Leader.AcceptHistory(status.History) && members.Count > 0 && status.CommitIndex >= Leader.MembersAsOf)
        {
            Leader.MembersAsOf = status.CommitIndex;
            ForgetFormerMembers(members);
        }

        var sender = members.Find(member => member.Id == status.Server);
        var dialed = _byPath.Values.FirstOrDefault(contact => contact.Address == source.Server.Address);
        if (sender is not null)
        {
            _byPath.GetValueOrDefault(sender.ContactPath)?.AskedAt = null;
        }

        // A forwarded port to a member can serve local reads too.
        if (sender is not null && source.IsAliasOf(status) && dialed is { IsMember: false })
        {
            dialed.AskedAt = null;
        }

        // Only a direct answer from the client's own history makes a contact a gateway.
        if (dialed is not null && source.Link is null && Leader.AcceptHistory(status.History)
            && Address.TryParse(status.Address, out var node))
        {
            _routes.OnReached(dialed.Address, node);
        }

        Leader.LastAnswer = status.Server;
        if (status.DownReason is null && Leader.AcceptHistory(status.History))
        {
            var address = members.Find(member => member.Id == status.Leader)?.Address;
            Leader.Learn(status.Server, status.Term, status.Leader, address, status.UnresponsiveMembers);
        }
    }

    /// <summary>
    /// Reconnects to a balancer whose node keeps having no leader. That node may be cut off from the others, and still answer this client.
    /// </summary>
    /// <remarks>
    /// The node does not close the connection itself, because only the client knows whether it needs a leader. A backup does not.
    /// </remarks>
    public void LeaveLeaderlessNode(RaftStatus status, TimeSpan now)
    {
        var alias = Address.TryParse(status.Address, out var node) ? _routes.AliasOf(node) : null;

        // A node without a leader is still useful while it relays the leader's answers.
        if (status.Role == RaftRole.Leader || (alias is not null && status.Leader is not null))
        {
            _leaderless.RecordContact();
        }
        else if (alias is not null && _leaderless.Asked(now, echoes: 0) == ContactGap.Long)
        {
            _associations.Redial(alias, $"it leads to {status.Server}, which has no leader");
        }
    }

    public void OnFailure(Answers answers, FailureAnswer answer)
    {
        if (Leader.AcceptHistory(answers.History))
        {
            Leader.Learn(answers.Server, answer.Failure.Term, answer.Failure.Leader, answer.LeaderAddress, answer.UnresponsiveMembers);
        }
    }

    public RequestDiagnostics Diagnostics(TimeSpan askedAt, TimeSpan now)
    {
        // Report only contacts that failed to answer a recent probe. The others may have recovered.
        var unanswered = _byPath.Values
            .Where(contact => contact.AskedAt >= askedAt - MembersSuffice && !HasAnsweredSinceProbe(contact))
            .Select(contact => contact.Path);
        var unresponsive = Leader.UnresponsiveMembers.Select(member => member.Value);
        return new RequestDiagnostics(Leader.LastAnswer, Leader.Term, Leader.Id, [.. unanswered, .. unresponsive], now - askedAt)
        {
            ConnectionFailures = [.. _byPath.Values.SelectMany(contact => ConnectionFailuresOf(contact, now))],
            WrongClusterErrors =
            [
                .. from pair in _byPath
                   where pair.Value.OtherCluster is not null
                   select $"{pair.Key} belongs to the cluster '{pair.Value.OtherCluster}', not '{ClusterId}'",
            ],
        };
    }

    /// <summary>A request's answer can overtake that of a probe. Servers in one process share an address, so the path must match.</summary>
    private bool HasAnsweredSinceProbe(Contact contact) => contact.HeardAt >= contact.AskedAt && contact.Path == Leader.LastAnswerPath;

    private IReadOnlyList<string> ConnectionFailuresOf(Contact contact, TimeSpan now)
    {
        // Akka's own transport does not show the handshake, which says where an address leads.
        var address = contact.Address;
        if (!_dials.IsFedByTransport && Leader.LastAnswer is null && contact is { HeardAt: null, OtherCluster: null }
            && _associations.IsEstablished(address))
        {
            return [$"{address} is connected, but silent. Behind a forwarded port, a node needs {DialResults.OwnTransport}"];
        }

        return _routes.IsRelayed(address, now) ? [] : _dials.Explain([address], isClient: true);
    }

    /// <summary>A client on a member's node needs no gateway, because members reach each other.</summary>
    private bool MayBeRelayed(Contact contact) => (contact.IsMember || _hasGivenGateway) && contact.Address.HasGlobalScope && !_isOnMember;

    private void Remove(string path)
    {
        _byPath.Remove(path, out var contact);
        _routes.Forget(contact!.Address);
    }

    private void ForgetFormerMembers(IReadOnlyList<RaftMember> members)
    {
        foreach (var (path, contact) in _byPath)
        {
            contact.IsMember = members.Any(member => member.ContactPath == path);
            var isAlias = !contact.IsMember
                && members.Any(member => NodeAddress.IsAlias(contact.Address, member.Node));
            if (isAlias || (!contact.IsMember && !contact.IsGiven))
            {
                Remove(path);
            }
        }
    }

    private Contact Add(string path)
    {
        if (!_byPath.TryGetValue(path, out var contact))
        {
            var address = ActorPath.Parse(path).Address;
            _isOnMember |= address == _ownAddress;
            contact = new Contact(path, _context.ActorSelection(path), address, new AssociationMonitor(_reconnectAfter));
            _byPath.Add(path, contact);
            _context.System.EventStream.Publish(new ServerExpected(contact.Address));
        }

        return contact;
    }

    /// <summary>A known server. <c>Target</c> is a selection, because a reference would keep pointing to a stopped actor.</summary>
    private sealed record Contact(string Path, ActorSelection Target, Address Address, AssociationMonitor Watch)
    {
        public bool IsMember { get; set; }

        public bool IsGiven { get; set; }

        /// <summary>When the latest probe was sent; null once the contact has answered.</summary>
        public TimeSpan? AskedAt { get; set; }

        public TimeSpan? HeardAt { get; set; }

        public string? OtherCluster { get; set; }
    }
}

/// <summary>Where a client sends a server's messages: to that server, or to the relay of a gateway, with the server's path.</summary>
internal readonly record struct ServerTarget(ICanTell Target, Address? Gateway = null, string? Server = null)
{
    public void Tell(IRaftWireMessage message, IActorRef sender) => Target.Tell(Wrap(message), sender);

    public IRaftWireMessage Wrap(IRaftWireMessage message) => Server is null ? message : new Relayed(Server, message);
}

/// <summary>Where an answer comes from. <c>Link</c> is that of a <see cref="Relayed"/> answer, and null for a direct one.</summary>
internal readonly record struct AnswerSource(IActorRef Sender, ActorPath Server, long? Link = null)
{
    public bool IsAliasOf(RaftStatus status) => Server.Address.HasGlobalScope && $"{Server.Address}" != status.Address;

    /// <summary>Sends a message back on the way that the answer has come.</summary>
    public void Reply(IRaftWireMessage message, IActorRef self) =>
        Sender.Tell(Link is null ? message : new Relayed(Server.ToSerializationFormat(), message), self);
}
