namespace AkkaRaft.Tables;

/// <summary>The number of rows in all tables, and the sum of their hashes. Each write updates both, so a digest reads no row.</summary>
internal readonly record struct RowTotals(long Count, ulong Hash)
{
    public RowTotals With(StoredRow row) => new(Count + 1, Hash + row.Hash);

    public RowTotals Without(StoredRow row) => new(Count - 1, Hash - row.Hash);

    /// <exception cref="InvalidDataException">The rows that were found are not the ones that were written.</exception>
    public void Require(RowTotals found)
    {
        if (found != this)
        {
            throw new InvalidDataException($"The tables should have {this}, but they have {found}.");
        }
    }

    public override string ToString() => $"{Count} rows with the hash {Hash:x16}";
}
