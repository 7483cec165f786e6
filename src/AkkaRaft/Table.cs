using System.Runtime.Serialization;
using AkkaRaft.Tables;

namespace AkkaRaft;

/// <summary>
/// Declares a table: rows that are sorted by key, and are part of the replicated state. Keep it in a static field, and pass it to
/// <see cref="IStateMachineContext.Open"/>. The rows are in memory, unless the server calls <c>UseStateOnDisk</c>.
/// </summary>
/// <typeparam name="TKey">
/// A string, an integer, an enum, a <see cref="bool"/>, a <see cref="Guid"/>, a <see cref="DateOnly"/>, a <see cref="TimeOnly"/>, a
/// <see cref="TimeSpan"/>, a <see cref="DateTimeOffset"/> in UTC, or a tuple, a record struct or a sealed record of these. Strings are
/// sorted by Unicode code point, enums by number, and tuples and records item by item. A key may have 4 KiB. Later, an integer can become
/// wider or an enum, and parts can become a record. Any other change needs a new table.
/// </typeparam>
/// <typeparam name="TValue">
/// A type that survives a JSON round trip, like a state. A <c>byte[]</c> is stored as it is. A value may have 4 MiB and 64 levels.
/// </typeparam>
public sealed class Table<TKey, TValue> : IDeclaredTable
    where TKey : notnull
    where TValue : notnull
{
    private const int MaxNameLength = 64;

    /// <summary>Declares a table. It is empty until a command sets a row.</summary>
    /// <param name="name">The permanent name: up to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <exception cref="ArgumentException">The name or the type of the keys is invalid.</exception>
    /// <exception cref="SerializationException">A value would not survive a JSON round trip. The message names the member.</exception>
    public Table(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Length > MaxNameLength || !name.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '-' or '_'))
        {
            throw new ArgumentException(
                $"'{name}' cannot name a table. Use up to {MaxNameLength} ASCII letters, digits, dots, hyphens and underscores.",
                nameof(name));
        }

        Name = name;
        Keys = new KeyCodec(name, typeof(TKey));
        Values = new ValueCodec(name, typeof(TValue));
    }

    /// <summary>The table's permanent name. Two declarations with one name have the same rows.</summary>
    public string Name { get; }

    internal KeyCodec Keys { get; }

    internal ValueCodec Values { get; }

    KeyCodec IDeclaredTable.Keys => Keys;

    Type IDeclaredTable.RowType => typeof(TValue);
}
