using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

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
