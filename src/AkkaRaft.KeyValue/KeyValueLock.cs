namespace AkkaRaft.KeyValue;

/// <summary>A lock, or leadership of an election, that is held until it is disposed of or lost.</summary>
public sealed class KeyValueLock : IAsyncDisposable
{
    private readonly KeyValueLease _lease;

    internal KeyValueLock(KeyValueLease lease, KeyEntry entry)
    {
        _lease = lease;
        Key = entry.Key;
        FencingToken = entry.CreateRevision;
    }

    /// <summary>The holder's key in the lock's queue.</summary>
    public string Key { get; }

    /// <summary>
    /// A token that increases with each holder. The protected resource should reject tokens lower than the highest it has seen, because a
    /// paused holder may still act after losing the lock.
    /// </summary>
    public long FencingToken { get; }

    /// <summary>Cancelled before the lock's lease can expire. Stop the work that the lock guards.</summary>
    /// <remarks>If another client deletes the key or revokes the lease, only <see cref="FencingToken"/> protects the resource.</remarks>
    public CancellationToken Lost => _lease.Lost;

    /// <summary>Releases the lock to the next process in the queue.</summary>
    public ValueTask DisposeAsync() => _lease.DisposeAsync();
}
