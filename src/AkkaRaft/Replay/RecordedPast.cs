using AkkaRaft.Core;
using AkkaRaft.Data;

namespace AkkaRaft.Replay;

/// <summary>What a replay can use of one history: the states at which it can begin, and the entries.</summary>
/// <param name="Path">What the user has named.</param>
/// <param name="Starts">The states, oldest first. There is at least one.</param>
/// <param name="Log">The committed entries.</param>
internal sealed record RecordedPast(string Path, IReadOnlyList<ReplayStart> Starts, IRecordedLog Log)
{
    public string ClusterId => Starts[0].Header.ClusterId;

    public LogIndex Last => LogIndex.Max(Log.Last, Starts[^1].Index);

    /// <summary>The oldest state that the entries continue. Backups can be older than the archive.</summary>
    public ReplayStart Beginning =>
        Starts.FirstOrDefault(start => start.Index.Next >= Log.FirstKept && start.Index < Log.Last) ?? Starts[^1];
}

/// <summary>A backup, a snapshot, or the empty state before entry 1, which has no file.</summary>
internal sealed record ReplayStart(SnapshotHeader Header, string? File)
{
    public LogIndex Index => Header.LastIncludedIndex;

    /// <summary>The latest time in its entries, or the default value if none of them has a time.</summary>
    public DateTime Time => Header.Context.Now;

    /// <summary>The history that continues this state. The archive of a recovered cluster can begin in the one before.</summary>
    public long History { get; init; } = Header.Configuration.History;
}
