namespace AkkaRaft.KeyValue.Store;

/// <summary>Indexes waiting watches by prefix, so that a write touches only those that match.</summary>
internal sealed class WaitingWatches
{
    private readonly Dictionary<string, HashSet<WaitingWatch>> _byPrefix = new(StringComparer.Ordinal);

    /// <summary>How many prefixes there are of each length.</summary>
    private readonly SortedList<int, int> _lengths = [];

    public BlockingQuery Add(WatchKeys query, StoreState state)
    {
        var watch = new WaitingWatch(this, query, state);
        if (!_byPrefix.TryGetValue(query.Prefix, out var watches))
        {
            _byPrefix.Add(query.Prefix, watches = []);
            _lengths[query.Prefix.Length] = _lengths.GetValueOrDefault(query.Prefix.Length) + 1;
        }

        watches.Add(watch);
        return watch;
    }

    public void Wake(string key, long revision)
    {
        if (_byPrefix.Count == 0)
        {
            return;
        }

        var prefixes = _byPrefix.GetAlternateLookup<ReadOnlySpan<char>>();

        // Backwards, because waking a prefix may remove its length.
        for (var i = _lengths.Count - 1; i >= 0; i--)
        {
            var length = _lengths.GetKeyAtIndex(i);
            if (length <= key.Length && prefixes.TryGetValue(key.AsSpan(0, length), out var watches))
            {
                WakeAll(watches, revision);
            }
        }
    }

    public void WakeAll(long revision)
    {
        foreach (var watches in _byPrefix.Values.ToList())
        {
            WakeAll(watches, revision);
        }
    }

    private static void WakeAll(HashSet<WaitingWatch> watches, long revision)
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

    private sealed class WaitingWatch(WaitingWatches all, WatchKeys query, StoreState state) : BlockingQuery
    {
        /// <summary>Skips to this revision, because no earlier event matched.</summary>
        public void Continue(long revision)
        {
            all.Remove(this, query.Prefix);
            Wake(revision > query.FromRevision ? query with { FromRevision = revision, Skip = 0 } : query);
        }

        protected internal override object? End()
        {
            all.Remove(this, query.Prefix);
            return new KeysWatched([], Math.Max(query.FromRevision, state.Revision + 1), 0);
        }
    }
}
