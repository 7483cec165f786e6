using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;
using static AkkaRaft.KeyValue.Proto.RangeRequest.Types;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Runs etcd's range requests on the keys, or on a capture of them.</summary>
internal static class RangeReader
{
    /// <summary>The size limit of a page for <see cref="KeyValueClient"/>. A page with only one key may exceed it.</summary>
    public const int PageBytes = 60 * 1024;

    /// <summary>How much larger a key can be in a message than in its record.</summary>
    public const int OverheadBytes = 20;

    public static StoreError? Validate(RangeRequest range)
    {
        if (range.Key.IsEmpty)
        {
            return StoreErrors.EmptyKey;
        }

        return Enum.IsDefined(range.SortOrder) && Enum.IsDefined(range.SortTarget) ? null : StoreErrors.InvalidSort;
    }

    public static StoreError? CheckRevision(VersionedKeys keys, long revision)
    {
        if (revision > keys.Revision)
        {
            return StoreErrors.FutureRevision;
        }

        return revision > 0 && revision < keys.CompactedRevision ? StoreErrors.Compacted : null;
    }

    /// <summary>Returns why a request cannot be run, or null if it can.</summary>
    public static StoreError? Check(VersionedKeys keys, RangeRequest range) => Validate(range) ?? CheckRevision(keys, range.Revision);

    /// <summary>Runs a request that has passed <see cref="Check"/>.</summary>
    public static RangeResponse Read(VersionedKeys keys, RangeRequest range) => ResponseOf(keys, range, Select(keys, range));

    /// <summary>Runs any request, if there is room for its response. Returns that response or an error.</summary>
    public static IMessage Read(VersionedKeys keys, RangeRequest range, IResponseRoom? room)
    {
        if (Check(keys, range) is { } invalid)
        {
            return invalid;
        }

        var selected = Select(keys, range);
        if (room?.Reserve(default(KeysSize).With(selected.Records, range.KeysOnly)) is { } noRoom)
        {
            return noRoom;
        }

        return ResponseOf(keys, range, selected);
    }

    /// <summary>Reads keys in order without counting the rest, so that a page of a large range is cheap.</summary>
    public static IMessage ReadPage(VersionedKeys keys, RangeRequest range)
    {
        if (Check(keys, range) is { } error)
        {
            return error;
        }

        var page = new RangeResponse { Header = range.Revision > 0 ? new() { Revision = range.Revision } : null };
        var sizeBytes = 0;
        var records = keys.In(new(range.Key, range.RangeEnd), range.Revision);
        foreach (var record in range.IsLockQueue ? LockContenders.Select(records, range) : records)
        {
            sizeBytes += record.Length + OverheadBytes;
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
    public static Selection Select(VersionedKeys keys, RangeRequest range)
    {
        var limit = LimitOf(range);
        var needsSort = range.SortOrder == SortOrder.Descend || range.SortTarget != SortTarget.Key;
        var records = new List<KeyRecord>();
        var count = 0L;
        foreach (var record in keys.In(new(range.Key, range.RangeEnd), range.Revision))
        {
            count++;

            // Without sorting, one record beyond the limit is enough to know that there are more.
            var isNeeded = !range.CountOnly && (needsSort || records.Count <= limit);
            if (isNeeded && PassesFilters(record.Head, range))
            {
                records.Add(record);
            }
        }

        if (records.Count <= 1)
        {
            return new Selection(records, count, More: false);
        }

        var ordered = needsSort ? Sort(records, range) : records;
        return new Selection([.. ordered.Take(limit)], count, More: records.Count > limit);
    }

    /// <summary>The most keys to return. In a request, 0 means no limit.</summary>
    public static int LimitOf(RangeRequest range) => range.Limit is > 0 and < int.MaxValue ? (int)range.Limit : int.MaxValue;

    private static RangeResponse ResponseOf(VersionedKeys keys, RangeRequest range, Selection selected)
    {
        var response = new RangeResponse { Header = new() { Revision = keys.Revision }, Count = selected.Count, More = selected.More };
        foreach (var record in selected.Records)
        {
            response.Kvs.Add(record.ToMessage(range.KeysOnly));
        }

        return response;
    }

    private static IEnumerable<KeyRecord> Sort(List<KeyRecord> records, RangeRequest range)
    {
        var order = OrderOf(range.SortTarget);
        return range.SortOrder == SortOrder.Descend ? records.OrderDescending(order) : records.Order(order);
    }

    private static bool PassesFilters(KeyHead head, RangeRequest range) =>
        IsBetween(head.ModRevision, range.MinModRevision, range.MaxModRevision)
        && IsBetween(head.CreateRevision, range.MinCreateRevision, range.MaxCreateRevision);

    private static bool IsBetween(long revision, long min, long max) => revision >= min && (max == 0 || revision <= max);

    private static Comparer<KeyRecord> OrderOf(SortTarget target) => Comparer<KeyRecord>.Create((a, b) => target switch
    {
        SortTarget.Version => a.Head.Version.CompareTo(b.Head.Version),
        SortTarget.Create => a.Head.CreateRevision.CompareTo(b.Head.CreateRevision),
        SortTarget.Mod => a.Head.ModRevision.CompareTo(b.Head.ModRevision),
        SortTarget.Value => a.Value.SequenceCompareTo(b.Value),
        _ => a.Key.SequenceCompareTo(b.Key),
    });

    /// <summary>The records to return. <c>Count</c> includes those that filters and the limit have left out.</summary>
    public sealed record Selection(List<KeyRecord> Records, long Count, bool More);
}
