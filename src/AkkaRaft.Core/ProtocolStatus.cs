namespace AkkaRaft.Core;

/// <summary>A server's state at one moment.</summary>
/// <param name="Id">The server.</param>
/// <param name="Role">Its role.</param>
/// <param name="Term">Its current term.</param>
/// <param name="Leader">The leader, or null if unknown.</param>
/// <param name="LastLogIndex">Its last entry.</param>
/// <param name="CommitIndex">The last entry that it knows to be committed.</param>
/// <param name="LastApplied">The last entry that its state machine has applied.</param>
/// <param name="Configuration">The latest configuration in its log.</param>
/// <param name="Members">On a leader, the other members sorted by name; otherwise empty.</param>
public sealed record ProtocolStatus(
    ServerId Id,
    RaftRole Role,
    Term Term,
    ServerId? Leader,
    LogIndex LastLogIndex,
    LogIndex CommitIndex,
    LogIndex LastApplied,
    ClusterConfiguration Configuration,
    IReadOnlyList<MemberStatus> Members)
{
    /// <summary>Index of the last entry discarded from memory, or 0 if none was discarded.</summary>
    public LogIndex LastIncludedIndex { get; init; }

    /// <summary>The last snapshot, or null.</summary>
    public SnapshotMetadata? Snapshot { get; init; }

    /// <summary>Whether <see cref="Snapshot"/> is damaged and has not been replaced yet.</summary>
    public bool IsSnapshotUnreadable { get; init; }

    /// <summary>The history id (<see cref="ClusterConfiguration.History"/>), or 0 if the server has no data.</summary>
    public long History { get; init; }

    /// <summary>The server's membership status.</summary>
    public MembershipStatus Membership { get; init; }

    /// <summary>The status of cluster formation. Null if the server has a history or is waiting to be added.</summary>
    public FormationStatus? Formation { get; init; }

    /// <summary>Members whose data directory is not the admitted one. They have lost their data and do not count toward a quorum.</summary>
    public IReadOnlyList<ServerId> MembersWithoutData { get; init; } = [];

    /// <summary>Servers with this cluster's id that belong to other histories.</summary>
    public IReadOnlyList<HistoryFound> OtherHistories { get; init; } = [];

    /// <summary>Whether the latest configuration is joint or uncommitted.</summary>
    public bool IsChangingMembers { get; init; }

    /// <summary>How many committed entries the state machine has not applied.</summary>
    public long UnappliedEntries { get; init; }

    /// <summary>The total size of committed entries that the state machine has not applied.</summary>
    public long UnappliedBytes { get; init; }
}

/// <summary>A server's membership status.</summary>
public enum MembershipStatus
{
    /// <summary>The server has no data and does not belong to a cluster yet.</summary>
    None,

    /// <summary>The server is catching up and will then become a voter.</summary>
    Joining,

    /// <summary>The server receives the log but does not vote.</summary>
    Learner,

    /// <summary>The server votes.</summary>
    Voter,

    /// <summary>The server was removed from the cluster.</summary>
    Removed,
}

/// <summary>The leader's view of another member.</summary>
/// <param name="Id">The member.</param>
/// <param name="MatchIndex">The last durable index that matches the leader's log.</param>
/// <param name="NextIndex">The next entry that the leader will send.</param>
/// <param name="SinceContact">The time since its last reply, or since the election if it has not replied.</param>
public sealed record MemberStatus(ServerId Id, LogIndex MatchIndex, LogIndex NextIndex, TimeSpan SinceContact)
{
    /// <summary>The snapshot being sent to the member, or null.</summary>
    public SnapshotMetadata? Installing { get; init; }

    /// <summary>How many bytes of <see cref="Installing"/> it has stored.</summary>
    public long InstalledBytes { get; init; }
}
