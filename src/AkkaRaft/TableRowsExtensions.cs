namespace AkkaRaft;

/// <summary>Reads tables whose values are structs, such as numbers.</summary>
public static class TableRowsExtensions
{
    /// <summary>
    /// Returns a row's value, or null if there is no such row. <see cref="TableRows{TKey, TValue}.Get"/> would return a default such as 0.
    /// </summary>
    public static TValue? Find<TKey, TValue>(this TableRows<TKey, TValue> rows, TKey key)
        where TKey : notnull
        where TValue : struct
    {
        ArgumentNullException.ThrowIfNull(rows);
        return rows.TryGet(key, out var value) ? value : null;
    }
}
