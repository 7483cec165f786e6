using AkkaRaft.Tables;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>
/// Remembers ranges of keys that have only removed rows. RocksDB visits each removed row until a compaction drops it. So in a table that
/// serves as a queue, each look at the first row would take longer than the one before (RocksDB #5265).
/// See tests/Upstream/rocksdb-tombstone-options-do-not-help-a-queue.sh.
/// </summary>
/// <remarks>This only saves time. Forgetting a range changes no result.</remarks>
internal sealed class EmptyRanges
{
    /// <summary>How many removed rows make a range worth remembering. Visiting fewer costs about as much as a jump.</summary>
    public const int MinRemovedRows = 16;

    private const int MaxRanges = 4096;

    private static readonly Comparer<RowRange> ByLow = Comparer<RowRange>.Create((left, right) => RowRange.Compare(left.Low, right.Low));

    /// <summary>The ranges in ascending order. They neither overlap nor touch.</summary>
    private readonly List<RowRange> _ranges = [];

    public int Count => _ranges.Count;

    /// <summary>Returns a scan's range without the keys at its beginning that are known to be empty.</summary>
    public RowRange Skip(RowRange scan)
    {
        if (Touching(scan.IsBackward ? scan.High : scan.Low) is not { } position)
        {
            return scan;
        }

        var empty = _ranges[position];
        return scan.IsBackward ? scan with { High = empty.Low } : scan with { Low = empty.High };
    }

    /// <summary>Adds a range that has no rows, and merges it with those that it overlaps or touches.</summary>
    public void Add(RowRange range)
    {
        if (range.IsEmpty)
        {
            return;
        }

        if (_ranges.Count >= MaxRanges)
        {
            // The next scans find the ranges again that still matter.
            _ranges.Clear();
        }

        var below = Touching(range.Low);
        var above = Touching(range.High);
        var merged = new RowRange(
            below is null ? range.Low : _ranges[below.Value].Low, above is null ? range.High : _ranges[above.Value].High);
        var first = below ?? CountUpTo(range.Low);
        _ranges.RemoveRange(first, CountUpTo(range.High) - first);
        _ranges.Insert(first, merged);
    }

    public void OnAdded(byte[] key)
    {
        if (Touching(key) is not { } position || RowRange.Compare(key, _ranges[position].High) == 0)
        {
            return;
        }

        var split = _ranges[position];
        _ranges.RemoveAt(position);
        Add(split.Before(key));
        Add(split.After(key));
    }

    /// <summary>Joins the ranges that a row has split.</summary>
    public void OnRemoved(byte[] key)
    {
        var successor = RowRange.Successor(key);
        if (Touching(key) is not null || Touching(successor) is not null)
        {
            Add(new RowRange(key, successor));
        }
    }

    /// <summary>Returns the position of the range that contains a key or ends at it, or null.</summary>
    private int? Touching(byte[] key)
    {
        var last = CountUpTo(key) - 1;
        return last >= 0 && RowRange.Compare(key, _ranges[last].High) <= 0 ? last : null;
    }

    /// <summary>Returns the number of ranges that begin at or before a key.</summary>
    private int CountUpTo(byte[] key)
    {
        var position = _ranges.BinarySearch(new RowRange(key, key), ByLow);
        return position >= 0 ? position + 1 : ~position;
    }
}
