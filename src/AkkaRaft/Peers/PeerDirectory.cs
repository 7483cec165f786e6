using Akka.Actor;

namespace AkkaRaft.Peers;

/// <summary>
/// Tracks the address and last contact of each peer. It never uses DeathWatch, because a failed remote watch quarantines the node. A
/// responsive peer is addressed by its sender reference, and a silent one by a selection: the remote side caches the actor that a path-only
/// reference resolved to, even after that actor is replaced.
/// </summary>
internal sealed class PeerDirectory(IActorContext context, RaftSettings settings, ServerCore server, IMemberDiscovery discovery)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>Long enough to rule out a restart.</summary>
    private static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(1);

    /// <summary>Limits tracked non-members, because any sender can claim to be one.</summary>
    private const int MaxStrangers = 64;

    private readonly Dictionary<ServerId, Peer> _peers = [];
    private readonly Associations _associations = AssociationsOf(context.System, settings);
    private ClusterConfiguration? _known;
    private int _revision;

    public string? AddressOf(ServerId id) => discovery.AddressOf(id, server.Configuration.Addresses.GetValueOrDefault(id));

    public void Tell(ServerId id, object message, IActorRef sender)
    {
        if (PeerOf(id) is not { } peer)
        {
            return;
        }

        var now = server.Now;
        var target = peer.TargetAt(now - settings.Protocol.ElectionTimeoutMax);
        if (WantsAnswer(message) && target is not null && peer.Address is { } address)
        {
            _associations.NoteRequest(peer.Watch, address, now);
            if (peer.Watch.UnresponsiveFor >= settings.ReconnectAfter && !(now - peer.ReportedAt < ReportInterval))
            {
                peer.ReportedAt = now;
                server.Log.Responds(server.CurrentTerm, id, peer.Watch.UnresponsiveFor);
            }
        }

        target?.Tell(message, sender);
    }

    public bool IsUnheard(ServerId id) => _peers.TryGetValue(id, out var peer) && peer.Watch.IsUnheard;

    public bool IsAt(ServerId id, IActorRef sender)
    {
        var expected = PeerOf(id)?.Address;
        return expected is null || !expected.HasGlobalScope || expected == sender.Path.Address || !server.Configuration.IsMember(id);
    }

    public bool IsOn(ServerId id, Address node) => PeerOf(id)?.Address == node;

    /// <summary>Replies to a non-member go to the sender: the entry that adds it may not have arrived yet.</summary>
    public void RecordContact(ServerId id, IActorRef sender, bool reportsNoReplies)
    {
        if (reportsNoReplies)
        {
            _associations.RenewUnanswered(sender.Path.Address, settings.ReconnectAfter);
        }

        var peer = PeerOf(id);
        if (peer is null)
        {
            ForgetStrangers();
            peer = _peers[id] = new Peer(null, null, null, settings.ReconnectAfter);
        }

        peer.RecordContact(sender, server.Now);
        if (peer.ReportedAt is not null)
        {
            peer.ReportedAt = null;
            server.Log.Responds(server.CurrentTerm, id, null);
        }
    }

    /// <summary>Always empty on a follower, which sends no requests to other members.</summary>
    public IReadOnlyList<ServerId> Unresponsive() =>
        server.Role == RaftRole.Follower ? [] : UnresponsiveSince(server.Now - (2 * settings.Protocol.ElectionTimeoutMax));

    public IReadOnlyList<ServerId> Lost() =>
        server.Role == RaftRole.Leader && server.Now - server.RoleSince >= LostAfter ? UnresponsiveSince(server.Now - LostAfter) : [];

    public IReadOnlyList<RaftMember> Members() =>
        [.. server.Configuration.Members.Select(member => new RaftMember(member, AddressOf(member) ?? ""))];

    private IReadOnlyList<ServerId> UnresponsiveSince(TimeSpan time) =>
    [
        .. server.Configuration.Members.Where(
            member => member != settings.ServerId && (PeerOf(member)?.LastContact ?? TimeSpan.MinValue) < time),
    ];

    private Peer? PeerOf(ServerId id)
    {
        if (!ReferenceEquals(server.Configuration, _known) || discovery.Revision != _revision)
        {
            (_known, _revision) = (server.Configuration, discovery.Revision);
            ForgetMoved();
        }

        if (_peers.TryGetValue(id, out var known))
        {
            return known;
        }

        if (AddressOf(id) is not { } address)
        {
            return null;
        }

        var path = new RaftMember(id, address).ServerPath;
        return _peers[id] = new Peer(address, ActorPath.Parse(path), context.ActorSelection(path), settings.ReconnectAfter);
    }

    private static Associations AssociationsOf(ActorSystem system, RaftSettings settings)
    {
        var associations = Associations.Of(system);
        associations.LiftsBans |= settings.LiftQuarantine;
        return associations;
    }

    private static bool WantsAnswer(object message) =>
        message is PeerMessage { Message: AppendEntries or InstallSnapshot or PreVote or RequestVote };

    private void ForgetMoved()
    {
        foreach (var (id, peer) in _peers)
        {
            if (AddressOf(id) is { } address && address != peer.Where)
            {
                _peers.Remove(id);
            }
        }
    }

    private void ForgetStrangers()
    {
        var strangers = _peers.Where(pair => !server.Configuration.IsMember(pair.Key)).ToList();
        if (strangers.Count >= MaxStrangers)
        {
            _peers.Remove(strangers.MinBy(pair => pair.Value.LastContact).Key);
        }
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
