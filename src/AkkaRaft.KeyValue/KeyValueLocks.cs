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
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);
        try
        {
            var key = KeyOf(name, lease.Id);
            await client.SetAsync(key, holder, lease.Id, stop.Token).ConfigureAwait(false);
            while (true)
            {
                var (queue, revision) = await QueueAsync(client, name, stop.Token).ConfigureAwait(false);
                var place = queue.FindIndex(entry => entry.Key == key);
                if (place == 0)
                {
                    return new KeyValueLock(lease, queue[0]);
                }

                var predecessor = place > 0 ? queue[place - 1] : throw new LeaseLostException(lease.Id);
                await AwaitRemovalAsync(client, predecessor.Key, revision + 1, stop.Token).ConfigureAwait(false);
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
        var (queue, _) = await QueueAsync(client, name, cancellationToken).ConfigureAwait(false);
        return queue.Count > 0 ? queue[0] : null;
    }

    /// <summary>Formats a lease id the way etcd's clients do in lock keys.</summary>
    internal static string HexOf(long lease) => lease < 0 ? $"-{unchecked(-lease):x}" : $"{lease:x}";

    private static string KeyOf(string name, long lease) => $"{name}/{HexOf(lease)}";

    /// <summary>The lock's keys in creation order. Ignores other keys with the same prefix, such as those of nested locks.</summary>
    private static async Task<(List<KeyEntry> Queue, long Revision)> QueueAsync(
        KeyValueClient client, string name, CancellationToken cancellationToken)
    {
        List<KeysListed> pages = [];
        while (pages is [] or [.., { More: true }])
        {
            var after = pages.LastOrDefault()?.Items[^1].KeyBytes ?? "";
            pages.Add(await client.ListPageAsync($"{name}/", after, 1_000, cancellationToken).ConfigureAwait(false));
        }

        // Earlier versions wrote the lease in decimal, and such a holder may outlast an upgrade.
        var queue = pages.SelectMany(page => page.Items)
            .Where(entry => entry.Lease != 0 && (entry.Key == KeyOf(name, entry.Lease) || entry.Key == $"{name}/{entry.Lease}"));
        return ([.. queue.OrderBy(entry => entry.CreateRevision)], pages.Min(page => page.Revision));
    }

    /// <summary>Waits until a key is removed. It may return early, so the caller must check again.</summary>
    private static async Task AwaitRemovalAsync(KeyValueClient client, string key, long fromRevision, CancellationToken cancellationToken)
    {
        try
        {
            await client.WatchAsync(key, fromRevision, cancellationToken)
                .AnyAsync(change => change.Key == key && change.Kind != KeyEventKind.Set, cancellationToken).ConfigureAwait(false);
        }
        catch (WatchCompactedException)
        {
            // The key may be removed already: the caller reads the queue again.
        }
    }
}

/// <summary>A lock, or leadership of an election, that is held until it is disposed of or lost.</summary>
public sealed class KeyValueLock : IAsyncDisposable
{
    private readonly KeyValueLease _lease;

    internal KeyValueLock(KeyValueLease lease, KeyEntry entry) => (_lease, Key, FencingToken) = (lease, entry.Key, entry.CreateRevision);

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
