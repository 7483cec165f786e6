using AkkaRaft.Tables;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>
/// Holds the latest writes until RocksDB needs them. A row that each command reads and replaces, such as a counter, then reaches RocksDB
/// only once. RocksDB's own buffer keeps each version, so it would fill sooner and cause more compactions.
/// </summary>
internal sealed class RecentWrites
{
    /// <summary>Passing this much to RocksDB takes a few milliseconds, for which one command waits.</summary>
    public const int MaxBytes = 512 << 10;

    private const int RowOverheadBytes = 64;

    private static readonly EqualityComparer<byte[]> ByContent =
        EqualityComparer<byte[]>.Create((left, right) => left.AsSpan().SequenceEqual(right), key => HashOf(key));

    private readonly Dictionary<byte[], StoredRow> _rows = new(ByContent);
    private long _bytes;

    public bool IsEmpty => _rows.Count == 0;

    public bool IsFull => _bytes >= MaxBytes;

    public static int HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    /// <summary>Returns the last write of a key, which may be a removal.</summary>
    public StoredRow? Find(byte[] key) => _rows.TryGetValue(key, out var row) ? row : null;

    public void Put(StoredRow row)
    {
        _bytes += Find(row.Key) is { } former ? row.SizeBytes - former.SizeBytes : row.SizeBytes + RowOverheadBytes;
        _rows[row.Key] = row;
    }

    /// <summary>Removes all writes. They are sorted, because RocksDB inserts a row faster after its neighbor.</summary>
    public List<StoredRow> TakeAll()
    {
        List<StoredRow> all = [.. _rows.Values];
        all.Sort(StoredRow.ByKey);
        _rows.Clear();
        _bytes = 0;
        return all;
    }
}
