using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Log;

/// <summary>A server's durable state (Raft paper, figure 2), rebuilt by replaying its journal.</summary>
/// <remarks>A trimmed journal starts in the middle of the log. A later snapshot record covers the missing entries.</remarks>
internal sealed class PersistentState
{
    private readonly List<Slot> _entries = [];
    private readonly List<SnapshotMetadata> _snapshots = [];
    private long _history;
    private bool _hasReplayedEntries;

    /// <summary>The latest term that the server has seen.</summary>
    public Term CurrentTerm { get; private set; }

    /// <summary>The candidate that got the server's vote in <see cref="CurrentTerm"/>, or null.</summary>
    public ServerId? VotedFor { get; private set; }

    /// <summary>The history id. 0 if the journal is empty, or if it was restored and no new history has started yet.</summary>
    public long History => IsEmpty ? 0 : _history;

    /// <summary>The initial configuration, or null if the journal is empty or trimmed.</summary>
    public ClusterConfiguration? Bootstrap { get; private set; }

    /// <summary>Whether the journal has neither an initial configuration nor a snapshot.</summary>
    public bool IsEmpty => Bootstrap is null && _snapshots.Count == 0;

    /// <summary>The snapshots on disk, oldest first; at most two.</summary>
    public IReadOnlyList<SnapshotMetadata> Snapshots => _snapshots;

    /// <summary>The snapshot that the state machine starts from, or null.</summary>
    public SnapshotMetadata? Snapshot => _snapshots.Count == 0 ? null : _snapshots[^1];

    /// <summary>Index of the last discarded entry, or 0 if none was discarded.</summary>
    public LogIndex LastIncludedIndex { get; private set; }

    /// <summary>Index of the last entry, or of the snapshot if no entry follows it.</summary>
    public LogIndex LastIndex => LastIncludedIndex + _entries.Count;

    /// <summary>The consecutive entries after <see cref="LastIncludedIndex"/>.</summary>
    public IReadOnlyList<LogEntry> Entries => EntriesAfter(LastIncludedIndex);

    /// <summary>The latest configuration, or null if the journal is empty. This decodes all entries.</summary>
    public ClusterConfiguration? Configuration =>
        Entries.Select(entry => entry.Payload).OfType<ConfigurationChange>().LastOrDefault()?.Configuration
        ?? Snapshot?.Configuration ?? Bootstrap;

    /// <summary>Whether the journal names a newer snapshot than <see cref="Snapshot"/>, which could not be read.</summary>
    internal bool HasFallenBack { get; private set; }

    /// <summary>Applies the journal's next event.</summary>
    /// <exception cref="InvariantViolationException">The event cannot follow the previous ones; the journal is corrupt.</exception>
    public void Replay(RaftEvent raftEvent)
    {
        switch (raftEvent)
        {
            case Bootstrapped bootstrapped when Bootstrap is null:
                Bootstrap = bootstrapped.Configuration;
                break;
            case TermAndVote termAndVote when termAndVote.CurrentTerm > CurrentTerm || IsFirstVote(termAndVote):
                CurrentTerm = termAndVote.CurrentTerm;
                VotedFor = termAndVote.VotedFor;
                _history = termAndVote.History;
                break;
            case EntriesAppended { Entries.Count: > 0 } appended when CanFollow(appended.GetFirstIndex()):
                Append(appended.GetFirstIndex(), appended.Entries);
                break;
            case SnapshotRecorded recorded when CanFollow(recorded):
                Record(recorded);
                break;
            default:
                throw new InvariantViolationException(
                    $"The journal cannot be replayed: {raftEvent}{At(raftEvent)} is not valid in term {CurrentTerm}, "
                    + $"with a log that starts after entry {LastIncludedIndex} and ends at entry {LastIndex}.");
        }
    }

    /// <summary>Ends the replay and discards the entries that the oldest snapshot covers.</summary>
    /// <exception cref="InvariantViolationException">Entries are missing and no snapshot covers them.</exception>
    public void Complete()
    {
        // Drop the older snapshot if the entries after it are gone. This happens when a snapshot from the leader replaces the log.
        while (_snapshots.Count > 1 && _snapshots[0].LastIncludedIndex < LastIncludedIndex)
        {
            _snapshots.RemoveAt(0);
        }

        if (_snapshots.Count > 0 && _snapshots[0].LastIncludedIndex > LastIncludedIndex)
        {
            _entries.RemoveRange(0, Math.Min(_entries.Count, (int)(_snapshots[0].LastIncludedIndex - LastIncludedIndex)));
            LastIncludedIndex = _snapshots[0].LastIncludedIndex;
        }

        if (LastIncludedIndex > LogIndex.Zero && !_snapshots.Exists(snapshot => snapshot.LastIncludedIndex == LastIncludedIndex))
        {
            throw new InvariantViolationException(
                $"The journal starts after entry {LastIncludedIndex}, but no snapshot covers the missing entries.");
        }
    }

