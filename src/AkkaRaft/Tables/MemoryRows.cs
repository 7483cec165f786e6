using System.Collections.Immutable;

namespace AkkaRaft.Tables;

/// <summary>Rows in a balanced tree. A view shares the nodes of the tree, so it costs next to nothing.</summary>
internal sealed class MemoryRows : IRowStore, IRowView
{
    private readonly ImmutableList<StoredRow>.Builder _rows;

    public MemoryRows()
        : this([])
    {
    }

    private MemoryRows(ImmutableList<StoredRow> rows) => _rows = rows.ToBuilder();

    public bool IsEmpty => _rows.Count == 0;

    public StoredRow? Find(byte[] key) => Search(key) is >= 0 and var position ? _rows[position] : null;

    public IEnumerable<StoredRow> Scan(RowRange range)
    {
        var low = FirstFrom(range.Low);
        var high = FirstFrom(range.High);
        for (var step = 0; step < high - low; step++)
        {
            yield return _rows[range.IsBackward ? high - 1 - step : low + step];
        }
    }

    public void Write(IEnumerable<StoredRow> batch)
    {
        foreach (var row in batch)
        {
            if (!row.IsRemoval)
            {
                Put(row);
            }
            else if (Search(row.Key) is >= 0 and var position)
            {
                _rows.RemoveAt(position);
            }
        }
    }

    /// <summary>Adds or replaces a row. Unlike <see cref="Write"/>, this keeps a removal, which a buffer of writes needs.</summary>
    public void Put(StoredRow row)
    {
        var position = Search(row.Key);
        if (position >= 0)
        {
            _rows[position] = row;
        }
        else
        {
            _rows.Insert(~position, row);
        }
    }

    public void Clear() => _rows.Clear();

    /// <summary>Returns the first row of a range, which may be a removal.</summary>
    public StoredRow? First(RowRange range) => IsEmpty ? null : Scan(range).Cast<StoredRow?>().FirstOrDefault();

    public MemoryRows Copy() => new(_rows.ToImmutable());

    public IRowView TakeView() => Copy();

    public IEnumerable<StoredRow> ReadAll(RowTotals totals) => RowCheck.Counted(Scan(RowRange.AllTables), totals);

    public void Dispose()
    {
        // The garbage collector frees the rows.
    }

    /// <summary>Returns the position of a key, or the complement of the position at which it belongs.</summary>
    private int Search(byte[] key) => _rows.BinarySearch(new StoredRow(key, []), StoredRow.ByKey);

    private int FirstFrom(byte[] key)
    {
        var position = Search(key);
        return position >= 0 ? position : ~position;
    }
}
