using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tables;

/// <summary>
/// Writes and reads one type within a key. Tuples and ids add no bytes of their own, so a stored key is a flat list of parts.
/// </summary>
/// <remarks>
/// A shape refuses a type or a key with a <see cref="NotSupportedException"/>. Its message is a reason that never has the key's content.
/// <see cref="KeyCodec"/> adds the table's name.
/// </remarks>
internal abstract class KeyShape(Type type, KeyShape[] items)
{
    public Type Type { get; } = type;

    /// <summary>The items of a tuple or an id. A part has none.</summary>
    public KeyShape[] Items { get; } = items;

    public IEnumerable<PartShape> Parts => this is PartShape part ? [part] : Items.SelectMany(item => item.Parts);

    /// <param name="type">The type of a key, or of an item in it.</param>
    /// <param name="depth">The number of ids around that type.</param>
    public static KeyShape Of(Type type, int depth = 0) => type switch
    {
        _ when PartShape.Find(type) is { } part => part,
        _ when TupleShape.IsTuple(type) => new TupleShape(type, depth),
        _ when IdShape.IsRecord(type) => IdShape.Create(type, depth),
        _ when type == typeof(DateTime) => throw new NotSupportedException(
            "A DateTime does not say which instant it is, because it may be local. Use a DateTimeOffset or a DateOnly"),
        _ => throw new NotSupportedException(
            $"{JsonShape.NameOf(type)} is not a string, an integer, an enum, a bool, a Guid, a DateOnly, a TimeOnly, a DateTimeOffset or a"
            + " TimeSpan. Use one of these, or a tuple or a record of them"),
    };

    public void Write(object? key, List<byte> bytes, KeyUse use) =>
        WriteValue(key ?? throw new NotSupportedException("it is null, or contains a null"), bytes, use);

    public abstract object Read(ref ReadOnlySpan<byte> rest);

    /// <summary>Whether another shape has the first items of this one. An id matches only its own type, to catch a mix-up.</summary>
    public bool BeginsWith(KeyShape prefix) => TryTake(prefix, new Stack<KeyShape>([this]));

    protected abstract void WriteValue(object key, List<byte> bytes, KeyUse use);

    protected object[] ReadItems(ref ReadOnlySpan<byte> rest)
    {
        var values = new object[Items.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = Items[i].Read(ref rest);
        }

        return values;
    }

    private static bool TryTake(KeyShape prefix, Stack<KeyShape> rest)
    {
        if (prefix is TupleShape)
        {
            return prefix.Items.All(item => TryTake(item, rest));
        }

        while (rest.TryPop(out var next))
        {
            // A literal such as 7 is an int, whatever the key has.
            if (next.Type == prefix.Type || (PartShape.IsInteger(next.Type) && PartShape.IsInteger(prefix.Type)))
            {
                return true;
            }

            if (next is PartShape)
            {
                return false;
            }

            foreach (var item in Enumerable.Reverse(next.Items))
            {
                rest.Push(item);
            }
        }

        return false;
    }
}
