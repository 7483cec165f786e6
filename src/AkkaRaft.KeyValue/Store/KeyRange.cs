using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>A range of keys that excludes <c>End</c>. As in etcd, an empty end means one key, and \0 means no end.</summary>
internal readonly record struct KeyRange(ByteString Key, ByteString End)
{
    public static readonly ByteString Zero = ByteString.CopyFrom(0);

    public bool IsEndless => End.Span is [0];

    public bool IsEmpty => !Contains(Key.Span);

    /// <summary>The first key after the range, or null if the range has no end.</summary>
    public ByteString? Limit
    {
        get
        {
            if (IsEndless)
            {
                return null;
            }

            return End.IsEmpty ? After(Key) : End;
        }
    }

    public static KeyRange Of(ByteString key) => new(key, ByteString.Empty);

    public static KeyRange OfPrefix(ByteString prefix)
    {
        // The range ends at the prefix with its last byte increased. Bytes that cannot be increased are dropped first.
        var stem = prefix.Span.TrimEnd(byte.MaxValue);
        var end = stem.IsEmpty ? Zero : Join(stem[..^1], [(byte)(stem[^1] + 1)]);
        return new KeyRange(prefix.IsEmpty ? Zero : prefix, end);
    }

    /// <summary>The smallest key that is greater than the given one.</summary>
    public static ByteString After(ByteString key) => Join(key.Span, [0]);

    public static ByteString Join(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        UnsafeByteOperations.UnsafeWrap((byte[])[.. first, .. second]);

    public bool Contains(ReadOnlySpan<byte> key)
    {
        if (End.IsEmpty)
        {
            return key.SequenceEqual(Key.Span);
        }

        return key.SequenceCompareTo(Key.Span) >= 0 && (IsEndless || key.SequenceCompareTo(End.Span) < 0);
    }
}
