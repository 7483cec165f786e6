using System.Collections.Concurrent;

namespace AkkaRaft.Persistence.Client;

/// <summary>
/// Remembers how far an id's events were deleted when its recovery selected a snapshot. The replay can then tell whether another writer
/// has moved on meanwhile. Earlier deletions are the application's own decision. Thread-safe.
/// </summary>
internal sealed class SeenDeletions
{
    /// <summary>Far more than recover at once. Ids pile up only if their events are in another journal.</summary>
    public const int MaxIds = 10_000;

    private readonly ConcurrentDictionary<string, long> _deletedTo = new();

    public void Note(string persistenceId, long deletedTo)
    {
        if (_deletedTo.Count >= MaxIds)
        {
            _deletedTo.Clear();
        }

        _deletedTo[persistenceId] = deletedTo;
    }

    /// <summary>Returns what was noted and forgets it. Returns null if the recovery has not asked this store for a snapshot.</summary>
    public long? Take(string persistenceId) => _deletedTo.TryRemove(persistenceId, out var deletedTo) ? deletedTo : null;
}
