using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Client;

/// <summary>The client's contact points, and the members that they reported.</summary>
internal sealed class Contacts
{
    private const int MaxContacts = 64;

    /// <summary>How long non-member contact points are skipped after a member has answered.</summary>
    private static readonly TimeSpan MembersSuffice = TimeSpan.FromSeconds(2);

    private readonly IActorContext _context;
    private readonly IServerNodes? _nodes;
    private readonly ILoggingAdapter _log;
    private readonly ObservedHistory _history;
    private readonly TimeSpan _reconnectAfter;
    private readonly Associations _associations;
    private readonly KnownLeader _leader = new();
    private readonly Dictionary<string, Contact> _byPath = [];

    private TimeSpan? _memberAnsweredAt;
    private int _nextToRead;
    private LogIndex _membersAsOf;

    public Contacts(
        IActorContext context, IEnumerable<string> contactPaths, IServerNodes? nodes, RaftClientSettings settings, ObservedHistory history)
    {
        _context = context;
        _nodes = nodes;
        _log = context.GetLogger();
        _reconnectAfter = settings.ReconnectAfter;
        ClusterId = settings.ClusterId;
        _history = history;
        _associations = Associations.Of(context.System);
        _associations.LiftsBans |= settings.LiftQuarantine;
        foreach (var path in contactPaths)
        {
            Add(path).IsGiven = true;
        }
    }

    public string ClusterId { get; private set; }

    public long History
    {
        get => _history.Name;
        private set => _history.Name = value;
    }

    public bool AreAllForeign => _nodes is null && _byPath.Values.All(contact => contact.OtherCluster is not null);

    public string? WhyNobody => _byPath.Count == 0 ? _nodes?.WhyNone : null;

    public string? LeaderPath => _leader.Path;

    public bool LeaderHasSpoken => _leader.HasSpoken;

    public ServerId? Leader => _leader.Id;

    public Term Term => _leader.Term;

