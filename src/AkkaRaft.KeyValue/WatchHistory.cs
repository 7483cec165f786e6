using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using AkkaRaft.Core.Log;

namespace AkkaRaft.KeyValue;

/// <summary>The latest events, in order, for watches. The oldest are dropped when a limit is exceeded.</summary>
internal sealed class WatchHistory(KeyValueLimits limits)
{
    /// <summary>Waiting watches are indexed by prefix, so that a write touches only those that match.</summary>
    private readonly Dictionary<string, HashSet<WaitingWatch>> _byPrefix = new(StringComparer.Ordinal);

    /// <summary>How many prefixes there are of each length.</summary>
    private readonly SortedList<int, int> _lengths = [];

    private RecordQueue _events = new(0);
    private long _sizeBytes;
    private UInt128 _hash;

    /// <summary>Events are numbered from the first one ever added.</summary>
    public long First => _events.First;

    public long Next => _events.Next;

    public long CompactedRevision { get; private set; }

    public int Count => (int)(Next - First);

    public UInt128 Hash => _hash + new StateHash().Add(CompactedRevision).Add(Next).Result;

    /// <summary>The first event at or after a revision, or <c>Next</c> if there is none.</summary>
    public long NumberOf(long revision)
    {
        var (low, high) = (First, Next);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = HeadOf(middle).Revision < revision ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    public StoredEvent At(long number)
    {
        var record = _events[number];
        var head = MemoryMarshal.Read<EventHead>(record.Span);
        var key = new string(MemoryMarshal.Cast<byte, char>(record.Span.Slice(EventHead.Size, head.KeyBytes)));
        var item = record[(EventHead.Size + head.KeyBytes)..];
        return new StoredEvent(head.Kind, head.Revision, key, item.IsEmpty ? null : new KeyItem(item));
    }

    public void Add(StoredEvent added, bool isCaptured, UInt128? itemHash = null)
    {
        var (kind, revision, key, item) = added;
        var hash = (itemHash ?? item?.HashWith(key)) * 3 ?? new StateHash().Add((int)kind).Add(revision).Add(key).Result;
        var head = new EventHead(hash, revision, kind, 2 * key.Length, Encoding.UTF8.GetByteCount(key) + (item?.Value.Length ?? 0));
        var record = _events.Append(EventHead.Size + head.KeyBytes + (item?.Record.Length ?? 0));
        MemoryMarshal.Write(record, head);
        MemoryMarshal.AsBytes(key.AsSpan()).CopyTo(record[EventHead.Size..]);
        item?.Record.Span.CopyTo(record[(EventHead.Size + head.KeyBytes)..]);
        (_sizeBytes, _hash) = (_sizeBytes + head.SizeBytes, _hash + hash);
        WakeMatching(key, revision);
        while (Count > limits.HistoryEvents || (_sizeBytes > limits.HistoryBytes && Count > 1))
        {
            var dropped = HeadOf(First);
            (CompactedRevision, _sizeBytes, _hash) = (dropped.Revision, _sizeBytes - dropped.SizeBytes, _hash - dropped.Hash);
            _events.RemoveBefore(First + 1, reuseChunks: !isCaptured);
        }
    }

    public void Reset(long first, long compactedRevision)
    {
        (_events, _sizeBytes, _hash, CompactedRevision) = (new RecordQueue(first), 0, 0, compactedRevision);
        WakeAll(_byPrefix.Values.SelectMany(watches => watches), compactedRevision);
    }

    /// <summary>A copy of the events, only for reading.</summary>
    public WatchHistory Capture() => new(limits) { _events = _events.Capture(), CompactedRevision = CompactedRevision };

    public BlockingQuery Wait(WatchKeys query, KeyValueStore store)
    {
        var watch = new WaitingWatch(this, query, store);
        if (!_byPrefix.TryGetValue(query.Prefix, out var watches))
        {
            _byPrefix.Add(query.Prefix, watches = []);
            _lengths[query.Prefix.Length] = _lengths.GetValueOrDefault(query.Prefix.Length) + 1;
        }

        watches.Add(watch);
        return watch;
    }

    private EventHead HeadOf(long number) => MemoryMarshal.Read<EventHead>(_events[number].Span);

    private void WakeMatching(string key, long revision)
    {
        // Backwards, because waking a prefix may remove its length.
        for (var i = _lengths.Count - 1; i >= 0; i--)
        {
            var prefixes = _byPrefix.GetAlternateLookup<ReadOnlySpan<char>>();
            var length = _lengths.GetKeyAtIndex(i);
            if (length <= key.Length && prefixes.TryGetValue(key.AsSpan(0, length), out var watches))
            {
                WakeAll(watches, revision);
            }
        }
    }

    private static void WakeAll(IEnumerable<WaitingWatch> watches, long revision)
    {
        foreach (var watch in watches.ToList())
        {
            watch.Continue(revision);
        }
    }

    private void Remove(WaitingWatch watch, string prefix)
    {
        if (!_byPrefix.TryGetValue(prefix, out var watches) || !watches.Remove(watch) || watches.Count > 0)
        {
            return;
        }

        _byPrefix.Remove(prefix);
        if (--_lengths[prefix.Length] == 0)
        {
            _lengths.Remove(prefix.Length);
        }
    }

    /// <summary>The key and the item follow it in an event's record.</summary>
    private readonly record struct EventHead(UInt128 Hash, long Revision, KeyEventKind Kind, int KeyBytes, int SizeBytes)
    {
        public static int Size => Unsafe.SizeOf<EventHead>();
    }

    private sealed class WaitingWatch(WatchHistory history, WatchKeys query, KeyValueStore store) : BlockingQuery
    {
        /// <summary>Skips to this revision, because no earlier event matched.</summary>
        public void Continue(long revision)
        {
            history.Remove(this, query.Prefix);
            Wake(revision > query.FromRevision ? query with { FromRevision = revision, Skip = 0 } : query);
        }

        protected internal override object? End()
        {
            history.Remove(this, query.Prefix);
            return new KeysWatched([], Math.Max(query.FromRevision, store.Revision + 1), 0);
        }
    }
}

internal readonly record struct StoredEvent(KeyEventKind Kind, long Revision, string Key, KeyItem? Item)
{
    public KeyEvent ToMessage() => new(Kind, Item?.EntryOf(Key) ?? new KeyEntry(Key, ValueBytes.Empty, Revision, 0, 0, 0));
}
