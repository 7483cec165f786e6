using System.Text;

namespace AkkaRaft.KeyValue;

internal static class StoreQueries
{
    /// <summary>An upper bound for an item's numeric fields and their tags.</summary>
    private const int NumbersBytes = 64;
    private const int PageItems = 10_000;

    /// <summary>A page may exceed this if it has only one item.</summary>
    private const int PageBytes = 60 * 1024;

    public static object Answer(KeyValueStore store, KeyValueLimits limits, object query) => query switch
    {
        GetKey get => store.Find(get.Key)?.EntryOf(get.Key) is { } item
            ? new KeyRead(true, item.Value, item.Revision, item.CreateRevision, item.Version, item.Lease)
            : new KeyRead(false, ValueBytes.Empty, 0),
        GetLease get => store.LiveLease(get.Id) is { } lease
            ? new LeaseRead(true, lease.TimeToLive, (lease.ExpiresAt - store.Now) ?? lease.TimeToLive, store.Leases.KeysOf(get.Id).Count)
            : new LeaseRead(false, TimeSpan.Zero, TimeSpan.Zero, 0),
        ListKeys list => List(store, list),
        WatchKeys { FromRevision: <= 0 } => new KeysWatched([], store.Revision + 1, 0),
        WatchKeys watch when watch.FromRevision <= store.History.CompactedRevision =>
            new KeysWatched([], watch.FromRevision, watch.Skip, store.History.CompactedRevision),
        WatchKeys watch => Watch(store, limits, watch),
        _ => throw new ArgumentException($"The key-value store has no query {query.GetType()}.", nameof(query)),
    };

    private static KeysListed List(KeyValueStore store, ListKeys list)
    {
        var limit = Math.Clamp(list.Limit, 1, PageItems);
        var page = new List<KeyEntry>();
        var sizeBytes = 0;

        // Appending U+0000 gives the next key in ordinal order.
        var first = string.CompareOrdinal(list.After, list.Prefix) >= 0 ? list.After + '\0' : list.Prefix;
        foreach (var (key, record) in store.Items.From(first).TakeWhile(pair => pair.Key.StartsWith(list.Prefix, StringComparison.Ordinal)))
        {
            var item = new KeyItem(record);
            sizeBytes += SizeOf(key, item);
            if (page.Count == limit || (sizeBytes > PageBytes && page.Count > 0))
            {
                return new KeysListed(page, true, store.Revision);
            }

            page.Add(item.EntryOf(key));
        }

        return new KeysListed(page, false, store.Revision);
    }

    private static object Watch(KeyValueStore store, KeyValueLimits limits, WatchKeys watch)
    {
        var history = store.History;
        var begin = history.NumberOf(watch.FromRevision);
        var number = Math.Min(begin + watch.Skip, history.NumberOf(watch.FromRevision + 1));
        var searchUpTo = Math.Min(history.Next, number + limits.EventsSearched);
        var limit = Math.Clamp(watch.Limit, 1, PageItems);
        var events = new List<KeyEvent>();
        for (var sizeBytes = 0; number < searchUpTo && events.Count < limit; number++)
        {
            var found = history.At(number);
            if (found.Key.StartsWith(watch.Prefix, StringComparison.Ordinal))
            {
                sizeBytes += SizeOf(found.Key, found.Item);
                if (sizeBytes > PageBytes && events.Count > 0)
                {
                    break;
                }

                events.Add(found.ToMessage());
            }
        }

        if (number == history.Next)
        {
            return events.Count > 0 ? new KeysWatched(events, store.Revision + 1, 0) : history.Wait(watch, store);
        }

        var next = history.At(number).Revision;
        return new KeysWatched(events, next, (int)(number - history.NumberOf(next)));
    }

    private static int SizeOf(string key, KeyItem? item) => Encoding.UTF8.GetByteCount(key) + (item?.Value.Length ?? 0) + NumbersBytes;
}
