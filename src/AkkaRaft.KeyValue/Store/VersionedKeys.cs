using System.IO.Hashing;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// The keys at every revision since the last compaction. The tree has the newest version of each key. An undo log has one change per
/// write, with the version that the write replaced. Each version is therefore stored once.
/// </summary>
internal sealed class VersionedKeys(long firstChange = 0) : IDisposable
{
    /// <summary>
    /// The size from which a deleted record is not copied into the undo log, because one command can delete the whole store.
    /// </summary>
    private const int RetireDeletedBytes = 128;

    /// <summary>Limits one trim, because each change costs time even if it is small.</summary>
    private const int MaxChangesPerTrim = 50_000;

    /// <summary>
    /// How many captures are open. Records are overwritten in place only while none is. Other threads decrement this count.
    /// </summary>
    private int _openCaptures;
    private VersionedKeys? _capturedFrom;

    public RecordTree Tree { get; private set; } = new();

    /// <summary>Deleted keys that are not compacted yet. A separate tree lets reads of the newest revision skip them.</summary>
    public RecordTree Tombstones { get; private set; } = new();

    public UndoLog Changes { get; private init; } = new(firstChange);

    public long Revision { get; set; } = 1;

    /// <summary>The oldest revision that can be read and watched, or -1 before the first compaction.</summary>
    public long CompactedRevision { get; set; } = -1;

    /// <summary>The size of the undo log, which <see cref="KeyValueLimits.HistoryBytes"/> limits.</summary>
    public long OldVersionBytes { get; private set; }

    /// <summary>The size of the newest versions.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>The sum of the hashes of all versions. It ignores order, so a write updates it in constant time.</summary>
    public UInt128 Hash { get; private set; }

    /// <summary>The latest revision of any key that was loaded. Only an import, which has no history, may rely on it.</summary>
    public long LatestLoadedRevision { get; private set; }

    private bool IsCaptured => Volatile.Read(ref _openCaptures) > 0;

    public KeyRecord? Find(ReadOnlySpan<byte> key) => Tree[key];

    /// <summary>The keys of a range at a revision, in order. A revision of 0 or less means the newest.</summary>
    public IEnumerable<KeyRecord> In(KeyRange range, long revision = 0)
    {
        var isNewest = revision <= 0 || revision >= Revision;
        return isNewest ? Scan(Tree, range) : ScanAt(range, revision);
    }

    /// <summary>The versions and tombstones of each key in a range, from its newest back to the last one that is compacted.</summary>
    /// <remarks>It lacks the tombstones that have been freed. If a key did not exist before, its last record has no head.</remarks>
    public IEnumerable<KeyRecord> VersionsIn(KeyRange range)
    {
        foreach (var newest in WithTombstones(range))
        {
            var record = newest;
            while (record.Head.ModRevision >= CompactedRevision)
            {
                yield return record;
                record = Changes[record.Head.Change].Previous;
            }

            yield return record;
        }
    }

    /// <summary>Writes a version or a tombstone at <see cref="Revision"/>, and returns the head of the previous version.</summary>
    /// <remarks>A large value is not copied, so the caller must never change it.</remarks>
    public KeyHead Write(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, long lease, KeyEventKind kind)
    {
        var isSet = kind == KeyEventKind.Set;
        var target = isSet ? Tree : Tombstones;
        var other = isSet ? Tombstones : Tree;
        ref var slot = ref target.Slot(key);

        // A key is in one of the two trees. It moves when it is deleted or created again.
        var stored = slot ?? other.Remove(key);
        var previous = stored is null ? default : KeyRecord.Of(stored);
        var before = stored is null ? default : previous.Head;
        var head = isSet ? before.Next(Revision, lease, Changes.Next) : KeyHead.Tombstone(Revision, Changes.Next);
        if (stored is null)
        {
            slot = NewRecord(key, head, value, reusable: null);
            AddChange(Revision, kind, new KeyRecord(KeyRecord.Of(slot).KeyOnly));
        }
        else
        {
            var isRetired = previous.Length >= (isSet ? SharedRecord.MinValueBytes : RetireDeletedBytes);
            AddChange(Revision, kind, previous, retired: isRetired ? stored : null);

            // Once the undo log has a copy, overwriting the record in place saves an allocation.
            slot = NewRecord(key, head, value, reusable: isRetired || IsCaptured ? null : (byte[])stored);
            if (before.IsLive)
            {
                LiveBytes -= previous.Length;
            }
        }

        Include(KeyRecord.Of(slot));
        return before;
    }

