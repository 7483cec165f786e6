using AkkaRaft.Core.Log;

namespace AkkaRaft.Core;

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

    /// <summary>How many bytes of <see cref="Installing"/> the member has stored.</summary>
    public long InstalledBytes { get; init; }
}
