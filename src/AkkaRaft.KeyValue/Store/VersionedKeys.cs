using System.IO.Hashing;
using System.Runtime.InteropServices;
using AkkaRaft.Core.Log;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// The keys at every revision since the last compaction. The tree has the newest version of each key. An undo log has one change per
/// write, with the version that the write replaced. Each version is therefore stored once.
/// </summary>
internal sealed class VersionedKeys(long firstChange = 0) : IDisposable
{
    /// <summary>A deleted record of this size is not copied into the undo log, because one command can delete the whole store.</summary>
    private const int RetireDeletedBytes = 128;

    /// <summary>The same for an overwritten record. Copying smaller ones into reused chunks is cheaper for the garbage collector.</summary>
    private const int RetireOverwrittenBytes = 16 * 1024;

    /// <summary>Limits one trim, because each change costs time even if it is small.</summary>
    private const int MaxChangesPerTrim = 50_000;

    /// <summary>Records are overwritten in place only while no capture is open. Other threads decrement this count.</summary>
    private int _openCaptures;
    private VersionedKeys? _capturedFrom;

    public RecordTree Tree { get; private init; } = new();

    /// <summary>Deleted keys that are not compacted yet. A separate tree lets reads of the newest revision skip them.</summary>
    public RecordTree Tombstones { get; private init; } = new();

    public RecordQueue Changes { get; private init; } = new(firstChange);

    public long Revision { get; set; } = 1;

    /// <summary>The oldest revision that can be read and watched, or -1 before the first compaction.</summary>
    public long CompactedRevision { get; set; } = -1;

    public long HistoryBytes { get; private set; }

    public long LiveBytes { get; private set; }

    /// <summary>The sum of the hashes of all versions. It ignores order, so a write updates it in constant time.</summary>
    public UInt128 Hash { get; private set; }

    private RetiredRecords Retired { get; init; } = new();

    private bool IsCaptured => Volatile.Read(ref _openCaptures) > 0;

    public KeyRecord? Find(ReadOnlySpan<byte> key) => Tree[key] is { } newest ? new KeyRecord(newest) : null;

    /// <summary>The keys of a range at a revision, in order. A revision of 0 or less means the newest.</summary>
    public IEnumerable<KeyRecord> In(KeyRange range, long revision = 0) => revision <= 0 || revision >= Revision
        ? Scan(Tree, range)
        : WithTombstones(range).Select(newest => VersionAt(newest, revision)).Where(record => record.Head.Version > 0);

