using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;

namespace AkkaRaft.Server;

/// <summary>The reply to a snapshot request from the server's actor. Each request gets exactly one.</summary>
internal interface ISnapshotOutcome;

internal sealed record SnapshotWritten(SnapshotMetadata Snapshot, TimeSpan Took) : ISnapshotOutcome;

/// <summary>A snapshot has failed. It has a <c>Refusal</c> if the state itself is the cause.</summary>
internal sealed record SnapshotNotWritten(string Why, SnapshotRefusal? Refusal = null) : ISnapshotOutcome;

internal sealed record ChunkRead(SendSnapshotChunk Chunk, byte[] Data) : ISnapshotOutcome;

internal sealed record ChunkNotRead(SendSnapshotChunk Chunk, string Why) : ISnapshotOutcome
{
    /// <summary>Whether the damaged file is also in the working copy, so that a new snapshot would not help.</summary>
    public bool IsOfSharedFile { get; init; }
}

internal sealed record ChunkStored(SnapshotMetadata Snapshot, long UpTo) : ISnapshotOutcome;

internal sealed record SnapshotStored(SnapshotMetadata Snapshot) : ISnapshotOutcome;

internal sealed record SnapshotNotStored(SnapshotMetadata Snapshot, string Why) : ISnapshotOutcome;

internal sealed record SnapshotsPruned(string? Failure) : ISnapshotOutcome;
