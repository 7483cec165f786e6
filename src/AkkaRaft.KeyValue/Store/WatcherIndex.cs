namespace AkkaRaft.KeyValue.Store;

/// <summary>Finds the watchers of a key by the prefixes of their ranges, so that a write does not visit the others.</summary>
internal sealed class WatcherIndex
{
    private readonly Dictionary<ByteString, HashSet<Watcher>> _byPrefix = new(KeyComparer.Instance);

    /// <summary>How many prefixes there are of each length.</summary>
    private readonly SortedList<int, int> _lengths = [];

    public bool IsEmpty => _byPrefix.Count == 0;

    public void Add(Watcher watcher)
    {
        if (!_byPrefix.TryGetValue(watcher.Prefix, out var watchers))
        {
            _byPrefix.Add(watcher.Prefix, watchers = []);
            _lengths[watcher.Prefix.Length] = _lengths.GetValueOrDefault(watcher.Prefix.Length) + 1;
        }

        watchers.Add(watcher);
    }

    public void Remove(Watcher watcher)
    {
        if (_byPrefix.TryGetValue(watcher.Prefix, out var watchers) && watchers.Remove(watcher) && watchers.Count == 0
            && _byPrefix.Remove(watcher.Prefix) && --_lengths[watcher.Prefix.Length] == 0)
        {
            _lengths.Remove(watcher.Prefix.Length);
        }
    }

    public void Wake(ReadOnlySpan<byte> key, long revision)
    {
        // Iterates backwards, because removing a watcher may remove its length.
        var prefixes = _byPrefix.GetAlternateLookup<ReadOnlySpan<byte>>();
        for (var i = _lengths.Count - 1; i >= 0; i--)
        {
            if (_lengths.GetKeyAtIndex(i) is var length && length <= key.Length && prefixes.TryGetValue(key[..length], out var watchers))
            {
                foreach (var watcher in watchers)
                {
                    if (watcher.Range.Contains(key) && watcher.NextRevision <= revision)
                    {
                        Remove(watcher);
                        watcher.Continue(revision);
                    }
                }
            }
        }
    }

    public void WakeAll(long revision)
    {
        foreach (var watcher in _byPrefix.Values.SelectMany(watchers => watchers).ToList())
        {
            Remove(watcher);
            watcher.Continue(revision);
        }
    }
}

/// <summary>
/// A position in the history. A watcher either reads from the history or waits in the index, so a slow one needs no queue of events.
/// <c>wake</c> runs on the thread that applies the log, and must not block.
/// </summary>
internal sealed class Watcher(KeyRange range, long fromRevision, Action wake)
{
    private const int ChangesPerRead = 512;

    public KeyRange Range => range;

    public ByteString Prefix { get; } = range.SharedPrefix;

    public long NextRevision { get; private set; } = fromRevision;

    /// <summary>How many changes at <see cref="NextRevision"/> have been read, including those of other keys.</summary>
    public int Skip { get; set; }

    public bool WithPrevious { get; init; }

    /// <summary>Reads the next page of events. The caller must check first that the position is not compacted.</summary>
    public void Read(VersionedKeys keys, ICollection<Event> events)
    {
        var number = Math.Min(keys.FirstChangeFrom(NextRevision) + Skip, keys.Changes.Next);
        var (end, sizeBytes) = (Math.Min(keys.Changes.Next, number + ChangesPerRead), 0);
        for (; number < end; number++)
        {
            var change = keys.ChangeAt(number);
            if (!range.Contains(change.Previous.Key))
            {
                continue;
            }

            var written = keys.WrittenBy(change);
            var hasPrevious = WithPrevious && change.Previous.Head.Version > 0;
            if (sizeBytes > 0 && sizeBytes + written.Bytes.Length > RangeReader.PageBytes)
            {
                break;
            }

            sizeBytes += written.Bytes.Length + (hasPrevious ? change.Bytes.Length : 0) + RangeReader.OverheadBytes;
            events.Add(new Event
            {
                Type = change.Kind == KeyEventKind.Set ? Event.Types.EventType.Put : Event.Types.EventType.Delete,
                Kv = written.ToMessage(), PrevKv = hasPrevious ? change.Previous.ToMessage() : null,
                Expired = change.Kind == KeyEventKind.Expired,
            });
        }

        NextRevision = number < keys.Changes.Next ? keys.ChangeAt(number).Revision : Math.Max(NextRevision, keys.Revision + 1);
        Skip = (int)(number - keys.FirstChangeFrom(NextRevision));
    }

    /// <summary>Wakes the watcher and advances it to a revision. No earlier change matched its range.</summary>
    public void Continue(long revision)
    {
        NextRevision = Math.Max(NextRevision, revision);
        wake();
    }
}

/// <summary>A watch of a <see cref="KeyValueClient"/>, which polls with blocking queries.</summary>
internal sealed class WaitingWatch : BlockingQuery
{
    private readonly KeyValueStore _store;
    private readonly Watcher _watcher;

    public WaitingWatch(KeyValueStore store, WatchKeys query, string token)
    {
        _store = store;
        _watcher = new Watcher(new(query.Key, query.RangeEnd), query.FromRevision, Rerun) { Skip = Math.Max(0, query.Skip) };

        void Rerun() => Wake(new StoreRequest(new WatchKeys(query) { FromRevision = _watcher!.NextRevision, Skip = 0 }, token));
    }

    /// <summary>Returns null if the query has to wait.</summary>
    public KeysWatched? Poll()
    {
        var (keys, page) = (_store.Keys, new KeysWatched());
        if (_watcher.NextRevision <= 0 || _watcher.NextRevision < keys.CompactedRevision)
        {
            return _watcher.NextRevision <= 0
                ? new() { NextRevision = keys.Revision + 1 }
                : new() { CompactedRevision = keys.CompactedRevision };
        }

        _watcher.Read(keys, page.Events);
        (page.NextRevision, page.NextSkip) = (_watcher.NextRevision, _watcher.Skip);
        if (page.Events.Count > 0 || page.NextRevision <= keys.Revision)
        {
            return page;
        }

        _store.Watchers.Add(_watcher);
        return null;
    }

    public bool TokenIsOld { get; init; }

    protected internal override object? End()
    {
        lock (_store.Gate)
        {
            _store.Watchers.Remove(_watcher);
            var revision = _store.Keys.Revision;
            return new StoreResponse(
                new KeysWatched { NextRevision = Math.Max(_watcher.NextRevision, revision + 1) }, revision, TokenIsOld);
        }
    }
}