    /// <summary>Writes a version or a tombstone at <see cref="Revision"/>, and returns the head of the previous version.</summary>
    public KeyHead Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease, KeyEventKind kind)
    {
        var (target, other) = kind == KeyEventKind.Set ? (Tree, Tombstones) : (Tombstones, Tree);
        ref var slot = ref target.Slot(key);
        var (previous, length) = (slot ?? other.Remove(key), KeyRecord.SizeOf(key, value));
        var before = previous is null ? default : new KeyRecord(previous).Head;
        var head = kind == KeyEventKind.Set ? before.Next(Revision, lease, Changes.Next) : new KeyHead(0, Revision, 0, 0, Changes.Next);
        var isReused = previous?.Length == length && !IsCaptured;
        if (previous is not null)
        {
            var isRetired = !isReused && previous.Length >= (kind == KeyEventKind.Set ? RetireOverwrittenBytes : RetireDeletedBytes);
            AddChange(Revision, kind, new KeyRecord(previous), isRetired ? Retired.Add(previous) : null);
        }

        slot = KeyRecord.Fill(isReused ? previous! : new byte[length], key, head, value);
        if (previous is null)
        {
            AddChange(Revision, kind, new KeyRecord(new KeyRecord(slot).KeyOnly));
        }

        LiveBytes += (head.Version > 0 ? length : 0) - (before.Version > 0 ? previous!.Length : 0);
        Hash += XxHash128.HashToUInt128(slot);
        return before;
    }

    /// <summary>Adds a key without recording a change.</summary>
    public void Load(byte[] record)
    {
        var isLive = new KeyRecord(record).Head.Version > 0;
        (isLive ? Tree : Tombstones).Slot(KeyRecord.KeyOf(record)) = record;
        (LiveBytes, Hash) = (LiveBytes + (isLive ? record.Length : 0), Hash + XxHash128.HashToUInt128(record));
    }

    public void LoadChange(long revision, KeyEventKind kind, KeyRecord previous)
    {
        AddChange(revision, kind, previous);
        Hash += previous.Hash;
    }

    public bool NeedsTrim(long maxHistoryBytes) =>
        Changes.First < Changes.Next && ChangeAt(Changes.First).Revision < (HistoryBytes > maxHistoryBytes ? Revision : CompactedRevision);

    /// <summary>Frees compacted changes, and compacts further while the history is too large. The budget limits the pause.</summary>
    public void Trim(long maxHistoryBytes, long budgetBytes)
    {
        for (var left = MaxChangesPerTrim; left > 0 && budgetBytes > 0 && NeedsTrim(maxHistoryBytes); left--)
        {
            var oldest = ChangeAt(Changes.First);
            if (oldest is { Kind: not KeyEventKind.Set, NextChange: 0 })
            {
                Hash -= XxHash128.HashToUInt128(Tombstones.Remove(oldest.Previous.Key));
            }

            CompactedRevision = Math.Max(CompactedRevision, oldest.Revision + 1);
            Hash -= oldest.Previous.Hash + HashOf(oldest.Revision, oldest.Kind, oldest.Previous);
            HistoryBytes -= oldest.SizeBytes;
            budgetBytes -= oldest.SizeBytes;
            if (oldest.RetiredNumber is { } number)
            {
                Retired.RemoveOldest(number, IsCaptured);
            }

            Changes.RemoveBefore(Changes.First + 1, reuseChunks: !IsCaptured);
        }
    }

    public KeyChange ChangeAt(long number) => new(Changes[number], Retired);

    /// <summary>The version that a change wrote. Do not call this on a capture, whose links may point to later changes.</summary>
    public KeyRecord WrittenBy(KeyChange change) => change.NextChange == 0
        ? new KeyRecord((change.Kind == KeyEventKind.Set ? Tree : Tombstones)[change.Previous.Key])
        : ChangeAt(change.NextChange).Previous;

    /// <summary>The position of the first change at or after a revision.</summary>
    public long FirstChangeFrom(long revision)
    {
        // Searches from the end in growing steps, because most watchers need only the latest changes.
        var (low, high) = (Changes.First, Changes.Next);
        for (var step = 1L; low < high; step *= 2)
        {
            var middle = Math.Max(high - Math.Min(step, high - low), (low + high) >>> 1);
            (low, high) = ChangeAt(middle).Revision < revision ? (middle + 1, high) : (low, middle);
            step = Math.Min(step, int.MaxValue);
        }

        return low;
    }

    /// <summary>A copy that another thread may read until it disposes of it.</summary>
    public VersionedKeys Capture()
    {
        Interlocked.Increment(ref _openCaptures);
        return new VersionedKeys
        {
            Tree = Tree.Capture(), Changes = Changes.Capture(), Revision = Revision, CompactedRevision = CompactedRevision,
            Tombstones = Tombstones.Capture(), LiveBytes = LiveBytes, HistoryBytes = HistoryBytes, _capturedFrom = this,
            Retired = Retired.Capture(),
        };
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _capturedFrom, null) is { } source)
        {
            Interlocked.Decrement(ref source._openCaptures);
        }
    }

    private static ulong HashOf(long revision, KeyEventKind kind, KeyRecord previous) =>
        XxHash3.HashToUInt64(previous.Key, seed: (revision << 8) + (byte)kind);

    private static IEnumerable<KeyRecord> Scan(RecordTree tree, KeyRange range) => range.End.IsEmpty
        ? tree[range.Key.Span] is { } only ? [new KeyRecord(only)] : []
        : tree.From(range.Key.Memory).Select(bytes => new KeyRecord(bytes)).TakeWhile(record => range.Contains(record.Key));

    private IEnumerable<KeyRecord> WithTombstones(KeyRange range)
    {
        using var live = Scan(Tree, range).GetEnumerator();
        using var deleted = Scan(Tombstones, range).GetEnumerator();
        for (var (hasLive, hasDeleted) = (live.MoveNext(), deleted.MoveNext()); hasLive || hasDeleted;)
        {
            var isLive = !hasDeleted || (hasLive && live.Current.Key.SequenceCompareTo(deleted.Current.Key) < 0);
            yield return isLive ? live.Current : deleted.Current;
            (hasLive, hasDeleted) = isLive ? (live.MoveNext(), hasDeleted) : (hasLive, deleted.MoveNext());
        }
    }

    private KeyRecord VersionAt(KeyRecord record, long revision)
    {
        while (record.Head.ModRevision > revision)
        {
            record = ChangeAt(record.Head.Change).Previous;
        }

        return record;
    }

    private void AddChange(long revision, KeyEventKind kind, KeyRecord previous, long? retiredNumber = null)
    {
        if (previous.HasHead && previous.Head.Change >= Changes.First)
        {
            ChangeAt(previous.Head.Change).Link(Changes.Next);
        }

        var bytes = Changes.Append(KeyChange.HeadBytes + (retiredNumber is null ? previous.Bytes.Length : sizeof(long)));
        KeyChange.Fill(bytes, revision, kind, previous, retiredNumber);
        HistoryBytes += KeyChange.HeadBytes + previous.Bytes.Length;
        Hash += HashOf(revision, kind, previous);
    }
}

