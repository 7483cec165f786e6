using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Leader;

/// <summary>Tracks the progress of all followers, and computes how far a quorum of them has advanced.</summary>
internal sealed class ProgressTracker : IFollowerNeeds
{
    /// <summary>Acknowledgements of entries wait for the disk, and a slow one needs large writes.</summary>
    private const long MinWindowBytes = 1 << 20;

    private readonly ServerState _state;
    private ClusterConfiguration _configuration;

    public ProgressTracker(ServerState state, long lastSequence)
    {
        _state = state;
        Sequence = lastSequence + 1;
        Peers = [.. state.OtherMembers.Select(ProgressOf)];
        _configuration = state.Configuration;
    }

    /// <summary>The followers, sorted by name. A removed member stays here until its removal is committed.</summary>
    public Progress[] Peers { get; private set; }

    /// <summary>Numbers the leader's requests. It is not reset between terms, so replies from an earlier term never count.</summary>
    public long Sequence { get; private set; }

    public TimeSpan LastQuorumContact => TimeSpan.FromTicks(
        Quorum.Reached(_state.Configuration, this, static (tracker, id) => tracker.LastContactOf(id).Ticks));

    public LogIndex QuorumMatch =>
        new(Quorum.Reached(_state.Configuration, this, static (tracker, id) => tracker.MatchOf(id).Value));

    public long QuorumSequence => Quorum.Reached(_state.Configuration, this, static (tracker, id) => tracker.SequenceOf(id));

    public long NextSequence() => ++Sequence;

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

    public void AssertInvariants()
    {
        foreach (var peer in Peers)
        {
            _state.Require(peer.MatchIndex < peer.NextIndex, $"{peer.Id} has matchIndex {peer.MatchIndex} >= nextIndex {peer.NextIndex}");
            _state.Require(peer.NextIndex <= _state.Log.LastIndex.Next, $"{peer.Id} has nextIndex {peer.NextIndex}, beyond the log");
        }
    }

    public bool IsResponsive(Progress peer) => peer.Contact.HasAnswered && !IsSilent(peer);

    public bool IsSilent(Progress peer) => _state.Now - peer.Contact.Last >= 2 * _state.Options.ElectionTimeoutMax;

    /// <summary>Starts tracking new members. A member with a new data directory starts over: it has lost what it acknowledged.</summary>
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
            NextSequence();
            Peers = [.. Peers.Where(peer => !added.Contains(peer.Id)).Concat(added.Select(ProgressOf)).OrderBy(peer => peer.Id)];
        }
    }

    public void Remove(Progress former) => Peers = [.. Peers.Where(peer => peer != former)];

    public IReadOnlyList<MemberStatus> Statuses() =>
    [
        .. Peers.Select(peer => new MemberStatus(peer.Id, peer.MatchIndex, peer.NextIndex, _state.Now - peer.Contact.Last)
        {
            Installing = peer.Installing, InstalledBytes = peer.Install?.StoredBytes ?? 0,
        }),
    ];

    public IEnumerable<LogIndex> ResponsiveMatches() => Peers.Where(IsResponsive).Select(peer => peer.MatchIndex);

    public IEnumerable<SnapshotMetadata> Installing(bool onlyResponsive) =>
        Peers.Where(peer => !onlyResponsive || IsResponsive(peer))
            .Select(peer => peer.Installing ?? peer.Resync?.Snapshot)
            .OfType<SnapshotMetadata>();

    public IEnumerable<LogIndex> HeldForTransfers() =>
        Peers.Select(peer => peer.Transfer).OfType<LinkedTransfer>().Where(each => each.HoldsLog).Select(each => each.Position);

    /// <summary>Returns the follower for whose snapshot the leader cannot keep more entries at the moment, or null.</summary>
    public Progress? WithFullTransfer() => Array.Find(Peers, static peer => peer is { Install: not null, Transfer.IsFull: true });

    private Progress ProgressOf(ServerId member) => new(
        member, _state.IncarnationOf(member), _state.Log.LastIndex.Next, Sequence, _state.NewWindow(MinWindowBytes),
        new LinkWindow(_state.NewWindow(SendWindow.NarrowLinkBytes)), _state.Now);

    private long SequenceOf(ServerId id) => id == _state.Id ? Sequence : Of(id)?.Contact.AnsweredSequence ?? 0;

    private TimeSpan LastContactOf(ServerId id) =>
        id == _state.Id || MayWaitForOtherGroups(id) ? _state.Now : Of(id)?.Contact.Last ?? TimeSpan.Zero;

    /// <summary>
    /// In a region: whether a follower's receipt may only be late, because other groups fill the link to its node. That link is up, but
    /// the follower itself may be down. So this does not last.
    /// </summary>
    private bool MayWaitForOtherGroups(ServerId id) => _state.IsLinkedTo(id)
        && Of(id) is { Link.Position: > 0 } peer && _state.Now - peer.Contact.Last < _state.Options.MaxWriteStall;

    /// <summary>The leader writes its log while it replicates, so only its durable entries count (dissertation, section 10.2.1).</summary>
    private LogIndex MatchOf(ServerId id) => id == _state.Id ? _state.Writes.DurableIndex : Of(id)?.MatchIndex ?? LogIndex.Zero;
}
