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

    /// <summary>Wakes the watchers of a key that has changed, and removes them from the index.</summary>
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
