using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Sharding.Decisions;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>When a follower tells its node that it has caught up. Snapshot requests do not carry the leader's commit index.</summary>
public class GroupReporterTests
{
    private static readonly ServerId Leader = new("leader");
    private static readonly ServerId Follower = new("follower");
    private static readonly ClusterConfiguration Members = ClusterConfiguration.Of(Leader, Follower);
    private static readonly Term First = Term.Zero.Next;
    private static readonly SnapshotMetadata Snapshot = new(new LogIndex(140), First, Members, 10, "checksum");
    private static readonly InstallSnapshot Chunk = new(Leader, Follower, First, Snapshot, 0, new byte[10], HeartbeatSequence: 1);
    private static readonly TimeSpan Now = TimeSpan.FromSeconds(1);

    private readonly GroupReporter _reporter = new();
    private RaftServer _server = null!;
    private bool _isCaughtUp;

    [Theory]
    [InlineData(140, true)]
    [InlineData(154, false)]
    public void After_a_snapshot_only_the_next_heartbeat_shows_whether_it_has_caught_up(long leaderCommit, bool isCaughtUp)
    {
        Start(new Bootstrapped(Members));
        Receive(Heartbeat(leaderCommit: 130));

        Receive(Chunk);
        Step(new SnapshotReceived(Now, Snapshot));
        Assert.False(_isCaughtUp);

        Receive(Heartbeat(leaderCommit));
        Assert.Equal(isCaughtUp, _isCaughtUp);
    }

    [Fact]
    public void After_a_restart_a_chunk_of_the_snapshot_that_it_has_shows_nothing()
    {
        Start(new TermAndVote(First, null, 0), new SnapshotRecorded(Snapshot, Installed: true));

        Receive(Chunk);

        Assert.False(_isCaughtUp);
    }

    /// <summary>If the group is asleep, no further heartbeat would arrive to correct that.</summary>
    [Fact]
    public void A_late_chunk_does_not_make_it_lag()
    {
        Start(new TermAndVote(First, null, 0), new SnapshotRecorded(Snapshot, Installed: true));
        Receive(Heartbeat(leaderCommit: 140));

        Receive(Chunk);

        Assert.True(_isCaughtUp);
    }

    private static AppendEntries Heartbeat(long leaderCommit) =>
        new(Leader, Follower, First, Snapshot.LastIncludedIndex, First, [], new LogIndex(leaderCommit), HeartbeatSequence: 1);

    private void Start(params RaftEvent[] journal)
    {
        var stored = new PersistentState();
        Array.ForEach(journal, stored.Replay);
        _server = new RaftServer(Follower, [], stored, new ProtocolOptions { Sleeps = true }, seed: 1);
        Step(new Started(Now));
        Step(new LinksChanged(Now, new HashSet<ServerId> { Leader }));
    }

    private void Receive(RaftMessage message) => Step(new MessageReceived(Now, message));

    private void Step(RaftInput input)
    {
        _server.Step(input);
        _isCaughtUp = _reporter.Next(_server.View, [], Now)?.IsCaughtUp ?? _isCaughtUp;
    }
}
