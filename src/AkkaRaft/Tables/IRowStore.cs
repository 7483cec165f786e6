namespace AkkaRaft.Tables;

/// <summary>Rows that are sorted by the bytes of their keys.</summary>
internal interface IRowView : IDisposable
{
    /// <summary>Reads rows lazily. Dispose of the enumerator before this object is written or disposed of.</summary>
    IEnumerable<StoredRow> Scan(KeyRange range);
}

/// <summary>Holds the rows of all tables of one state. One thread at a time uses it.</summary>
internal interface IRowStore : IRowView
{
    StoredRow? Find(byte[] key);

    /// <summary>Adds, replaces and removes rows.</summary>
    void Write(IEnumerable<StoredRow> batch);

    /// <summary>Returns the rows as they are now. Another thread may read them, while this store is written.</summary>
    IRowView TakeView();

    /// <summary>Repeats an earlier error of this store or of one of its views.</summary>
    /// <exception cref="StorageEngineException">The store has failed.</exception>
    void ThrowIfFailed()
    {
    }
}
