using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using AkkaRaft.Tables;

namespace AkkaRaft;

/// <summary>
/// The rows of a <see cref="Table{TKey, TValue}"/>. A command sees its own writes, and leaves no row changed if it throws. Each read
/// returns a new object, so call <see cref="Set"/> to store a change.
/// </summary>
/// <remarks>
/// Use the rows only while the server calls the state machine, and on that thread. Otherwise each method throws
/// <see cref="InvalidOperationException"/>. A key that cannot be stored causes an <see cref="ArgumentException"/>, and a row that does not
/// match the table's types causes a <see cref="SerializationException"/>.
/// </remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class TableRows<TKey, TValue>
    where TKey : notnull
    where TValue : notnull
{
    private readonly Table<TKey, TValue> _table;
    private readonly TableState _state;

    internal TableRows(Table<TKey, TValue> table, TableState state)
    {
        ArgumentNullException.ThrowIfNull(table);
        _table = table;
        _state = state;
    }

    /// <summary>
    /// Returns a row's value, or the default of its type if there is no such row. For a struct such as a number, that is not null: use
    /// <see cref="TableRowsExtensions.Find"/> to tell a missing row from 0.
    /// </summary>
    public TValue? Get(TKey key) => TryGet(key, out var value) ? value : default;

    /// <summary>Reads a row's value. Returns false if there is no such row.</summary>
    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        if (_state.Find(Encode(key, KeyUse.Lookup)) is not { } row)
        {
            value = default;
            return false;
        }

        value = ValueOf(row);
        return true;
    }

    /// <summary>Adds or replaces a row.</summary>
    /// <exception cref="SerializationException">The value is too large, or would not come back as it is.</exception>
    /// <exception cref="InvalidOperationException">This is a query, or the command would write more than 16 MiB in all.</exception>
    public void Set(TKey key, TValue value)
    {
        ArgumentNullException.ThrowIfNull(value);
        _state.Set(_table.Values.Encode(Encode(key, KeyUse.Store), value, _state.IsEarly()));
    }

    /// <summary>Removes a row. Returns false if there is no such row.</summary>
    /// <exception cref="InvalidOperationException">This is a query, or the command would write more than 16 MiB in all.</exception>
    public bool Remove(TKey key) => _state.Remove(Encode(key, KeyUse.Lookup));

    /// <summary>
    /// Returns rows in the order of their keys. They are read as you enumerate them, so you can stop early. You may write meanwhile: each
    /// step returns the next row as of that moment. A command or a query may read 32 MiB from ranges. After that, a step throws
    /// <see cref="InvalidOperationException"/>.
    /// </summary>
    /// <param name="limit">The highest number of rows to return.</param>
    /// <param name="backward">Whether to go from higher keys to lower ones.</param>
    public IEnumerable<KeyValuePair<TKey, TValue>> Range(int limit, bool backward = false) => Read(_table.Keys.All(backward), limit);

    /// <inheritdoc cref="Range(int, bool)" />
    /// <param name="from">The first key to return, if it has a row. With <paramref name="backward"/>, this is the highest key.</param>
    /// <param name="limit">The highest number of rows to return.</param>
    /// <param name="backward">Whether to go from higher keys to lower ones.</param>
    public IEnumerable<KeyValuePair<TKey, TValue>> Range(TKey from, int limit, bool backward = false) =>
        Read(_table.Keys.All(backward).From(Bound(from)), limit);

    /// <inheritdoc cref="Range(int, bool)" />
    /// <param name="from">The first key to return, if it has a row. With <paramref name="backward"/>, this is the highest key.</param>
    /// <param name="to">The key at which to stop. Its row is not returned.</param>
    /// <param name="limit">The highest number of rows to return.</param>
    /// <param name="backward">Whether to go from higher keys to lower ones.</param>
    public IEnumerable<KeyValuePair<TKey, TValue>> Range(TKey from, TKey to, int limit, bool backward = false) =>
        Read(_table.Keys.All(backward).From(Bound(from)).Before(Bound(to)), limit);

    /// <summary>
    /// Returns the rows whose keys begin with the given parts, as <see cref="Range(int, bool)"/> does. Each part must be equal, so the
    /// prefix "a" finds ("a", 1) but not ("ab", 1).
    /// </summary>
    /// <param name="prefix">The first part of the key, or a tuple of its first parts. The parts of a record count too.</param>
    /// <param name="limit">The highest number of rows to return.</param>
    /// <param name="backward">Whether to go from higher keys to lower ones.</param>
    /// <exception cref="ArgumentException">The prefix does not have the types of the key's first parts, or is a whole key.</exception>
    public IEnumerable<KeyValuePair<TKey, TValue>> RangeOf<TPrefix>(TPrefix prefix, int limit, bool backward = false)
        where TPrefix : notnull => Read(_table.Keys.WithParts(prefix, backward), limit);

    /// <inheritdoc cref="RangeOf{TPrefix}(TPrefix, int, bool)" />
    /// <param name="prefix">The first part of the key, or a tuple of its first parts. The parts of a record count too.</param>
    /// <param name="from">The first key to return, if it has a row and the prefix. With <paramref name="backward"/>, the highest.</param>
    /// <param name="limit">The highest number of rows to return.</param>
    /// <param name="backward">Whether to go from higher keys to lower ones.</param>
    public IEnumerable<KeyValuePair<TKey, TValue>> RangeOf<TPrefix>(TPrefix prefix, TKey from, int limit, bool backward = false)
        where TPrefix : notnull => ReadFrom(from, _table.Keys.WithParts(prefix, backward), limit);

    /// <summary>
    /// Returns the rows whose keys start with the given text, as <see cref="Range(int, bool)"/> does. The prefix "a" finds "a" and "ab",
    /// but not "Ab". The prefix (7, "a") finds (7, "ab").
    /// </summary>
    /// <param name="prefix">The start of the key's first string, or a tuple of whole parts and then the start of a string.</param>
    /// <param name="limit">The highest number of rows to return.</param>
    /// <param name="backward">Whether to go from higher keys to lower ones.</param>
    /// <exception cref="ArgumentException">The prefix does not match the key's first parts, or does not end with a string.</exception>
    public IEnumerable<KeyValuePair<TKey, TValue>> RangeStartingWith<TPrefix>(TPrefix prefix, int limit, bool backward = false)
        where TPrefix : notnull => Read(_table.Keys.StartingWith(prefix, backward), limit);

    /// <inheritdoc cref="RangeStartingWith{TPrefix}(TPrefix, int, bool)" />
    /// <param name="prefix">The start of the key's first string, or a tuple of whole parts and then the start of a string.</param>
    /// <param name="from">The first key to return, if it has a row and the prefix. With <paramref name="backward"/>, the highest.</param>
    /// <param name="limit">The highest number of rows to return.</param>
    /// <param name="backward">Whether to go from higher keys to lower ones.</param>
    public IEnumerable<KeyValuePair<TKey, TValue>> RangeStartingWith<TPrefix>(TPrefix prefix, TKey from, int limit, bool backward = false)
        where TPrefix : notnull => ReadFrom(from, _table.Keys.StartingWith(prefix, backward), limit);

    private IEnumerable<KeyValuePair<TKey, TValue>> ReadFrom(TKey from, RowRange prefixed, int limit) =>
        Read(prefixed.From(Bound(from)).Within(prefixed), limit);

    private IEnumerable<KeyValuePair<TKey, TValue>> Read(RowRange range, int limit)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(limit);
        _state.RequireKind(_table.Keys);
        return _state.Scan(range, limit).Select(row => KeyValuePair.Create((TKey)_table.Keys.Decode(row.Key), ValueOf(row)));
    }

    private byte[] Bound(TKey key) => _table.Keys.Encode(key, KeyUse.Bound);

    private byte[] Encode(TKey key, KeyUse use)
    {
        _state.RequireKind(_table.Keys);
        return _table.Keys.Encode(key, use);
    }

    private TValue ValueOf(StoredRow row)
    {
        var value = _table.Values.Decode(row);
        return (TValue)(_state.Reorder?.Invoke(value) ?? value);
    }
}
