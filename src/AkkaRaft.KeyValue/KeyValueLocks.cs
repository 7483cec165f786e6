using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;

namespace AkkaRaft.KeyValue;

/// <summary>Locks and elections. An election is a lock whose holder, the leader, has a name.</summary>
public static class KeyValueLocks
{
    /// <summary>
    /// Waits until this process holds a lock. Waiting processes get it in the order of their requests. A process that ends leaves the queue
    /// when its lease expires.
    /// </summary>
    /// <param name="client">The store.</param>
    /// <param name="name">
    /// The lock's name: any text. Each contender creates the key <c>name/lease</c>, attached to its lease. Other keys and locks with
    /// the same prefix do not affect this lock.
    /// </param>
    /// <param name="timeToLive">How long the lock stays held if this process exits without releasing it.</param>
    /// <param name="holder">The holder's name or address, which others can read with <see cref="HolderAsync"/>.</param>
    /// <param name="cancellationToken">Leaves the queue.</param>
    /// <returns>The lock; dispose of it to release the lock.</returns>
    /// <exception cref="LeaseLostException">The lease could not be renewed in time, and the place in the queue is lost.</exception>
    public static async Task<KeyValueLock> LockAsync(
        this KeyValueClient client, string name, TimeSpan timeToLive, string holder = "", CancellationToken cancellationToken = default)
    {
        var lease = await client.LeaseAsync(timeToLive, cancellationToken).ConfigureAwait(false);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Ended);
        try
        {
            var key = $"{name}/{LockContenders.HexOf(lease.Id)}";
            var joined = await client.SetAsync(key, holder, lease.Id, stop.Token).ConfigureAwait(false);
            while (true)
            {
                var queue = await QueueAsync(client, name, joined.Revision, stop.Token).ConfigureAwait(false);
                var place = queue.Entries.FindIndex(entry => entry.Key == key);
                if (place < 0)
                {
                    throw new LeaseLostException(lease.Id);
                }

                if (place == 0)
                {
                    return new KeyValueLock(lease, queue.Entries[0]);
                }

                // Each contender watches only its predecessor, so a release wakes one of them and not all.
                var predecessor = queue.Entries[place - 1];
                await AwaitRemovalAsync(client, predecessor.Key, queue.Revision + 1, stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new LeaseLostException(lease.Id);
        }
        catch
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Reads who holds a lock, or who is the leader of an election.</summary>
    /// <returns>The holder's entry in the queue, or null if nobody holds the lock.</returns>
    public static async Task<KeyEntry?> HolderAsync(this KeyValueClient client, string name, CancellationToken cancellationToken = default)
    {
        var queue = await QueueAsync(client, name, createdUpTo: 0, cancellationToken).ConfigureAwait(false);
        return queue.Entries.FirstOrDefault();
    }

    /// <summary>
    /// Returns some of the lock's contenders in creation order: at least the holder, and the last two that were created up to a revision.
    /// </summary>
    private static async Task<LockQueue> QueueAsync(KeyValueClient client, string name, long createdUpTo, CancellationToken cancellation)
    {
        ValueBytes prefix = $"{name}/";
        var query = (RangeRequest)GetRange.OfPrefix(prefix).ToMessage();
        query.IsLockQueue = true;
        query.MaxCreateRevision = createdUpTo;
        List<KeyEntry> contenders = [];
        var revision = long.MaxValue;
        while (true)
        {
            var page = StoreResults.OfPage(await client.Connection.QueryAsync(query, cancellation).ConfigureAwait(false));
            contenders.AddRange(page.Items.Where(entry => LockContenders.IsContender(entry.KeyBytes.Span, prefix.Length, entry.Lease)));
            revision = Math.Min(revision, page.Revision);
            if (!page.More)
            {
                return new LockQueue([.. contenders.OrderBy(entry => entry.CreateRevision)], revision);
            }

            query.Key = KeyRange.After(page.Items[^1].KeyBytes.ToByteString());
        }
    }

    /// <summary>Waits until a key is removed. It may return early, so the caller must check again.</summary>
    private static async Task AwaitRemovalAsync(KeyValueClient client, string key, long fromRevision, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var change in client.WatchAsync(key, fromRevision, cancellationToken).ConfigureAwait(false))
            {
                if (change.Key == key && change.Kind != KeyEventKind.Set)
                {
                    return;
                }
            }
        }
        catch (WatchCompactedException)
        {
            // The key may be removed already: the caller reads the queue again.
        }
    }

    /// <summary>The contenders of a lock, and the revision of the oldest page that was read.</summary>
    private sealed record LockQueue(List<KeyEntry> Entries, long Revision);
}
