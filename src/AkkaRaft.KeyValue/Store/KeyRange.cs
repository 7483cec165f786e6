namespace AkkaRaft.KeyValue.Store;

/// <summary>A range of keys that excludes <c>End</c>. As in etcd, an empty end means one key, and \0 means no end.</summary>
internal readonly record struct KeyRange(ByteString Key, ByteString End)
{
    public static readonly ByteString Zero = ByteString.CopyFrom(0);

    public bool IsEndless => End.Span is [0];

    public bool IsEmpty => !Contains(Key.Span);

    /// <summary>The first key after the range, or null if the range has no end.</summary>
    public ByteString? Limit => IsEndless ? null : End.IsEmpty ? After(Key) : End;

    public static KeyRange Of(ByteString key) => new(key, ByteString.Empty);

    public static KeyRange OfPrefix(ByteString prefix) => new(
        prefix.IsEmpty ? Zero : prefix,
        prefix.Span.TrimEnd(byte.MaxValue) is [.. var start, var last] ? Join(start, [(byte)(last + 1)]) : Zero);

    public static ByteString After(ByteString key) => Join(key.Span, [0]);

    public static ByteString Join(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        UnsafeByteOperations.UnsafeWrap((byte[])[.. first, .. second]);

    public bool Contains(ReadOnlySpan<byte> key) => End.IsEmpty
        ? key.SequenceEqual(Key.Span)
        : key.SequenceCompareTo(Key.Span) >= 0 && (IsEndless || key.SequenceCompareTo(End.Span) < 0);
}

/// <summary>Compares keys as unsigned bytes.</summary>
internal sealed class KeyComparer : IComparer<ByteString>, IEqualityComparer<ByteString>
{
    public static readonly KeyComparer Instance = new();

    /// <summary>Compares keys or ends of ranges. Null means no end, and comes after every key.</summary>
    public static int CompareLimits(ByteString? x, ByteString? y) => (x, y) switch
    {
        (null, null) => 0,
        (null, _) => 1,
        (_, null) => -1,
        _ => x.Span.SequenceCompareTo(y.Span),
    };

    public int Compare(ByteString? x, ByteString? y) => x!.Span.SequenceCompareTo(y!.Span);

    public bool Equals(ByteString? x, ByteString? y) => x == y;

    public int GetHashCode(ByteString obj) => (int)System.IO.Hashing.XxHash3.HashToUInt64(obj.Span);
}
