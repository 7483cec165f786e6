using AkkaRaft.Core;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>Describes the readable part of a server's data.</summary>
public sealed record DataReport : IPipedResult
{
    /// <summary>The cluster that owns the data.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The server that owns the data.</summary>
    public required ServerId Server { get; init; }

    /// <summary>The last entry, whether or not it is committed.</summary>
    public required LogIndex LastLogIndex { get; init; }

    /// <summary>The term of the last entry. The best survivor has the highest term, and then the highest index.</summary>
    public required Term LastLogTerm { get; init; }

    /// <summary>The voters and learners according to the log.</summary>
    public required IReadOnlyList<ServerId> Members { get; init; }

    /// <summary>The snapshot files, oldest first.</summary>
    public required IReadOnlyList<SnapshotReport> Snapshots { get; init; }

    /// <summary>What is damaged or missing. Empty if all checksums are valid.</summary>
    public required IReadOnlyList<string> Errors { get; init; }
}
