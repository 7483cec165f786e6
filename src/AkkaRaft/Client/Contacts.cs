using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.Settings;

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
    private readonly Dictionary<string, Contact> _byPath = [];

    private TimeSpan? _memberAnsweredAt;
    private int _nextToRead;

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
        _associations.LiftsBans |= settings.LiftQuarantine;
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

    public ICanTell this[string path] => Add(path).Target;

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
                _byPath.Remove(path);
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
            if (contact.IsMember || _memberAnsweredAt is null)
            {
                _associations.NoteRequest(contact.Watch, contact.Address, now);
            }

            contact.Target.Tell(new GetStatus { IsUnheard = contact.Watch.IsUnheard }, _context.Self);
        }
    }

    /// <summary>
    /// Lifts the quarantine of a server that the caller names. That server may not be a member, and then no probe would find out that it is
    /// quarantined.
    /// </summary>
    public void LiftBan(string path) => _associations.LiftBan(Add(path).Address);

    /// <summary>Whether a server belongs to the client's cluster. If no cluster id is configured, the first answer sets it.</summary>
    public bool IsOfCluster(string clusterId, IActorRef server)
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

        var from = server.Path.ToStringWithAddress(((ExtendedActorSystem)_context.System).Provider.DefaultAddress);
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

    public void RecordContact(Address address, TimeSpan now)
    {
        foreach (var contact in _byPath.Values.Where(contact => contact.Address == address))
        {
            contact.Watch.RecordContact();
            _associations.NoteAnswer(address);
            contact.HeardAt = now;
            if (contact.IsMember)
            {
                _memberAnsweredAt = now;
            }
        }
    }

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

    public void OnStatus(RaftStatus status, TimeSpan now)
    {
        Leader.Observe(status, now);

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
        if (sender is not null && _byPath.TryGetValue(sender.ContactPath, out var contact))
        {
            contact.AskedAt = null;
        }

        Leader.LastAnswer = status.Server;
        if (status.Down is null && Leader.AcceptHistory(status.History))
        {
            var address = members.Find(member => member.Id == status.Leader)?.Address;
            Leader.Learn(status.Server, status.Term, status.Leader, address, status.UnresponsiveMembers);
        }
    }

    public void OnFailure(Answers answers, FailureAnswer answer)
    {
        if (Leader.AcceptHistory(answers.History))
        {
            Leader.Learn(answers.Server, answer.Failure.Term, answer.Failure.Leader, answer.LeaderAddress, answer.UnresponsiveMembers);
        }
    }

    public RequestFacts Facts(TimeSpan askedAt, TimeSpan now)
    {
        // Report only contacts that failed to answer a recent probe. The others may have recovered.
        var unanswered = _byPath.Where(pair => pair.Value.AskedAt >= askedAt - MembersSuffice).Select(pair => pair.Key);
        var unresponsive = Leader.UnresponsiveMembers.Select(member => member.Value);
        return new RequestFacts(Leader.LastAnswer, Leader.Term, Leader.Id, [.. unanswered, .. unresponsive], now - askedAt)
        {
            OfOtherClusters =
            [
                .. from pair in _byPath
                   where pair.Value.OtherCluster is not null
                   select $"{pair.Key} belongs to the cluster '{pair.Value.OtherCluster}', not '{ClusterId}'",
            ],
        };
    }

    private void ForgetFormerMembers(IReadOnlyList<RaftMember> members)
    {
        foreach (var (path, contact) in _byPath)
        {
            contact.IsMember = members.Any(member => member.ContactPath == path);
            var isAlias = !contact.IsMember
                && members.Any(member => NodeAddress.IsAlias(contact.Address, ActorPath.Parse(member.ContactPath).Address));
            if (isAlias || (!contact.IsMember && !contact.IsGiven))
            {
                _byPath.Remove(path);
            }
        }
    }

    private Contact Add(string path)
    {
        if (!_byPath.TryGetValue(path, out var contact))
        {
            contact = new Contact(_context.ActorSelection(path), ActorPath.Parse(path).Address, new ContactGapWatch(_reconnectAfter));
            _byPath.Add(path, contact);
            _context.System.EventStream.Publish(new ServerExpected(contact.Address));
        }

        return contact;
    }

    /// <summary>A known server. <c>Target</c> is a selection, because a reference would keep pointing to a stopped actor.</summary>
    private sealed record Contact(ActorSelection Target, Address Address, ContactGapWatch Watch)
    {
        public bool IsMember { get; set; }

        public bool IsGiven { get; set; }

        /// <summary>When the latest probe was sent; null once the contact has answered.</summary>
        public TimeSpan? AskedAt { get; set; }

        public TimeSpan? HeardAt { get; set; }

        public string? OtherCluster { get; set; }
    }
}
