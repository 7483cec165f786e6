using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

// Snapshots are files next to the journal. Each is written under a temporary name, synced and renamed; then the directory is synced.
internal sealed partial class SimulatedDisk
{
    private readonly List<SnapshotFile> _snapshots = [];
    private readonly List<byte> _part = [];
    private SnapshotFile? _temporary;

    /// <summary>The files that have their final names.</summary>
    public IReadOnlyList<SnapshotFile> Snapshots => _snapshots;

    /// <summary>How many bytes of an incoming snapshot are stored.</summary>
    public int PartLength => _part.Count;

    public SnapshotFile? Find(SnapshotMetadata snapshot) => _snapshots.Find(file => file.Is(snapshot));

    /// <summary>Starts a file under a temporary name.</summary>
    public void BeginSnapshot(SnapshotMetadata snapshot, byte[] content) => _temporary = new SnapshotFile(snapshot, content);

    /// <summary>Syncs and renames the temporary file, and syncs the directory.</summary>
    public void EndSnapshot()
    {
        Put(_temporary!);
        _temporary = null;
    }

    /// <summary>Stores a chunk of an incoming snapshot. A chunk at offset 0 restarts the file.</summary>
    public void StorePart(long offset, ReadOnlySpan<byte> data)
    {
        if (offset == 0)
        {
            _part.Clear();
        }

        _part.AddRange(data);
    }

    /// <summary>Verifies, syncs and renames the file after its last chunk; false if the verification fails.</summary>
    public bool EndParts(SnapshotMetadata snapshot)
    {
        var file = new SnapshotFile(snapshot, [.. _part]);
        _part.Clear();
        if (!file.IsWhole)
        {
            return false;
        }

        Put(file);
        return true;
    }

    /// <summary>Deletes all snapshots except these and newer ones.</summary>
    public void KeepSnapshots(IReadOnlyList<SnapshotMetadata> keep)
    {
        var newest = keep.Count == 0 ? LogIndex.Zero : keep.Max(snapshot => snapshot.LastIncludedIndex);
        _snapshots.RemoveAll(file => !keep.Any(file.Is) && file.Snapshot.LastIncludedIndex <= newest);
    }

    /// <summary>
    /// Deletes the prefix of the journal that is no longer needed. It stops at the first record with an entry after
    /// <paramref name="upTo"/>, and at the record of the oldest snapshot that the server may start from.
    /// </summary>
    public void Trim(LogIndex upTo, SnapshotMetadata? oldestBase)
    {
        var needed = oldestBase is null || _syncedRecords == 0
            ? -1
            : _file.FindIndex(0, _syncedRecords, record => record.Events.Any(written => IsOf(written, oldestBase)));
        var gone = 0;
        while (gone < needed && !_file[gone].Events.Any(written => IsAfter(written, upTo)))
        {
            gone++;
        }

        _lastBeforeTrim = gone > 0 ? _file[_syncedRecords - 1] : _lastBeforeTrim;
        _file.RemoveRange(0, gone);
        _syncedRecords -= gone;
    }

    private static bool IsAfter(RaftEvent written, LogIndex upTo) =>
        written is EntriesAppended { Entries: [.., { } last] } && last.Index > upTo;

    private static bool IsOf(RaftEvent written, SnapshotMetadata snapshot) =>
        written is SnapshotRecorded recorded && recorded.Snapshot == snapshot;

    private void Put(SnapshotFile file)
    {
        _snapshots.RemoveAll(other => other.Is(file.Snapshot));
        _snapshots.Add(file);
    }

    /// <summary>A file that was being written is lost, or was renamed at the last moment without the server knowing.</summary>
    private void LeaveUnfinishedFiles()
    {
        if (_temporary is { } temporary && random.Chance(0.3))
        {
            Put(temporary);
        }

        _temporary = null;
        _part.Clear();
    }
}