    /// <summary>Adds a key from an import, without recording a change.</summary>
    public void Load(byte[] bytes)
    {
        var record = new KeyRecord(bytes);
        var tree = record.Head.IsLive ? Tree : Tombstones;
        tree.Slot(record.Key) = bytes;
        IncludeLoaded(record);
    }

    /// <summary>Fills the empty trees from a snapshot, which has the records of each in key order. It copies the records.</summary>
    public void LoadInOrder(IEnumerable<KeyRecord> records)
    {
        var live = new RecordTree.Builder();
        var deleted = new RecordTree.Builder();
        foreach (var record in records)
        {
            var builder = record.Head.IsLive ? live : deleted;
            builder.Add(record);
            IncludeLoaded(record);
        }

        Tree = live.Build();
        Tombstones = deleted.Build();
    }

    /// <summary>Adds a change from a snapshot.</summary>
    public void LoadChange(long revision, KeyEventKind kind, KeyRecord previous)
    {
        // Responses refer to large values, so those need arrays of their own.
        var retired = previous.Length >= SharedRecord.MinValueBytes ? previous.Bytes.ToArray() : null;
        AddChange(revision, kind, previous, retired);
        Hash += previous.Hash;
    }

    public bool NeedsTrim(long maxOldVersionBytes)
    {
        // The changes of the newest revision stay, however large they are.
        var firstToKeep = OldVersionBytes > maxOldVersionBytes ? Revision : CompactedRevision;
        return Changes.Count > 0 && Changes[Changes.First].Revision < firstToKeep;
    }

    /// <summary>Frees compacted changes, and compacts further while old versions exceed the limit. The budget limits the pause.</summary>
    public void Trim(long maxOldVersionBytes, long budgetBytes, DeletedKeys deleted)
    {
        for (var left = MaxChangesPerTrim; left > 0 && budgetBytes > 0 && NeedsTrim(maxOldVersionBytes); left--)
        {
            var oldest = Changes[Changes.First];
            if (oldest is { Kind: not KeyEventKind.Set, NextChange: 0 })
            {
                // The key was deleted and never set again, so no read can need its tombstone.
                var tombstone = Tombstones.Remove(oldest.Previous.Key);
                Hash -= KeyRecord.Of(tombstone).Hash;
                deleted.Add(oldest.Previous.Key, oldest.Revision);
            }

            CompactedRevision = Math.Max(CompactedRevision, oldest.Revision + 1);
            Hash -= oldest.Previous.Hash + HashOf(oldest.Revision, oldest.Kind, oldest.Previous);
            OldVersionBytes -= oldest.SizeBytes;
            budgetBytes -= oldest.SizeBytes;
            Changes.RemoveOldest(IsCaptured);
        }
    }

    /// <summary>The version that a change wrote. Do not call this on a capture, whose links may point to later changes.</summary>
    public KeyRecord WrittenBy(KeyChange change)
    {
        if (change.NextChange != 0)
        {
            return Changes[change.NextChange].Previous;
        }

        var tree = change.Kind == KeyEventKind.Set ? Tree : Tombstones;
        return tree[change.Previous.Key].GetValueOrDefault();
    }

    /// <summary>The position of the first change at or after a revision.</summary>
    public long FirstChangeFrom(long revision)
    {
        // Searches from the end in growing steps, because most watchers need only the latest changes. It bisects once that is faster.
        var low = Changes.First;
        var high = Changes.Next;
        var step = 1L;
        while (low < high)
        {
            var probe = Math.Max(high - step, (low + high) >>> 1);
            if (Changes[probe].Revision < revision)
            {
                low = probe + 1;
            }
            else
            {
                high = probe;
            }

            step = Math.Min(2 * step, Changes.Count);
        }

        return low;
    }

