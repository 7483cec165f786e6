using AkkaRaft.Tables;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>
/// Keeps writes out of RocksDB during a checkpoint. That takes about ten syncs, and would include whatever is written before its flush.
/// </summary>
internal sealed class HeldWrites
{
    /// <summary>Beyond this, commands wait for the checkpoint. Only a disk that cannot keep up with the load gets there.</summary>
    public const int MaxBytes = 32 << 20;

    private const int RowOverheadBytes = 128;

    /// <summary>The row with the totals belongs to no table.</summary>
    private static readonly RowRange AllKeys = RowRange.AllTables with { Low = [] };

    private long _bytes;

    /// <summary>The last write of each key, which may be a removal.</summary>
    public MemoryRows Rows { get; private set; } = new();

    public bool IsFull => _bytes >= MaxBytes;

    public void Put(StoredRow row)
    {
        _bytes += Rows.Find(row.Key) is { } former ? row.SizeBytes - former.SizeBytes : row.SizeBytes + RowOverheadBytes;
        Rows.Put(row);
    }

    public List<StoredRow> TakeAll()
    {
        List<StoredRow> all = [.. Rows.Scan(AllKeys)];

        // An open cursor does not see these rows in RocksDB, so it keeps the former instance.
        Rows = new MemoryRows();
        _bytes = 0;
        return all;
    }
}
