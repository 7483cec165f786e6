namespace AkkaRaft.KeyValue.Store;

/// <summary>Finds the watchers of a key, so that a write does not visit the others.</summary>
internal sealed class WatcherIndex
{
    private readonly RangeTree<HashSet<Watcher>> _ranges = new();

    /// <summary>Watchers of a revision that has not come yet, by that revision. They stay out of the tree until it does.</summary>
    private readonly SortedDictionary<long, HashSet<Watcher>> _future = [];
    private readonly HashSet<Watcher> _all = [];
    private long _firstFutureRevision = long.MaxValue;

    public bool IsEmpty => _all.Count == 0;

    public void Add(Watcher watcher)
    {
        if (_all.Add(watcher))
        {
            _ranges.GetOrAdd(watcher.Range).Add(watcher);
        }
    }

    public void Remove(Watcher watcher)
    {
        if (!_all.Remove(watcher))
        {
            return;
        }

        if (_future.TryGetValue(watcher.NextRevision, out var later) && later.Remove(watcher))
        {
            if (later.Count == 0)
            {
                _future.Remove(watcher.NextRevision);
            }

            return;
        }

        var watchers = _ranges.GetOrAdd(watcher.Range);
        watchers.Remove(watcher);
        if (watchers.Count == 0)
        {
            _ranges.Remove(watcher.Range);
        }
    }

    public void Wake(ReadOnlySpan<byte> key, long revision)
    {
        AdmitUpTo(revision);
        while (_ranges.RemoveOneContaining(key) is { } watchers)
        {
            foreach (var watcher in watchers)
            {
                if (watcher.NextRevision > revision)
                {
                    Postpone(watcher);
                    continue;
                }

                _all.Remove(watcher);
                watcher.Continue(revision);
            }
        }
    }

    public void WakeAll(long revision)
    {
        foreach (var watcher in _all.ToList())
        {
            Remove(watcher);
            watcher.Continue(revision);
        }
    }

    private void Postpone(Watcher watcher)
    {
        _future.TryAdd(watcher.NextRevision, []);
        _future[watcher.NextRevision].Add(watcher);
        _firstFutureRevision = Math.Min(_firstFutureRevision, watcher.NextRevision);
    }

    private void AdmitUpTo(long revision)
    {
        while (_firstFutureRevision <= revision)
        {
            if (_future.Remove(_firstFutureRevision, out var due))
            {
                foreach (var watcher in due)
                {
                    _ranges.GetOrAdd(watcher.Range).Add(watcher);
                }
            }

            _firstFutureRevision = _future.Keys.FirstOrDefault(long.MaxValue);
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

            sizeBytes += written.Bytes.Length + (hasPrevious ? change.SizeBytes : 0) + RangeReader.OverheadBytes;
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
