namespace AkkaRaft.Tables;

/// <summary>The stored keys from <c>Low</c> up to, but without, <c>High</c>, and the direction in which they are visited.</summary>
internal readonly record struct RowRange(byte[] Low, byte[] High, bool IsBackward = false)
{
    /// <summary>The rows of all tables. Their keys begin with an ASCII name.</summary>
    public static readonly RowRange AllTables = new([0x01], [0x80]);

    public bool IsEmpty => Compare(Low, High) >= 0;

    public static int Compare(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right);

    /// <summary>Returns the lowest key above the given one.</summary>
    public static byte[] Successor(byte[] key) => [.. key, 0];

    /// <summary>The part that begins with a key.</summary>
    public RowRange From(byte[] key) => IsBackward ? this with { High = Successor(key) } : this with { Low = key };

    /// <summary>The part that is also in another range.</summary>
    public RowRange Within(RowRange other) =>
        new(Compare(Low, other.Low) > 0 ? Low : other.Low, Compare(High, other.High) < 0 ? High : other.High, IsBackward);

    /// <summary>The part that is visited after a key.</summary>
    public RowRange After(byte[] key) => IsBackward ? this with { High = key } : this with { Low = Successor(key) };

    /// <summary>The part that is visited before a key.</summary>
    public RowRange Before(byte[] key) => IsBackward ? this with { Low = Successor(key) } : this with { High = key };

    /// <summary>Whether a scan visits the first key before the second.</summary>
    public bool Precedes(byte[] first, byte[] second) => IsBackward ? Compare(first, second) > 0 : Compare(first, second) < 0;
}