    /// <summary>A copy that another thread may read until it disposes of it.</summary>
    public VersionedKeys Capture()
    {
        Interlocked.Increment(ref _openCaptures);
        return new VersionedKeys
        {
            Tree = Tree.Capture(),
            Tombstones = Tombstones.Capture(),
            Changes = Changes.Capture(),
            Revision = Revision,
            CompactedRevision = CompactedRevision,
            LiveBytes = LiveBytes,
            OldVersionBytes = OldVersionBytes,
            _capturedFrom = this,
        };
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _capturedFrom, null) is { } source)
        {
            Interlocked.Decrement(ref source._openCaptures);
        }
    }

    private static object NewRecord(ReadOnlySpan<byte> key, KeyHead head, ReadOnlyMemory<byte> value, byte[]? reusable)
    {
        if (value.Length >= SharedRecord.MinValueBytes)
        {
            var keyAndHead = new byte[KeyRecord.SizeOf(key, value: [])];
            return new SharedRecord(KeyRecord.Fill(keyAndHead, key, head, value: []), value);
        }

        var length = KeyRecord.SizeOf(key, value.Span);
        return KeyRecord.Fill(reusable?.Length == length ? reusable : new byte[length], key, head, value.Span);
    }

    private static ulong HashOf(long revision, KeyEventKind kind, KeyRecord previous) =>
        XxHash3.HashToUInt64(previous.Key, seed: (revision << 8) + (byte)kind);

    private static IEnumerable<KeyRecord> Scan(RecordTree tree, KeyRange range)
    {
        if (range.End.IsEmpty)
        {
            return tree[range.Key.Span] is { } only ? [only] : [];
        }

        return tree.From(range.Key.Memory).TakeWhile(record => range.Contains(record.Key));
    }

    private IEnumerable<KeyRecord> ScanAt(KeyRange range, long revision) =>
        WithTombstones(range).Select(newest => VersionAt(newest, revision)).Where(record => record.Head.IsLive);

    /// <summary>Merges the two trees in key order.</summary>
    private IEnumerable<KeyRecord> WithTombstones(KeyRange range)
    {
        using var live = Scan(Tree, range).GetEnumerator();
        using var deleted = Scan(Tombstones, range).GetEnumerator();
        var hasLive = live.MoveNext();
        var hasDeleted = deleted.MoveNext();
        while (hasLive || hasDeleted)
        {
            if (!hasDeleted || (hasLive && live.Current.Key.SequenceCompareTo(deleted.Current.Key) < 0))
            {
                yield return live.Current;
                hasLive = live.MoveNext();
            }
            else
            {
                yield return deleted.Current;
                hasDeleted = deleted.MoveNext();
            }
        }
    }

    private KeyRecord VersionAt(KeyRecord record, long revision)
    {
        while (record.Head.ModRevision > revision)
        {
            record = Changes[record.Head.Change].Previous;
        }

        return record;
    }

    private void IncludeLoaded(KeyRecord record)
    {
        LatestLoadedRevision = Math.Max(LatestLoadedRevision, record.Head.ModRevision);
        Include(record);
    }

    /// <summary>Adds a record that has entered a tree to the size and the hash.</summary>
    private void Include(KeyRecord record)
    {
        Hash += record.Hash;
        if (record.Head.IsLive)
        {
            LiveBytes += record.Length;
        }
    }

    /// <summary>Records a change. If the previous version is <paramref name="retired"/>, it is kept and not copied.</summary>
    private void AddChange(long revision, KeyEventKind kind, KeyRecord previous, object? retired = null)
    {
        if (previous.HasHead && previous.Head.Change >= Changes.First)
        {
            Changes[previous.Head.Change].Link(Changes.Next);
        }

        if (retired is null)
        {
            Changes.Add(revision, kind, previous);
        }
        else
        {
            Changes.AddWithoutCopy(revision, kind, retired);
        }

        OldVersionBytes += KeyChange.HeadBytes + previous.Length;
        Hash += HashOf(revision, kind, previous);
    }
}
