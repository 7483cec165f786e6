using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue;

/// <summary>A query that reads one page of a range of keys, in byte order. <see cref="Next"/> asks for the following page.</summary>
/// <param name="Start">The first key; empty to start at the beginning.</param>
/// <param name="End">The first key after the range; null for no end. As in etcd, an empty end selects one key.</param>
public sealed record GetRange(ValueBytes Start, ValueBytes? End) : KeyValueRequest, IReturns<KeysListed>
{
    /// <summary>The maximum number of keys; at least 1. A page also ends after 60 KiB, so a shorter page may not be the last.</summary>
    public int Limit { get; init; } = 1_000;

    /// <summary>The revision to read at; 0 for the newest. The store refuses a revision that is compacted or does not exist yet.</summary>
    public long Revision { get; init; }

    private protected override string ResultKind => StoreResults.Page;

    /// <summary>Asks for the first page of the keys with a prefix. An empty prefix selects all keys.</summary>
    public static GetRange OfPrefix(ValueBytes prefix)
    {
        var range = KeyRange.OfPrefix(BytesOf(prefix, nameof(prefix)));
        return new GetRange(ValueBytes.Of(range.Key), ValueBytes.Of(range.End));
    }

    /// <summary>Returns the query for the page after the given one, at the same revision; null if that page was the last.</summary>
    public GetRange? Next(KeysListed page)
    {
        ArgumentNullException.ThrowIfNull(page);
        if (!page.More)
        {
            return null;
        }

        var next = KeyRange.After(page.Items[^1].KeyBytes.ToByteString());
        return this with { Start = ValueBytes.Of(next), Revision = page.Revision };
    }

    internal override IMessage ToMessage()
    {
        var start = BytesOf(Start, nameof(Start));
        return new RangeRequest
        {
            Key = start.IsEmpty ? KeyRange.Zero : start,
            RangeEnd = End?.ToByteString() ?? KeyRange.Zero,
            Limit = Math.Max(1, Limit),
            Revision = Revision,
        };
    }
}
