using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Remembers where keys were deleted, after their tombstones are gone. To stay small, it merges neighbors into spans. So it may report a
/// delete that never happened, but it never misses one.
/// </summary>
internal readonly struct DeletedKeys(IList<DeletedSpan> spans)
{
    public const int MaxSpans = 512;

    /// <summary>Longer keys are cut. That keeps their order.</summary>
    public const int MaxKeyBytes = 128;

    /// <summary>Adds a delete. No earlier call may have had a later revision.</summary>
    public void Add(ReadOnlySpan<byte> key, long revision)
    {
        var cut = Cut(key);
        var position = FirstEndingAtOrAfter(cut);
        if (position < spans.Count && spans[position].First.Span.SequenceCompareTo(cut) <= 0)
        {
            spans[position].Revision = revision;
            return;
        }

        var bound = ByteString.CopyFrom(cut);
        spans.Insert(position, new DeletedSpan { First = bound, Last = bound, Revision = revision });
        if (spans.Count > MaxSpans)
        {
            MergeClosestHalf();
        }
    }

    /// <summary>Whether a key of a range may have been deleted at or after a revision.</summary>
    public bool MayInclude(KeyRange range, long revision)
    {
        var limit = range.Limit;
        return spans.Skip(FirstEndingAtOrAfter(Cut(range.Key.Span)))
            .TakeWhile(span => limit is null || span.First.Span.SequenceCompareTo(limit.Span) < 0)
            .Any(span => span.Revision >= revision);
    }

    private static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> key) => key[..Math.Min(key.Length, MaxKeyBytes)];

    private static int SharedBytes(DeletedSpan before, DeletedSpan after) => before.Last.Span.CommonPrefixLength(after.First.Span);

    private int FirstEndingAtOrAfter(ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = spans.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (spans[middle].Last.Span.SequenceCompareTo(key) < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>Merges the neighbors that share the longest prefixes, so that deletes under a busy prefix do not cover others.</summary>
    private void MergeClosestHalf()
    {
        DeletedSpan[] former = [.. spans];
        var shared = former.Zip(former.Skip(1), SharedBytes).ToList();
        var median = shared.Order().ElementAt(shared.Count / 2);
        spans.Clear();
        spans.Add(former[0]);
        foreach (var (span, bytes) in former.Skip(1).Zip(shared))
        {
            if (bytes < median)
            {
                spans.Add(span);
                continue;
            }

            spans[^1].Last = span.Last;
            spans[^1].Revision = Math.Max(spans[^1].Revision, span.Revision);
        }
    }
}
