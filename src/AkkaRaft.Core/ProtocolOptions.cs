using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core;

/// <summary>Protocol settings. All servers in a cluster should use the same values.</summary>
internal sealed record ProtocolOptions
{
    /// <summary>The minimum time without a leader before a follower campaigns. Each timeout is random (Raft paper, section 5.2).</summary>
    public TimeSpan ElectionTimeoutMin { get; init; } = TimeSpan.FromMilliseconds(150);

    /// <summary>The maximum time without a leader before a follower campaigns.</summary>
    public TimeSpan ElectionTimeoutMax { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The time between a leader's heartbeats.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// How long a leader waits for new entries before it tells followers what it has applied. Zero tells them immediately, which
    /// doubles the messages for an isolated write. From <see cref="HeartbeatInterval"/> on, it is left to the next heartbeat.
    /// </summary>
    public TimeSpan CommitNoticeDelay { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Whether a server checks that it could win before it starts an election (dissertation, section 9.6).</summary>
    public bool PreVote { get; init; } = true;

    /// <summary>
    /// If true, a leader steps down when it cannot reach a quorum for an election timeout, and followers refuse to vote while they have a
    /// live leader (dissertation, sections 6.2 and 4.2.3).
    /// </summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>Whether a follower forwards requests to the leader. Otherwise it rejects them and names the leader.</summary>
    public bool ForwardToLeader { get; init; } = true;

    /// <summary>The maximum number of entries in one <see cref="AppendEntries"/>.</summary>
    public int MaxBatchEntries { get; init; } = 1024;

    /// <summary>The maximum size of the entries in one <see cref="AppendEntries"/>. A single entry may be larger.</summary>
    public int MaxBatchBytes { get; init; } = 64 * 1024;

    /// <summary>The maximum size of the parts in which a larger command is sent. A narrow link gets smaller ones.</summary>
    public int MaxPartBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// The number of unacknowledged <see cref="AppendEntries"/> per follower, excluding heartbeats, above which a batch must be full.
    /// </summary>
    public int MaxInFlight { get; init; } = 16;

    /// <summary>The maximum size of a command. Larger commands are rejected.</summary>
    public int MaxCommandBytes { get; init; } = 64 * 1024;

    /// <summary>The maximum number of uncommitted entries on a leader. Further proposals are rejected as overloaded.</summary>
    public int MaxUncommittedEntries { get; init; } = 16 * 1024;

    /// <summary>The maximum total size of uncommitted entries on a leader. Further proposals are rejected as overloaded.</summary>
    public long MaxUncommittedBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The maximum number of unapplied entries on a leader, committed or not. A follower accepts twice as many.</summary>
    public int MaxUnappliedEntries { get; init; } = 64 * 1024;

    /// <summary>The maximum total size of unapplied entries on a leader. A follower accepts twice as much.</summary>
    public long MaxUnappliedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The maximum number of pending reads on a leader. Further reads are rejected as overloaded.</summary>
    public int MaxPendingReads { get; init; } = 64 * 1024;

    /// <summary>How long a server's journal writes may stall before it gives up leadership and stops campaigning.</summary>
    public TimeSpan MaxWriteStall { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a committed entry may wait for the state machine before the server counts as unhealthy.
    /// </summary>
    public TimeSpan MaxApplyDelay { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a server without data listens for an existing cluster before it forms one or confirms a founder. The cluster may have
    /// members that this server's list lacks, and only they can tell it. It should be at least <see cref="ElectionTimeoutMax"/>.
    /// </summary>
    public TimeSpan ListenBeforeForming { get; init; }

    /// <summary>
    /// Whether this server begins a history only on an operator's order (<see cref="FormCluster"/>). Empty disks do not prove that a
    /// cluster is new: its servers may have been started in the wrong place.
    /// </summary>
    public bool NeedsOrderToForm { get; init; }

    /// <summary>The maximum number of messages waiting for a write to become durable. Further messages are dropped.</summary>
    public int MaxHeldMessages { get; init; } = 1024;

    /// <summary>The most unacknowledged bytes of entries or of a snapshot per follower. A slow link gets fewer.</summary>
    public long MaxInFlightBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>The number of applied entries that triggers a snapshot. 0 disables this trigger.</summary>
    public long SnapshotEntries { get; init; }

    /// <summary>The total size of applied entries that triggers a snapshot. 0 disables this trigger.</summary>
    public long SnapshotBytes { get; init; }

    /// <summary>
    /// Delays a snapshot until the log has grown by this multiple of the last snapshot's size. This limits how often a large state is
    /// rewritten. It also delays a snapshot until the replay after a start has ended. 0 disables both delays.
    /// </summary>
    public double SnapshotGrowth { get; init; }

    /// <summary>
    /// How many entries to keep in memory for lagging followers, counting back from the last snapshot. The journal always keeps the entries
    /// since the second-newest snapshot.
    /// </summary>
    public int SnapshotCatchUpEntries { get; init; } = 5000;

    /// <summary>
    /// Limits the size of those entries, unless a follower that responds still needs them. The limit is a quarter of the snapshot if that
    /// is more, because the snapshot is what a follower would get instead.
    /// </summary>
    public long SnapshotCatchUpBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// How many bytes of new entries the leader keeps for a follower that is getting a snapshot with
    /// <see cref="Log.SnapshotMetadata.LinkedBytes"/>. From half of this on, it rejects the commands that come faster than the snapshot
    /// advances.
    /// </summary>
    public long MaxTransferLogBytes { get; init; } = 256L << 20;

    /// <summary>The size of the chunks in which a snapshot is sent.</summary>
    public int SnapshotChunkBytes { get; init; } = 64 * 1024;

    /// <summary>The number of unacknowledged snapshot chunks with which a transfer begins. A fast or long link gets more.</summary>
    public int MinSnapshotChunksInFlight { get; init; } = 4;

    /// <summary>
    /// Whether a leader serves reads from a lease that its heartbeats renew (dissertation, section 6.4.1). Must be the same on all servers.
    /// Requires <see cref="CheckQuorum"/>, and is safe only while clocks drift by at most <see cref="MaxClockDrift"/>.
    /// </summary>
    public bool LeaseReads { get; init; }

    /// <summary>The maximum rate at which a server's clock may run fast or slow; 0.1 means 10%.</summary>
    public double MaxClockDrift { get; init; } = 0.1;

    /// <summary>
    /// The preference for this server as leader. A leader hands over to an up-to-date voter with a higher priority. A server with a
    /// negative priority never campaigns on its own.
    /// </summary>
    public int Priority { get; init; }

    /// <summary>The maximum number of local reads waiting for a read index or for entries. Further reads are rejected.</summary>
    public int MaxLocalReads { get; init; } = 64 * 1024;

    /// <summary>
    /// Whether an idle group stops its heartbeats and timers. The shell must then watch the other nodes for it, and report
    /// <see cref="LinksChanged"/>, <see cref="LeaderGone"/> and <see cref="LeaderMissed"/>. <see cref="Links.NodeLinks"/> decides when.
    /// </summary>
    public bool Sleeps { get; init; }

    /// <summary>
    /// Shuffles the order in which followers succeed a lost leader. With 0, they go by name. Give each group of a node another seed, or one
    /// survivor would inherit all leaderships.
    /// </summary>
    public long SuccessionSeed { get; init; }

    /// <summary>
    /// How long one call may hold up a leader's state machine. By default that allows ten seconds, and replaces the leader within twelve.
    /// </summary>
    internal TimeSpan MaxCallTime => 3.5 * MaxApplyDelay;

    /// <summary>After this long, a state machine that has not finished an entry counts as hung.</summary>
    internal TimeSpan HangTimeout => 10 * MaxApplyDelay;

    /// <summary>How long silent members hold up the election after a cold start. Machines that boot together need about that.</summary>
    internal TimeSpan ColdStartWait => 10 * ElectionTimeoutMax;

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(HeartbeatInterval, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(ElectionTimeoutMin, HeartbeatInterval);
        ArgumentOutOfRangeException.ThrowIfLessThan(CommitNoticeDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(ElectionTimeoutMax, ElectionTimeoutMin);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxWriteStall, ElectionTimeoutMax);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(MaxApplyDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(ListenBeforeForming, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxBatchEntries, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxPartBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxInFlight, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxUncommittedEntries, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxUnappliedEntries, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxHeldMessages, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxInFlightBytes, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(SnapshotEntries);
        ArgumentOutOfRangeException.ThrowIfNegative(SnapshotBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(SnapshotGrowth);
        ArgumentOutOfRangeException.ThrowIfNegative(SnapshotCatchUpEntries);
        ArgumentOutOfRangeException.ThrowIfNegative(SnapshotCatchUpBytes);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxTransferLogBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotChunkBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MinSnapshotChunksInFlight, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(MaxClockDrift);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxClockDrift, 0.5);
        if (Sleeps && (LeaseReads || !CheckQuorum || !PreVote))
        {
            throw new ArgumentException("A group that sleeps needs check-quorum and pre-vote, and has no heartbeats to renew a lease.");
        }

        if (LeaseReads && !CheckQuorum)
        {
            throw new ArgumentException(
                "Heartbeat leases require check-quorum. Without it, a new leader could be elected before the lease expires.");
        }
    }
}
