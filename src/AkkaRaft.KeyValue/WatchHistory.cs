using System.Text;

namespace AkkaRaft.KeyValue;

/// <summary>The latest events, in order, for watches. The oldest are dropped when a limit is exceeded.</summary>
internal sealed class WatchHistory(KeyValueLimits limits)
{
    /// <summary>Chunks are append-only, so a capture can be read while events are added.</summary>
    private const int ChunkSize = 256;

    /// <summary>Waiting watches are indexed by prefix, so that a write touches only those that match.</summary>
    private readonly Dictionary<string, HashSet<WaitingWatch>> _byPrefix = new(StringComparer.Ordinal);

    /// <summary>How many prefixes there are of each length.</summary>
    private readonly SortedList<int, int> _lengths = [];

    private List<StoredEvent[]> _chunks = [];
    private long _sizeBytes;
    private UInt128 _hash;

    /// <summary>Events are numbered from the first one ever added.</summary>
    public long First { get; private set; }

    public long Next { get; private set; }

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
            (low, high) = At(middle).Revision < revision ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    public StoredEvent At(long number) => _chunks[(int)((number / ChunkSize) - (First / ChunkSize))][number % ChunkSize];

    public void Add(StoredEvent added)
    {
        if (_chunks.Count == 0 || (Next % ChunkSize == 0 && Next > First))
        {
            _chunks.Add(new StoredEvent[ChunkSize]);
        }

        _chunks[^1][Next++ % ChunkSize] = added;
        _sizeBytes += added.SizeBytes;
        _hash += added.Hash;
        WakeMatching(added.Key, added.Revision);
        while (Count > limits.HistoryEvents || (_sizeBytes > limits.HistoryBytes && Count > 1))
        {
            var dropped = At(First);
            CompactedRevision = dropped.Revision;
            _sizeBytes -= dropped.SizeBytes;
            _hash -= dropped.Hash;
            if (++First % ChunkSize == 0)
            {
                _chunks.RemoveAt(0);
            }
        }
    }

    public void Reset(long first, long compactedRevision)
    {
        _chunks.Clear();
        (First, Next, _sizeBytes, _hash, CompactedRevision) = (first, first, 0, 0, compactedRevision);
        WakeAll(_byPrefix.Values.SelectMany(watches => watches), compactedRevision);
    }

    /// <summary>A copy of the events, only for reading.</summary>
    public WatchHistory Capture() =>
        new(limits) { _chunks = [.. _chunks], First = First, Next = Next, CompactedRevision = CompactedRevision };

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
    public int SizeBytes => Encoding.UTF8.GetByteCount(Key) + (Item?.Value.Length ?? 0);

    public UInt128 Hash => Item?.HashWith(Key) * 3 ?? new StateHash().Add((int)Kind).Add(Revision).Add(Key).Result;

    public KeyEvent ToMessage() => new(Kind, Item?.EntryOf(Key) ?? new KeyEntry(Key, ValueBytes.Empty, Revision, 0, 0, 0));
}