    /// <summary>Refreshes discovered contact points. Keeps the old ones if discovery finds none.</summary>
    public void Discover()
    {
        var found = (_nodes?.Current() ?? []).Take(MaxContacts)
            .Select(node => new RaftMember(default, $"{node.Address}").ContactPath).ToHashSet();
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

    public void TellLeader(object message, IActorRef? sender) => Add(LeaderPath!).Target.Tell(message, sender);

    /// <summary>
    /// A non-member contact point may be an alias of a member's node, and using it would break that association. It is asked only while no
    /// member answers.
    /// </summary>
    public void TellAll(GetStatus message, TimeSpan now, IActorRef sender, int most = int.MaxValue)
    {
        Discover();
        var membersSuffice = now - _memberAnsweredAt < MembersSuffice;
        foreach (var contact in _byPath.Values.Where(
            contact => contact.IsMember || !(membersSuffice || _associations.HasAliasOf(contact.Address))).Take(most))
        {
            contact.AskedAt = now;
            if (contact.IsMember || _memberAnsweredAt is null)
            {
                _associations.NoteRequest(contact.Watch, contact.Address, now);
            }

            contact.Target.Tell(message with { IsUnheard = contact.Watch.IsUnheard }, sender);
        }
    }

    /// <summary>Unless the cluster id is configured, the first server that answers determines it.</summary>
    public bool IsOfCluster(string clusterId, IActorRef server)
    {
        if (ClusterId.Length == 0)
        {
            ClusterId = clusterId;
        }

        var isForeign = clusterId != ClusterId;
        var from = server.Path.ToStringWithAddress(((ExtendedActorSystem)_context.System).Provider.DefaultAddress);
        foreach (var (path, contact) in _byPath.Where(
            pair => from == pair.Key || from.StartsWith($"{pair.Key}/", StringComparison.Ordinal)))
        {
            if (isForeign && contact.OtherCluster != clusterId)
            {
                _log.Warning("{0} belongs to the cluster '{1}', but this client uses '{2}'. Ignoring it.", path, clusterId, ClusterId);
            }

            contact.OtherCluster = isForeign ? clusterId : null;
            if (isForeign && path == LeaderPath)
            {
                _leader.Forget();
            }
        }

        return !isForeign;
    }

    public void RecordContact(Address address, TimeSpan now)
    {
        foreach (var contact in _byPath.Values.Where(contact => contact.Address == address))
        {
            contact.Watch.RecordContact();
            _memberAnsweredAt = contact.IsMember ? now : _memberAnsweredAt;
        }
    }

    /// <summary>Prefers responsive servers, and moves to the next one only on a retry.</summary>
    public string PathToRead(int tries)
    {
        if (tries > 0)
        {
            _nextToRead++;
        }

        var paths = _byPath.Where(pair => pair.Value is { AskedAt: null, OtherCluster: null }).Select(pair => pair.Key).ToList();
        if (paths.Count == 0)
        {
            paths = [.. _byPath.Keys];
        }

        return paths[_nextToRead % paths.Count];
    }

    public void Tell(string path, object message, IActorRef sender) => Add(path).Target.Tell(message, sender);

    public void LeaderLost() => _leader.Forget();

    /// <summary>Returns whether the node was the leader's.</summary>
    public bool Disconnected(Address node)
    {
        if (LeaderPath is not { } path || Add(path).Address != node)
        {
            return false;
        }

        _leader.Disconnect();
        return true;
    }

    public void OnStatus(RaftStatus status)
    {
        // A server may know a member's name before it knows its address.
        var members = status.Members.Where(member => member.Address.Length > 0).ToList();
        foreach (var member in members)
        {
            if (_byPath.Count < MaxContacts)
            {
                Add(member.ContactPath);
            }
        }

        // A server that is catching up may report an old membership with the current term.
        if (NoteHistory(status.History) && members.Count > 0 && status.CommitIndex >= _membersAsOf)
        {
            _membersAsOf = status.CommitIndex;
            ForgetFormerMembers(members);
        }

        var self = members.FirstOrDefault(member => member.Id == status.Server);
        if (self is not null && _byPath.TryGetValue(self.ContactPath, out var contact))
        {
            contact.AskedAt = null;
        }

        if (status.Down is not null)
        {
            _leader.NoteAnswerOf(status.Server);
            return;
        }

        var leader = members.FirstOrDefault(member => member.Id == status.Leader);
        if (NoteHistory(status.History))
        {
            _leader.Learn(status.Server, status.Term, status.Leader, leader?.Address, status.UnresponsiveMembers);
        }
    }

    public void OnFailure(Answers answers, FailureAnswer answer)
    {
        if (NoteHistory(answers.History))
        {
            _leader.Learn(
                answers.Server, answer.Failure.Term, answer.Failure.Leader, answer.LeaderAddress, answer.UnresponsiveMembers);
        }
    }

    public RequestFacts Facts(TimeSpan askedAt, TimeSpan now)
    {
        // A contact that was last asked long before this request may have recovered since.
        var unanswered = _byPath.Where(pair => pair.Value.AskedAt >= askedAt - MembersSuffice).Select(pair => pair.Key);
        var unresponsive = _leader.UnresponsiveMembers.Select(member => member.Value);
        return new RequestFacts(_leader.LastAnswer, Term, Leader, [.. unanswered, .. unresponsive], now - askedAt)
        {
            OfOtherClusters =
            [
                .. from pair in _byPath
                   where pair.Value.OtherCluster is not null
                   select $"{pair.Key} belongs to the cluster '{pair.Value.OtherCluster}' and not to '{ClusterId}'",
            ],
        };
    }

    /// <summary>A newer history invalidates the known term and members. Returns false for an older history.</summary>
    public bool NoteHistory(long history)
    {
        if (history > History)
        {
            if (History != 0)
            {
                _leader.Reset();
                _membersAsOf = LogIndex.Zero;
            }

            History = history;
        }

        // A server that has just started may not have a history yet.
        return history == History || history == 0;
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
        }

        return contact;
    }

    private sealed class Contact(ActorSelection target, Address address, ContactGapWatch watch)
    {
        /// <summary>A selection, because a resolved reference would keep pointing to a stopped actor.</summary>
        public ActorSelection Target { get; } = target;

        public Address Address { get; } = address;

        public ContactGapWatch Watch { get; } = watch;

        public bool IsMember { get; set; }

        public bool IsGiven { get; set; }

        /// <summary>When the oldest unanswered probe was sent.</summary>
        public TimeSpan? AskedAt { get; set; }

        public string? OtherCluster { get; set; }
    }
}