/// <summary>The metadata of one version of a key. <c>Change</c> is its position in the undo log. A tombstone has version 0.</summary>
internal readonly record struct KeyHead(long CreateRevision, long ModRevision, long Version, long Lease, long Change)
{
    public const int Size = 5 * sizeof(long);

    public KeyHead Next(long revision, long lease, long change) =>
        new(Version == 0 ? revision : CreateRevision, revision, Version + 1, lease, change);
}

/// <summary>One version of a key: key length, key, and usually a head and a value. The next write may overwrite the bytes.</summary>
internal readonly record struct KeyRecord(ReadOnlyMemory<byte> Bytes)
{
    public ReadOnlySpan<byte> Key => KeyOf(Bytes.Span);

    public ReadOnlyMemory<byte> KeyOnly => Bytes[..HeadOffset];

    public bool HasHead => Bytes.Length > HeadOffset;

    public KeyHead Head => HasHead ? MemoryMarshal.Read<KeyHead>(Bytes.Span[HeadOffset..]) : default;

    public ReadOnlySpan<byte> Value => Bytes.Span[(HeadOffset + KeyHead.Size)..];

    public UInt128 Hash => HasHead ? XxHash128.HashToUInt128(Bytes.Span) : 0;

    private int HeadOffset => sizeof(int) + MemoryMarshal.Read<int>(Bytes.Span);

    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record) => record.Slice(sizeof(int), MemoryMarshal.Read<int>(record));

    public static int SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => sizeof(int) + key.Length + KeyHead.Size + value.Length;

    public static byte[] Fill(byte[] record, ReadOnlySpan<byte> key, KeyHead head, ReadOnlySpan<byte> value)
    {
        MemoryMarshal.Write(record, key.Length);
        key.CopyTo(record.AsSpan(sizeof(int)));
        MemoryMarshal.Write(record.AsSpan(sizeof(int) + key.Length), head);
        value.CopyTo(record.AsSpan(record.Length - value.Length));
        return record;
    }

    public Proto.KeyValue ToMessage(bool keyOnly = false)
    {
        var head = Head;
        return new Proto.KeyValue
        {
            Key = ByteString.CopyFrom(Key), Value = keyOnly ? ByteString.Empty : ByteString.CopyFrom(Value),
            CreateRevision = head.CreateRevision, ModRevision = head.ModRevision, Version = head.Version, Lease = head.Lease,
        };
    }
}

/// <summary>A view of an entry in the undo log. Its head is followed by the replaced version, or by its number in <c>Retired</c>.</summary>
internal readonly record struct KeyChange(ReadOnlyMemory<byte> Bytes, RetiredRecords Retired)
{
    public const int HeadBytes = (2 * sizeof(long)) + 1;

    /// <summary>This bit shares a byte with the kind.</summary>
    private const int IsRetired = 0x80;

    /// <summary>The position of the next change of the same key, or 0 if there is none yet.</summary>
    public long NextChange => MemoryMarshal.Read<long>(Bytes.Span);

    public long Revision => MemoryMarshal.Read<long>(Bytes.Span[sizeof(long)..]);

    public KeyEventKind Kind => (KeyEventKind)(Bytes.Span[HeadBytes - 1] & ~IsRetired);

    public long? RetiredNumber => (Bytes.Span[HeadBytes - 1] & IsRetired) != 0 ? MemoryMarshal.Read<long>(Bytes.Span[HeadBytes..]) : null;

    /// <summary>The size that counts toward the history's limit. It is the same on all servers, wherever they keep the version.</summary>
    public int SizeBytes => HeadBytes + Previous.Bytes.Length;

    /// <summary>The replaced version, or only the key if there was none.</summary>
    public KeyRecord Previous => new(RetiredNumber is { } number ? Retired[number] : Bytes[HeadBytes..]);

    public static void Fill(Span<byte> bytes, long revision, KeyEventKind kind, KeyRecord previous, long? retiredNumber)
    {
        MemoryMarshal.Write(bytes, 0L);
        MemoryMarshal.Write(bytes[sizeof(long)..], revision);
        bytes[HeadBytes - 1] = (byte)kind;
        if (retiredNumber is { } number)
        {
            bytes[HeadBytes - 1] |= IsRetired;
            MemoryMarshal.Write(bytes[HeadBytes..], number);
        }
        else
        {
            previous.Bytes.Span.CopyTo(bytes[HeadBytes..]);
        }
    }

    public void Link(long nextChange) => MemoryMarshal.Write(MemoryMarshal.AsMemory(Bytes).Span, nextChange);
}
