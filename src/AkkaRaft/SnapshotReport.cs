using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>Describes a backup or snapshot file. What could not be read is empty or zero.</summary>
public sealed record SnapshotReport
{
    /// <summary>The path of the file.</summary>
    public required string Path { get; init; }

    /// <summary>The size of the file. For a snapshot of state on disk, this includes the files with its rows.</summary>
    public required long SizeBytes { get; init; }

    /// <summary>The file's SHA-256, in lowercase hexadecimal.</summary>
    public required string Checksum { get; init; }

    /// <summary>The cluster that wrote the file.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The <see cref="IStateMachine.StateMachineName"/> of the state.</summary>
    public required string StateMachine { get; init; }

    /// <summary>The last entry that the state includes.</summary>
    public required LogIndex Index { get; init; }

    /// <summary>The term of the last entry that the state includes.</summary>
    public required Term Term { get; init; }

    /// <summary>The number of rows in the state's tables.</summary>
    public long Rows { get; init; }

    /// <summary>Why the file cannot be used, or null if it is intact.</summary>
    public string? Error { get; init; }
}
