namespace AkkaRaft.Simulation;

/// <summary>Numbers distinct values from 0. It compares whole values, so a collision of hashes cannot hide a state.</summary>
internal sealed class Numbering<T>(IEqualityComparer<T>? equality = null)
    where T : notnull
{
    private readonly OrderedDictionary<T, ValueTuple> _values = new(equality);

    public int Count => _values.Count;

    public T this[int number] => _values.GetAt(number).Key;

    public int NumberOf(T value)
    {
        _values.TryAdd(value, default, out var number);
        return number;
    }
}

internal static class Numbering
{
    public static Numbering<byte[]> OfBytes() =>
        new(EqualityComparer<byte[]>.Create((x, y) => x.AsSpan().SequenceEqual(y), x => HashOf(x)));

    public static int HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = default(HashCode);
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }
}
