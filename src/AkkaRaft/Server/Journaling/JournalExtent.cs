using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using SnapshotMetadata = AkkaRaft.Core.Log.SnapshotMetadata;

namespace AkkaRaft.Server;

/// <summary>Tracks the journal's records to determine which of them can be trimmed.</summary>
internal sealed class JournalExtent
{
    private readonly Queue<EntriesRecord> _entries = new();
    private readonly List<SnapshotRecord> _snapshots = [];
    private long _lastVote;
    private long _deletedUpTo;

    /// <summary>The sequence number up to which records are deleted or marked for deletion.</summary>
    public long TrimmedUpTo { get; private set; }

    public bool HasOwner { get; private set; }

    public void Note(long sequenceNr, object record)
    {
        switch (record)
        {
            case EntriesAppended appended:
                var last = appended.GetFirstIndex().Previous + appended.Entries.Count;
                _entries.Enqueue(new EntriesRecord(sequenceNr, last, appended.GetSizeBytes()));
                break;
            case TermAndVote:
                _lastVote = sequenceNr;
                break;
            case SnapshotRecorded { Snapshot: var snapshot }:
                // Keep the term and vote that were current at this snapshot.
                _snapshots.Add(new SnapshotRecord(_lastVote > 0 ? _lastVote : sequenceNr, snapshot));
                break;
            case JournalOwner owner:
                HasOwner = true;
                TrimmedUpTo = Math.Max(TrimmedUpTo, owner.TrimmedUpTo);
                break;
        }
    }

    public long TrimmableUpTo(LogIndex upTo, SnapshotMetadata? oldestBase)
    {
        var first = _snapshots.FindLastIndex(recorded => recorded.Snapshot == oldestBase);
        if (first < 0)
        {
            return TrimmedUpTo;
        }

        var firstNeededEntries = _entries.Where(record => record.Last > upTo).Select(record => record.SequenceNr);
        var needed = Math.Min(_snapshots[first].SequenceNr, firstNeededEntries.FirstOrDefault(long.MaxValue));
        return Math.Max(TrimmedUpTo, needed - 1);
    }

    /// <summary>Returns the size of the records that end with an entry after the first index, up to and including the second.</summary>
    public long BytesBetween(LogIndex after, LogIndex upTo) =>
        _entries.Where(record => record.Last > after && record.Last <= upTo).Sum(record => record.SizeBytes);

    /// <summary>Dequeues the next batch of records to delete. Returns its last sequence number, or null if nothing is left.</summary>
    public long? TakeStep(long upTo, int maxRecords, long maxBytes)
    {
        if (upTo <= _deletedUpTo)
        {
            return null;
        }

        var records = 0;
        var bytes = 0L;
        while (records < maxRecords && bytes < maxBytes && _entries.TryPeek(out var record) && record.SequenceNr <= upTo)
        {
            _entries.Dequeue();
            records++;
            bytes += record.SizeBytes;
        }

        _snapshots.RemoveAll(recorded => recorded.SequenceNr <= upTo);

        _deletedUpTo = _entries.TryPeek(out var next) && next.SequenceNr <= upTo ? next.SequenceNr - 1 : upTo;
        return _deletedUpTo;
    }

    private readonly record struct EntriesRecord(long SequenceNr, LogIndex Last, long SizeBytes);

    /// <summary>A snapshot, and the first record that is needed to start from it.</summary>
    private readonly record struct SnapshotRecord(long SequenceNr, SnapshotMetadata Snapshot);
}
