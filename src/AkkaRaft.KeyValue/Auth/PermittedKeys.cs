using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Auth;

/// <summary>The keys that a user may read, or write, as sorted ranges. Ranges that overlap or touch are combined.</summary>
internal sealed class PermittedKeys
{
    private readonly List<ByteString> _starts = [];

    /// <summary>The first key after each range, or null if the range has no end.</summary>
    private readonly List<ByteString?> _limits = [];

    public PermittedKeys(IEnumerable<KeyRange> ranges)
    {
        foreach (var range in ranges.Where(range => !range.IsEmpty).OrderBy(range => range.Key, KeyComparer.Instance))
        {
            if (_starts.Count == 0 || KeyComparer.CompareLimits(_limits[^1], range.Key) < 0)
            {
                _starts.Add(range.Key);
                _limits.Add(range.Limit);
            }
            else if (KeyComparer.CompareLimits(_limits[^1], range.Limit) < 0)
            {
                _limits[^1] = range.Limit;
            }
        }
    }

    /// <summary>Whether the range begins in a permitted one, and ends before that one does. A null limit is the end of all keys.</summary>
    public bool Covers(KeyRange range) => TryFindLimit(range.Key, out var limit) && (limit is null || !range.Contains(limit.Span));

    /// <summary>
    /// Whether all keys are permitted. It skips from range to range, so that a lease with many keys is as cheap as one with few.
    /// </summary>
    public bool Covers(SortedSet<ByteString> keys)
    {
        var next = keys.Min;
        while (next is not null)
        {
            if (!TryFindLimit(next, out var limit))
            {
                return false;
            }

            if (KeyComparer.CompareLimits(limit, keys.Max) > 0)
            {
                return true;
            }

            // Skip to the first key beyond this permitted range.
            next = keys.GetViewBetween(limit, keys.Max).Min;
        }

        return true;
    }

    /// <summary>Finds the end of the range that contains a key.</summary>
    private bool TryFindLimit(ByteString key, out ByteString? limit)
    {
        var found = _starts.BinarySearch(key, KeyComparer.Instance);

        // Unless a range starts at the key, only the last one that starts before it can contain it.
        var position = found >= 0 ? found : ~found - 1;
        limit = position >= 0 ? _limits[position] : null;
        return position >= 0 && KeyComparer.CompareLimits(limit, key) > 0;
    }
}
