using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Messages;

namespace AkkaRaft.KeyValue.Store;

/// <summary>A watch of a <see cref="KeyValueClient"/>, which polls with blocking queries.</summary>
internal sealed class WaitingWatch : BlockingQuery
{
    private readonly StoreState _state;
    private readonly Lock _gate;
    private readonly WatchKeys _query;
    private readonly Secret _token;
    private readonly Watcher _watcher;

    public WaitingWatch(StoreState state, Lock gate, WatchKeys query, Secret token)
    {
        _state = state;
        _gate = gate;
        _query = query;
        _token = token;
        _watcher = new Watcher(new(query.Key, query.RangeEnd), query.FromRevision, Rerun) { Skip = Math.Max(0, query.Skip) };
    }

    public bool TokenIsOld { get; init; }

    /// <summary>Returns the next page of events, or null if the query has to wait. The caller holds the store's lock.</summary>
    public KeysWatched? Poll()
    {
        var keys = _state.Keys;
        if (_watcher.NextRevision <= 0)
        {
            return new KeysWatched { NextRevision = keys.Revision + 1 };
        }

        if (!_state.Compactor.TryResume(_watcher))
        {
            return new KeysWatched { CompactedRevision = keys.CompactedRevision };
        }

        var page = new KeysWatched();
        _watcher.Read(keys, page.Events);
        page.NextRevision = _watcher.NextRevision;
        page.NextSkip = _watcher.Skip;
        if (page.Events.Count > 0 || page.NextRevision <= keys.Revision)
        {
            return page;
        }

        _state.Watchers.Add(_watcher);
        return null;
    }

    /// <summary>Ends the wait with an empty page. Nothing has matched, so the client can continue after the newest revision.</summary>
    protected internal override object? End()
    {
        lock (_gate)
        {
            _state.Watchers.Remove(_watcher);
            var revision = _state.Keys.Revision;
            var page = new KeysWatched { NextRevision = Math.Max(_watcher.NextRevision, revision + 1) };
            return new StoreResponse(page, revision, TokenIsOld);
        }
    }

    /// <summary>Runs the query again from the revision that woke it, which checks the permission again too.</summary>
    private void Rerun()
    {
        var query = new WatchKeys(_query) { FromRevision = _watcher.NextRevision, Skip = 0 };
        Wake(new StoreRequest(query, _token));
    }
}
