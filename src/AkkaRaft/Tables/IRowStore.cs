namespace AkkaRaft.Tables;

/// <summary>Holds the rows of all tables of one state, sorted by the bytes of their keys. One thread at a time uses it.</summary>
internal interface IRowStore : IDisposable
{
    StoredRow? Find(byte[] key);

    /// <summary>Reads rows lazily. Dispose of the enumerator before this store is written or disposed of.</summary>
    IEnumerable<StoredRow> Scan(RowRange range);

    /// <summary>Adds, replaces and removes rows.</summary>
    void Write(IEnumerable<StoredRow> batch);

    /// <summary>Returns the rows as they are now. Another thread may read them while this store is written.</summary>
    IRowView TakeView();

    /// <summary>Repeats an earlier error of this store or of one of its views.</summary>
    /// <exception cref="StorageEngineException">The store has failed.</exception>
    void ThrowIfFailed()
    {
    }
}

/// <summary>The rows of all tables at one moment.</summary>
internal interface IRowView : IDisposable
{
    /// <summary>Reads the rows lazily, and throws at their end unless they add up to the totals.</summary>
    IEnumerable<StoredRow> ReadAll(RowTotals totals);
}
