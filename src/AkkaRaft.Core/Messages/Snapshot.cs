using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Messages;

/// <summary>Carries one chunk of a snapshot to a lagging follower (Raft paper, figure 13).</summary>
public sealed record InstallSnapshot(
    ServerId From, ServerId To, Term Term, SnapshotMetadata Snapshot, long Offset, ReadOnlyMemory<byte> Data, long HeartbeatSequence)
    : RaftMessage(From, To, Term);

/// <summary>Answers an <see cref="InstallSnapshot"/>.</summary>
/// <param name="From">The follower.</param>
/// <param name="To">The leader.</param>
/// <param name="Term">The follower's current term.</param>
/// <param name="SnapshotIndex">The snapshot's index, or 0 if the request was from an earlier term.</param>
/// <param name="NextOffset">The number of bytes stored, which is the offset of the next chunk.</param>
/// <param name="Installed">Whether the follower's durable log matches the leader's up to the snapshot's index.</param>
/// <param name="HeartbeatSequence">The request's sequence, or 0 if the request was from an earlier term.</param>
public sealed record InstallSnapshotReply(
    ServerId From, ServerId To, Term Term, LogIndex SnapshotIndex, long NextOffset, bool Installed, long HeartbeatSequence)
    : RaftMessage(From, To, Term);
