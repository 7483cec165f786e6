using AkkaRaft.Core;

namespace AkkaRaft.KeyValue.Store;

/// <summary>The replicated state. Every write updates the key, its lease, the events and the hash together.</summary>
internal sealed class StoreState(KeyValueLimits limits)
{
    /// <summary>More than a cluster writes between a backup and its restore. etcd recommends the same bump.</summary>
    private const long RevisionsBetweenHistories = 1_000_000_000;

    private readonly CopyOnWriteTree<string, KeyItem, OrdinalOrder> _items = new();

    /// <summary>
    /// The sum, modulo 2^128, of a hash of each item. It depends on the items alone, and a write updates it in constant time.
    /// </summary>
    private UInt128 _itemsHash;

    /// <summary>Revision minus log index; 0 in a cluster's first history.</summary>
    private long _revisionOffset;

    public TimeSpan Now { get; private set; }

    public long Revision { get; private set; }

    public LeaseTable Leases { get; } = new();

    public WatchHistory History { get; } = new(limits);

    public UInt128 Hash => new StateHash()
        .Add(Revision).Add(Now.Ticks).Add((long)_itemsHash).Add((long)(_itemsHash >> 64))
        .Add((long)History.Hash).Add((long)(History.Hash >> 64))
        .Add((long)Leases.Hash).Add((long)(Leases.Hash >> 64))
        .Result;

    public KeyItem? this[string key] => _items[key];

    public IEnumerable<KeyValuePair<string, KeyItem>> From(string first) => _items.From(first);

    public void BeginEntry(LogIndex index) => Revision = index.Value + _revisionOffset;

    public void AdvanceTime(LogIndex index, TimeSpan now)
    {
        BeginEntry(index);
        Now = now;
        var keys = limits.KeysExpiredAtOnce;
        while (keys > 0 && Leases.NextExpired(now) is { } expired)
        {
            keys -= RemoveKeys(expired, keys);
        }

        Leases.SetDeadlines(now);
    }

    public void BeginHistory(LogIndex index)
    {
        _revisionOffset += RevisionsBetweenHistories;
        BeginEntry(index);
        History.CompactUpTo(Revision);
    }

    public KeyItem Put(string key, ValueBytes value, long lease)
    {
        ref var slot = ref _items.Slot(key);
        var before = slot;
        var item = new KeyItem(value, before?.CreateRevision ?? Revision, Revision, (before?.Version ?? 0) + 1, lease);
        slot = item;
        if (before is not null)
        {
            _itemsHash -= before.HashWith(key);
        }

        _itemsHash += item.HashWith(key);
        Leases.Move(key, before?.Lease ?? 0, lease);
        History.Add(new StoredEvent(KeyEventKind.Set, Revision, key, item));
        return item;
    }

    public bool Remove(string key, KeyEventKind why)
    {
        if (_items.Remove(key) is not { } removed)
        {
            return false;
        }

        _itemsHash -= removed.HashWith(key);
        Leases.Move(key, removed.Lease, 0);
        History.Add(new StoredEvent(why, Revision, key, null));
        return true;
    }

    /// <summary>Whether a lease exists and has not expired. The keys of an expired one may take several time entries to remove.</summary>
    public bool HasLease(long lease) => Leases[lease] is { } found && !(found.ExpiresAt <= Now);

    /// <summary>Returns the number of keys. If there are too many to remove at once, later time entries remove the rest.</summary>
    public int EndLease(long lease)
    {
        var count = Leases.KeysOf(lease).Count;
        Leases.Put(lease, Leases[lease]! with { ExpiresAt = Now });
        RemoveKeys(lease, limits.KeysExpiredAtOnce);
        return count;
    }

    /// <summary>Returns at least 1, so that leases without keys count toward the limit.</summary>
    private int RemoveKeys(long lease, int most)
    {
        var keys = Leases.KeysOf(lease).Take(most).ToList();
        foreach (var key in keys)
        {
            Remove(key, KeyEventKind.Expired);
        }

        if (Leases.KeysOf(lease).Count == 0)
        {
            Leases.Remove(lease);
        }

        return Math.Max(1, keys.Count);
    }

    public StoreSnapshot Capture() =>
        new(Revision, _revisionOffset, Now, _items.Capture(), Leases.Capture(), History.Capture(), Hash);

    public void RestoreNumbers(long revision, long revisionOffset, TimeSpan now) =>
        (Revision, _revisionOffset, Now) = (revision, revisionOffset, now);

    public void RestoreItem(string key, KeyItem item)
    {
        _items.Slot(key) = item;
        _itemsHash += item.HashWith(key);
        Leases.Move(key, 0, item.Lease);
    }
}
