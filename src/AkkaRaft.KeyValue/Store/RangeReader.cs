using static AkkaRaft.KeyValue.Proto.RangeRequest.Types;

namespace AkkaRaft.KeyValue.Store;

internal static class RangeReader
{
    /// <summary>The size limit of a page for <see cref="KeyValueClient"/>. A page with only one key may exceed it.</summary>
    public const int PageBytes = 60 * 1024;

    /// <summary>How much larger a key can be in a message than in its record.</summary>
    public const int OverheadBytes = 20;

    public static StoreError? Validate(RangeRequest range) =>
        range.Key.IsEmpty ? StoreErrors.EmptyKey
        : Enum.IsDefined(range.SortOrder) && Enum.IsDefined(range.SortTarget) ? null : StoreErrors.InvalidSort;

    public static StoreError? CheckRevision(VersionedKeys keys, long revision) =>
        revision > keys.Revision ? StoreErrors.FutureRevision
        : revision > 0 && revision < keys.CompactedRevision ? StoreErrors.Compacted : null;

    public static RangeResponse Read(VersionedKeys keys, RangeRequest range)
    {
        var (records, count, more) = Select(keys, range);
        var response = new RangeResponse { Header = new() { Revision = keys.Revision }, Count = count, More = more };
        records.ForEach(record => response.Kvs.Add(record.ToMessage(range.KeysOnly)));
        return response;
    }

    /// <summary>Reads keys in order without counting the rest, so that a page of a large range is cheap.</summary>
    public static RangeResponse ReadPage(VersionedKeys keys, RangeRequest range)
    {
        var page = new RangeResponse { Header = range.Revision > 0 ? new() { Revision = range.Revision } : null };
        var sizeBytes = 0;
        foreach (var record in keys.In(new(range.Key, range.RangeEnd), range.Revision))
        {
            sizeBytes += record.Bytes.Length + OverheadBytes;
            if (page.Kvs.Count > 0 && (page.Kvs.Count == range.Limit || sizeBytes > PageBytes))
            {
                page.More = true;
                break;
            }

            page.Kvs.Add(record.ToMessage());
        }

        return page;
    }

    /// <summary>Counts, filters, sorts and limits, in that order. Ties stay in key order.</summary>
    public static (List<KeyRecord> Records, long Count, bool More) Select(VersionedKeys keys, RangeRequest range)
    {
        var limit = range.Limit is > 0 and < int.MaxValue ? (int)range.Limit : int.MaxValue;
        var isDescending = range.SortOrder == SortOrder.Descend;
        var needsSort = isDescending || range.SortTarget != SortTarget.Key;
        var (records, count) = (new List<KeyRecord>(), 0L);
        foreach (var record in keys.In(new(range.Key, range.RangeEnd), range.Revision))
        {
            count++;
            if (!range.CountOnly && (needsSort || records.Count <= limit)
                && IsBetween(record.Head.ModRevision, range.MinModRevision, range.MaxModRevision)
                && IsBetween(record.Head.CreateRevision, range.MinCreateRevision, range.MaxCreateRevision))
            {
                records.Add(record);
            }
        }

        IEnumerable<KeyRecord> sorted = isDescending ? records.OrderDescending(OrderOf(range.SortTarget))
            : needsSort ? records.Order(OrderOf(range.SortTarget)) : records;
        return (records.Count > 1 ? [.. sorted.Take(limit)] : records, count, records.Count > limit);
    }

    private static bool IsBetween(long revision, long min, long max) => revision >= min && (max == 0 || revision <= max);

    private static Comparer<KeyRecord> OrderOf(SortTarget target) => Comparer<KeyRecord>.Create((a, b) => target switch
    {
        SortTarget.Version => a.Head.Version.CompareTo(b.Head.Version),
        SortTarget.Create => a.Head.CreateRevision.CompareTo(b.Head.CreateRevision),
        SortTarget.Mod => a.Head.ModRevision.CompareTo(b.Head.ModRevision),
        SortTarget.Value => a.Value.SequenceCompareTo(b.Value),
        _ => a.Key.SequenceCompareTo(b.Key),
    });
}
