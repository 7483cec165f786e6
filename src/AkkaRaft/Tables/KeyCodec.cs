using System.Collections.Concurrent;
using System.Runtime.Serialization;
using System.Text;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tables;

/// <summary>Converts the keys of one table to bytes that sort as the keys do: the table's name, then a <see cref="KeyShape"/>.</summary>
internal sealed class KeyCodec
{
    /// <summary>This is not a setting, because all servers must fail the same commands.</summary>
    private const int MaxKeyBytes = 4 * 1024;

    private const int UsualKeyBytes = 96;
    private const string Advice = "Declare the table with its former type, and use a table with another name for the new type.";

    private readonly KeyShape _shape;
    private readonly RowRange _all;

    /// <summary>The types that have passed as prefixes. Only the user's code names them, so there are few.</summary>
    private readonly ConcurrentDictionary<(Type Type, bool EndsInText), KeyShape> _prefixes = new();

    /// <exception cref="ArgumentException">The type cannot be a key.</exception>
    public KeyCodec(string table, Type type)
    {
        try
        {
            _shape = KeyShape.Of(type);
        }
        catch (NotSupportedException why)
        {
            throw new ArgumentException($"{JsonShape.NameOf(type)} cannot be the key of the table '{table}'. {why.Message}.");
        }

        var name = Encoding.ASCII.GetBytes(table);
        Table = table;
        Kind = KindOf(_shape.Parts);
        _all = new RowRange([.. name, PartShape.End], [.. name, PartShape.End + 1]);
    }

    public string Table { get; }

    /// <summary>The parts of each key, such as "integer, string". Keys of different kinds never have the same bytes.</summary>
    public string Kind { get; }

    /// <summary>Whether a stored key looks as if its last eight bytes were a non-negative integer. A few other keys do so too.</summary>
    public static bool MayEndWithInteger(byte[] stored) =>
        stored.Length > sizeof(ulong) && PartShape.IsNonNegativeInteger(stored[^(sizeof(ulong) + 1)]);

    /// <summary>Returns an error if a stored key of this table is of another kind; otherwise null.</summary>
    public SerializationException? MismatchOf(byte[] stored)
    {
        List<PartShape> parts = [];
        ReadOnlySpan<byte> rest = stored.AsSpan(_all.Low.Length);
        while (!rest.IsEmpty)
        {
            var part = PartShape.OfStored(rest[0]);
            Read(part, ref rest);
            parts.Add(part);
        }

        var found = KindOf(parts);
        return found == Kind ? null : new($"The table '{Table}' has keys of the kind ({found}), but the code uses ({Kind}). {Advice}");
    }

    public RowRange All(bool isBackward) => _all with { IsBackward = isBackward };

    /// <summary>Returns the keys whose first parts are equal to those of a prefix.</summary>
    /// <exception cref="ArgumentException">No key of this table can begin so.</exception>
    public RowRange WithParts<TPrefix>(TPrefix prefix, bool isBackward) =>
        Continuing(Encode(PrefixOf(typeof(TPrefix), endsInText: false), prefix, KeyUse.Bound), isBackward);

    /// <summary>Like <see cref="WithParts"/>, but the last part of the prefix is only the start of a string.</summary>
    /// <exception cref="ArgumentException">No key of this table can begin so.</exception>
    public RowRange StartingWith<TPrefix>(TPrefix prefix, bool isBackward)
    {
        var bytes = Encode(PrefixOf(typeof(TPrefix), endsInText: true), prefix, KeyUse.Bound);

        // Without its last byte, the string has no end.
        return Continuing(bytes[..^1], isBackward);
    }

    /// <exception cref="ArgumentException">The key cannot be used in this way.</exception>
    public byte[] Encode(object? key, KeyUse use = KeyUse.Store) => Encode(_shape, key, use);

    /// <exception cref="SerializationException">The row was written with another type of key.</exception>
    public object Decode(byte[] stored)
    {
        ReadOnlySpan<byte> rest = stored.AsSpan(_all.Low.Length);
        var key = Read(_shape, ref rest);
        return rest.IsEmpty ? key : throw OtherType("it has more parts");
    }

    private static string KindOf(IEnumerable<PartShape> parts) => string.Join(", ", parts.Select(part => part.Kind));

    /// <summary>The range stops before an escape. That byte would turn the end of "a" into the zero of "a\0", another string.</summary>
    private static RowRange Continuing(byte[] start, bool isBackward) => new(start, [.. start, PartShape.Escape], isBackward);

    private byte[] Encode(KeyShape shape, object? key, KeyUse use)
    {
        var bytes = new List<byte>(UsualKeyBytes);
        bytes.AddRange(_all.Low);
        try
        {
            shape.Write(key, bytes, use);
        }
        catch (NotSupportedException why)
        {
            throw Refusal(why.Message);
        }

        var sizeBytes = bytes.Count - _all.Low.Length;
        return sizeBytes <= MaxKeyBytes
            ? [.. bytes]
            : throw Refusal($"it has {sizeBytes} bytes, and the limit is {MaxKeyBytes}. Use an id or a hash as the key");
    }

    private object Read(KeyShape shape, ref ReadOnlySpan<byte> rest)
    {
        try
        {
            return shape.Read(ref rest);
        }
        catch (NotSupportedException why)
        {
            throw OtherType(why.Message);
        }
    }

    private KeyShape PrefixOf(Type type, bool endsInText)
    {
        try
        {
            return _prefixes.GetOrAdd((type, endsInText), static (key, codec) => codec.CheckPrefix(key.Type, key.EndsInText), this);
        }
        catch (NotSupportedException why)
        {
            throw new ArgumentException(
                $"{JsonShape.NameOf(type)} cannot be a prefix in the table '{Table}', whose key is {JsonShape.NameOf(_shape.Type)}."
                + $" {why.Message}.");
        }
    }

    private KeyShape CheckPrefix(Type type, bool endsInText)
    {
        var prefix = KeyShape.Of(type);
        if (!_shape.BeginsWith(prefix))
        {
            throw new NotSupportedException("Pass the first part of the key, or a tuple of its first parts");
        }

        if (endsInText && prefix.Parts.Last().Type != typeof(string))
        {
            throw new NotSupportedException("It does not end with a string. Use RangeOf for whole parts");
        }

        // This would return at most one row, where the caller most likely wants the strings that start with it.
        if (!endsInText && prefix.Parts.Count() == _shape.Parts.Count())
        {
            throw new NotSupportedException("It is a whole key. Use Get for one row, or RangeStartingWith for the start of a string");
        }

        return prefix;
    }

    private ArgumentException Refusal(string why) => new($"The table '{Table}' cannot have this key: {why}.");

    private SerializationException OtherType(string why) => new(
        $"The table '{Table}' has a key that is not of the type {JsonShape.NameOf(_shape.Type)}: {why}. {Advice}");
}
