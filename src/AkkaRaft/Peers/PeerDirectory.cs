using Akka.Actor;

namespace AkkaRaft.Peers;

/// <summary>
/// Tracks the address and last contact of each peer. It never uses DeathWatch, because a failed remote watch quarantines the node. A
/// responsive peer is addressed by its sender reference, and a silent one by a selection: the remote side caches the actor that a path-only
/// reference resolved to, even after that actor is replaced.
/// </summary>
internal sealed class PeerDirectory(
    IActorContext context, RaftSettings settings, IMemberDiscovery discovery, Action<ServerId, TimeSpan?> report)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>Limits tracked non-members, because any sender can claim to be one.</summary>
    private const int MaxStrangers = 64;

    private readonly Dictionary<ServerId, Peer> _peers = [];
    private readonly Associations _associations = AssociationsOf(context.System, settings);
    private ClusterConfiguration? _known;
    private int _revision;

    public string? AddressOf(ServerId id, ClusterConfiguration configuration) =>
        discovery.AddressOf(id, configuration.Addresses.GetValueOrDefault(id));

    public void Tell(ServerId id, ClusterConfiguration configuration, object message, IActorRef sender, TimeSpan now)
    {
        if (PeerOf(id, configuration) is not { } peer)
        {
            return;
        }

        var target = peer.TargetAt(now - settings.Protocol.ElectionTimeoutMax);
        if (WantsAnswer(message) && target is not null && peer.Address is { } address)
        {
            _associations.NoteRequest(peer.Watch, address, now);
            if (peer.Watch.UnresponsiveFor >= settings.ReconnectAfter && !(now - peer.ReportedAt < ReportInterval))
            {
                peer.ReportedAt = now;
                report(id, peer.Watch.UnresponsiveFor);
            }
        }

        target?.Tell(message, sender);
    }

    public bool IsUnheard(ServerId id) => _peers.TryGetValue(id, out var peer) && peer.Watch.IsUnheard;

    public bool IsAt(ServerId id, ClusterConfiguration configuration, IActorRef sender)
    {
        var expected = PeerOf(id, configuration)?.Address;
        return expected is null || !expected.HasGlobalScope || expected == sender.Path.Address || !configuration.IsMember(id);
    }

    public bool IsOn(ServerId id, ClusterConfiguration configuration, Address node) => PeerOf(id, configuration)?.Address == node;

    /// <summary>Replies to a non-member go to the sender: the entry that adds it may not have arrived yet.</summary>
    public void RecordContact(ServerId id, ClusterConfiguration configuration, IActorRef sender, bool reportsNoReplies, TimeSpan now)
    {
        if (reportsNoReplies)
        {
            _associations.RenewUnanswered(sender.Path.Address, settings.ReconnectAfter);
        }

        var peer = PeerOf(id, configuration);
        if (peer is null)
        {
            ForgetStrangers(configuration);
            peer = _peers[id] = new Peer(null, null, null, settings.ReconnectAfter);
        }

        peer.RecordContact(sender, now);
        if (peer.ReportedAt is not null)
        {
            peer.ReportedAt = null;
            report(id, null);
        }
    }

    public IReadOnlyList<ServerId> UnresponsiveSince(TimeSpan time, ClusterConfiguration configuration) =>
    [
        .. configuration.Members.Where(
            member => member != settings.ServerId && (PeerOf(member, configuration)?.LastContact ?? TimeSpan.MinValue) < time),
    ];

    public IReadOnlyList<RaftMember> Members(ClusterConfiguration configuration) =>
        [.. configuration.Members.Select(member => new RaftMember(member, AddressOf(member, configuration) ?? ""))];

    private Peer? PeerOf(ServerId id, ClusterConfiguration configuration)
    {
        if (!ReferenceEquals(configuration, _known) || discovery.Revision != _revision)
        {
            (_known, _revision) = (configuration, discovery.Revision);
            ForgetMoved(configuration);
        }

        if (_peers.TryGetValue(id, out var known))
        {
            return known;
        }

        if (AddressOf(id, configuration) is not { } address)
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

    private void ForgetMoved(ClusterConfiguration configuration)
    {
        foreach (var (id, peer) in _peers)
        {
            if (AddressOf(id, configuration) is { } address && address != peer.Where)
            {
                _peers.Remove(id);
            }
        }
    }

    private void ForgetStrangers(ClusterConfiguration configuration)
    {
        var strangers = _peers.Where(pair => !configuration.IsMember(pair.Key)).ToList();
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
