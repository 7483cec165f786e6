namespace AkkaRaft.Persistence.Store;

/// <summary>Limits the sweep in one command, by its rows and by their size.</summary>
/// <param name="maxRows">How many events, parts or emptied ids it may remove.</param>
/// <param name="writtenBytes">What the command has stored before its sweep.</param>
internal sealed class SweepBudget(int maxRows, long writtenBytes = 0)
{
    private int _rows;
    private long _bytes = writtenBytes;

    public bool IsSpent => _rows >= maxRows || _bytes >= StoreLimits.MaxStoredBytes;

    /// <summary>Whether a row of this size may still be removed. Any row fits into a command that has done nothing else.</summary>
    public bool Allows(long bytes) => !IsSpent && _bytes + bytes <= StoreLimits.MaxStoredBytes;

    public void Spend(long bytes)
    {
        _rows++;
        _bytes += bytes;
    }

    /// <summary>Returns rows until the budget is spent.</summary>
    public IEnumerable<KeyValuePair<TKey, byte[]>> Take<TKey>(IEnumerable<KeyValuePair<TKey, byte[]>> rows)
    {
        foreach (var row in rows.TakeWhile(_ => !IsSpent))
        {
            Spend(row.Value.Length);
            yield return row;
        }
    }
}
