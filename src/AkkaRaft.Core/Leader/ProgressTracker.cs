namespace AkkaRaft.Core.Leader;

/// <summary>The progress of all followers, and the values that a quorum has reached.</summary>
internal sealed class ProgressTracker
{
    private readonly ServerState _state;
    private readonly HeartbeatSequence _sequence;
    private ClusterConfiguration _configuration;

    public ProgressTracker(ServerState state, HeartbeatSequence sequence)
    {
        _state = state;
        _sequence = sequence;
        sequence.Next();
        Peers = [.. state.OtherMembers.Select(ProgressOf)];
        _configuration = state.Configuration;
    }

    /// <summary>Sorted by name. Removed members stay until the change is committed.</summary>
    public Progress[] Peers { get; private set; }

    public TimeSpan LastQuorumContact => TimeSpan.FromTicks(
        Quorum.Reached(_state.QuorumConfiguration, this, static (tracker, id) => tracker.LastContactOf(id).Ticks));

    public LogIndex QuorumMatch =>
        new(Quorum.Reached(_state.QuorumConfiguration, this, static (tracker, id) => tracker.MatchOf(id).Value));

    public long QuorumSequence => Quorum.Reached(
        _state.QuorumConfiguration,
        this,
        static (tracker, id) => id == tracker._state.Id ? tracker._sequence.Current : tracker.Of(id)?.Contact.AnsweredSequence ?? 0);

    public Progress? Of(ServerId id)
    {
        foreach (var peer in Peers)
        {
            if (peer.Id == id)
            {
                return peer;
            }
        }

        return null;
    }

    public Progress? RecordContact(ServerId id, long sequence)
    {
        var peer = Of(id);
        peer?.Contact.RecordContact(sequence, _state.Now);
        return peer;
    }

    public void AssertInvariants()
    {
        foreach (var peer in Peers)
        {
            _state.Require(peer.MatchIndex < peer.NextIndex, $"match {peer.MatchIndex} and next {peer.NextIndex} of {peer.Id}");
            _state.Require(peer.NextIndex <= _state.Log.LastIndex.Next, $"next {peer.NextIndex} of {peer.Id}");
        }
    }

    public bool IsResponsive(Progress peer) => peer.Contact.HasAnswered && !IsSilent(peer);

    public bool IsSilent(Progress peer) => _state.Now - peer.Contact.Last >= 2 * _state.Options.ElectionTimeoutMax;

    /// <summary>A member with a new incarnation starts over, because its earlier acknowledgements no longer count.</summary>
    public void Update()
    {
        if (ReferenceEquals(_configuration, _state.Configuration))
        {
            return;
        }

        _configuration = _state.Configuration;
        var added = _state.OtherMembers.Where(member => Of(member)?.Incarnation != _state.IncarnationOf(member)).ToList();
        if (added.Count > 0)
        {
            _sequence.Next();
            Peers = [.. Peers.Where(peer => !added.Contains(peer.Id)).Concat(added.Select(ProgressOf)).OrderBy(peer => peer.Id)];
        }
    }

    public void RemoveFormerMembers() => Peers = [.. Peers.Where(peer => _state.Configuration.IsMember(peer.Id))];

    public IReadOnlyList<MemberStatus> Statuses() =>
    [
        .. Peers.Select(peer => new MemberStatus(peer.Id, peer.MatchIndex, peer.NextIndex, _state.Now - peer.Contact.Last)
        {
            Installing = peer.Installing, InstalledBytes = peer.Install?.StoredBytes ?? 0,
        }),
    ];

    private Progress ProgressOf(ServerId member) => new(
        member, _state.IncarnationOf(member), _state.Log.LastIndex.Next, _sequence.Current, _state.Now);

    private TimeSpan LastContactOf(ServerId id) => id == _state.Id ? _state.Now : Of(id)?.Contact.Last ?? TimeSpan.Zero;

    private LogIndex MatchOf(ServerId id) => id == _state.Id
        ? _state.Rules.OwnMatch(_state.Writes.DurableIndex, _state.Log.LastIndex)
        : Of(id)?.MatchIndex ?? LogIndex.Zero;
}