    /// <summary>Falls back from an unreadable snapshot to the previous one. Returns false if no usable older snapshot exists.</summary>
    public bool FallBack()
    {
        if (_snapshots.Count < 2 || LastIncludedIndex > _snapshots[0].LastIncludedIndex)
        {
            return false;
        }

        _snapshots.RemoveAt(1);
        HasFallenBack = true;
        return true;
    }

    /// <summary>Returns the entries after an index that is at least <see cref="LastIncludedIndex"/>. It decodes only those.</summary>
    public IReadOnlyList<LogEntry> EntriesAfter(LogIndex index) =>
        [.. _entries.Skip((int)(index - LastIncludedIndex)).Select(slot => slot.Record[slot.Position])];

    /// <summary>
    /// Returns the entries that the last snapshot covers, or null if there are none. They are decoded on first use, on any thread.
    /// </summary>
    internal StoredEntries? EntriesInSnapshot()
    {
        var count = (int)Math.Clamp((Snapshot?.LastIncludedIndex ?? LogIndex.Zero) - LastIncludedIndex, 0, _entries.Count);
        var slots = _entries.GetRange(0, count);
        return count == 0
            ? null
            : new StoredEntries(LastIncludedIndex.Next, count, sizeBytes: 0, () => slots.ConvertAll(slot => slot.Record[slot.Position]));
    }

    private bool IsAnchored => Bootstrap is not null || _snapshots.Exists(snapshot => snapshot.LastIncludedIndex >= LastIncludedIndex);

    /// <summary>
    /// Whether the end of the log is still unknown. A snapshot's record does not show it: the log may have grown while the snapshot was
    /// taken, and those entries may be trimmed. <see cref="Complete"/> checks that a later snapshot covers them.
    /// </summary>
    private bool IsLastIndexUnknown => Bootstrap is null && !_hasReplayedEntries;

    private bool IsFirstVote(TermAndVote termAndVote) =>
        termAndVote.CurrentTerm == CurrentTerm && (VotedFor is null || termAndVote.VotedFor == VotedFor);

    private static string At(RaftEvent raftEvent) =>
        raftEvent is EntriesAppended { Entries.Count: > 0 } appended ? $" at {appended.GetFirstIndex()}" : "";

    private bool CanFollow(SnapshotRecorded recorded) =>
        recorded.Installed || recorded.Snapshot.LastIncludedIndex <= LastIndex || IsEmpty || IsLastIndexUnknown;

    private bool CanFollow(LogIndex at) =>
        at > LastIncludedIndex
            ? at <= LastIndex.Next || IsLastIndexUnknown
            : at > LogIndex.Zero && !IsAnchored;

    private void Append(LogIndex at, IReadOnlyList<LogEntry> entries)
    {
        if (IsLastIndexUnknown || at <= LastIncludedIndex)
        {
            // Start the log here. In a trimmed journal, a later write may start before the first entry replayed so far.
            _entries.Clear();
            LastIncludedIndex = at.Previous;
        }

        _hasReplayedEntries = true;
        var kept = (int)(at.Previous - LastIncludedIndex);
        _entries.RemoveRange(kept, _entries.Count - kept);
        for (var position = 0; position < entries.Count; position++)
        {
            _entries.Add(new Slot(entries, position));
        }
    }

    private void Record(SnapshotRecorded recorded)
    {
        var snapshot = recorded.Snapshot;
        if (recorded.Installed || _entries.Count == 0 || snapshot.LastIncludedIndex > LastIndex)
        {
            // Start the log after the snapshot. Either it came from the leader, or the entries that it covers were trimmed.
            _entries.Clear();
            LastIncludedIndex = snapshot.LastIncludedIndex;
        }

        // A trimmed journal may no longer have the record of the replaced snapshot.
        if (recorded.ReplacesLast && _snapshots.Count > 0)
        {
            _snapshots.RemoveAt(_snapshots.Count - 1);
        }

        AddSnapshot(_snapshots, snapshot);
    }

    internal static void AddSnapshot(List<SnapshotMetadata> snapshots, SnapshotMetadata snapshot)
    {
        // Existing snapshots at the same or a later index must have been unreadable, so this one replaces them.
        snapshots.RemoveAll(other => other.LastIncludedIndex >= snapshot.LastIncludedIndex);
        snapshots.Add(snapshot);
        if (snapshots.Count > 2)
        {
            snapshots.RemoveAt(0);
        }
    }

    /// <summary>Refers to an entry in its record, which may not be decoded yet.</summary>
    private readonly record struct Slot(IReadOnlyList<LogEntry> Record, int Position);
}
