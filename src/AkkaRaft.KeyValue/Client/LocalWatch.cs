using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.KeyValue.Client;

/// <summary>
/// A watch on the store in this process. It has no queue: its owner calls <see cref="Read"/> after each call of <c>wake</c>. That call may
/// come from the thread that applies commands, and must not block.
/// </summary>
internal sealed class LocalWatch : IDisposable
{
    private readonly LocalStore _local;
    private readonly WatchPermit _permit;
    private readonly Watcher _watcher;
    private readonly Action _wake;

    /// <summary>Whether the watcher is in the store's index. It changes only under the store's lock.</summary>
    private volatile bool _isWaiting;

    public LocalWatch(LocalStore local, WatchPermit permit, long fromRevision, bool withPrevious, Action wake)
    {
        _local = local;
        _permit = permit;
        _wake = wake;
        _watcher = new Watcher(new(permit.Keys.Key, permit.Keys.RangeEnd), fromRevision, Wake) { WithPrevious = withPrevious };
    }

    /// <summary>The revision at which the next read begins.</summary>
    public long NextRevision => _watcher.NextRevision;

    /// <summary>Whether every event up to a revision has been read. The revision must be one that the store has already had.</summary>
    public bool IsSyncedAt(long revision) => _isWaiting && _watcher.NextRevision - 1 <= revision;

    /// <summary>Adds the events of whole revisions to the list. It releases the lock between the pages of a large revision.</summary>
    /// <remarks>If the events find no room, the watch stays before them, and nothing wakes it.</remarks>
    public WatchProgress Read(List<Event> events, IResponseRoom room)
    {
        while (true)
        {
            using var scope = _local.Enter(out var store);
            var keys = store.State.Keys;
            if (store.Auth.Access.HasEnded(_permit.Login))
            {
                return new WatchProgress(WatchOutcome.LoggedOut, keys.Revision);
            }

            // The user may have lost the permission since the watch began.
            var hasChanges = _watcher.NextRevision <= keys.Revision;
            if (hasChanges && store.Auth.IsEnabled && !store.Auth.Permissions.Allows(_permit.Login?.User ?? "", _permit.Keys))
            {
                return new WatchProgress(WatchOutcome.Denied, keys.Revision);
            }

            if (!store.State.Compactor.TryResume(_watcher))
            {
                return new WatchProgress(WatchOutcome.Compacted, keys.CompactedRevision);
            }

            var first = _watcher.NextRevision;
            _watcher.Read(keys, events);
            var isWithinFirstRevision = _watcher.Skip > 0 && _watcher.NextRevision == first;
            if (!isWithinFirstRevision)
            {
                UnreadPartialRevision(events);
            }

            if (!room.IsReserved && !room.TryReserve(ExpectedSizeOf(events, keys)))
            {
                _watcher.SkipTo(events[0].Kv.ModRevision);
                events.Clear();
                return new WatchProgress(WatchOutcome.NoRoom, keys.Revision);
            }

            if (!isWithinFirstRevision)
            {
                WaitOrWake(store.State);
                return new WatchProgress(WatchOutcome.Read, keys.Revision);
            }
        }
    }

    public void Dispose()
    {
        using var scope = _local.Enter(out var store);
        store.State.Watchers.Remove(_watcher);
    }

    /// <summary>Takes the rest of a large revision to be like its start, so that a watch without room need not read all of it.</summary>
    private KeysSize ExpectedSizeOf(List<Event> events, VersionedKeys keys)
    {
        var size = default(KeysSize).With(events);
        if (_watcher.Skip == 0)
        {
            return size;
        }

        var changes = keys.FirstChangeFrom(_watcher.NextRevision + 1) - keys.FirstChangeFrom(_watcher.NextRevision);
        return size.Times((double)changes / _watcher.Skip);
    }

    /// <summary>Leaves a partly read revision to the next read, because etcd never splits one across responses.</summary>
    private void UnreadPartialRevision(List<Event> events)
    {
        _watcher.Skip = 0;
        while (events.Count > 0 && events[^1].Kv.ModRevision >= _watcher.NextRevision)
        {
            events.RemoveAt(events.Count - 1);
        }
    }

    private void WaitOrWake(StoreState state)
    {
        if (_watcher.NextRevision <= state.Keys.Revision)
        {
            Wake();
            return;
        }

        _isWaiting = true;
        state.Watchers.Add(_watcher);
    }

    private void Wake()
    {
        _isWaiting = false;
        _wake();
    }
}

/// <summary>Says that a user was allowed to watch these keys at this revision. The login is null without authentication.</summary>
internal sealed record WatchPermit(UserLogin? Login, WatchKeys Keys, long Revision);

/// <summary>The result of reading a watch. <c>Revision</c> is the store's newest, or its oldest if the watch is compacted.</summary>
internal readonly record struct WatchProgress(WatchOutcome Outcome, long Revision);

/// <summary>How a read of a watch has ended. A watch continues only after <c>Read</c> or <c>NoRoom</c>.</summary>
internal enum WatchOutcome
{
    Read,
    NoRoom,
    Compacted,
    Denied,

    /// <summary>The user has a new password, or was deleted.</summary>
    LoggedOut,
}
