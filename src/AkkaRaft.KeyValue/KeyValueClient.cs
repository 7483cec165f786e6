using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Akka.Actor;

namespace AkkaRaft.KeyValue;

/// <summary>A thread-safe client of the key-value store. Requests fail like those of <see cref="RaftClient"/>.</summary>
/// <remarks>
/// Keys are non-empty text; an unpaired surrogate causes a <see cref="SerializationException"/>. Values are bytes. Cancellation only ends
/// the wait, so a cancelled write may still take effect. The actor system needs remoting, and
/// <see cref="KeyValueConfiguration.DefaultConfig"/> as a fallback.
/// </remarks>
public sealed class KeyValueClient : IDisposable
{
    private const int PageItems = 1_000;
    private static readonly TimeSpan WatchRetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Wraps a Raft client. The caller remains responsible for disposing of it.</summary>
    public KeyValueClient(RaftClient raftClient) => RaftClient = raftClient ?? throw new ArgumentNullException(nameof(raftClient));

    /// <summary>The underlying Raft client.</summary>
    public RaftClient RaftClient { get; }

    internal TimeProvider Clock { get; init; } = LeaseClock.Instance;

    private bool OwnsRaftClient { get; init; }

    /// <summary>
    /// Creates a client with the settings in <c>akka-raft.client</c>. Contact points look like <c>akka.tcp://system@host:port</c>, with an
    /// optional actor path. Without any, the client finds the servers from the system's server settings.
    /// </summary>
    /// <exception cref="ArgumentException">Contact points are missing or invalid, or two refer to the same node.</exception>
    /// <exception cref="RaftConfigurationException">A setting is invalid.</exception>
    public static KeyValueClient Create(ActorSystem system, params IEnumerable<string> contactPoints) =>
        new(RaftClient.Create(system, contactPoints)) { OwnsRaftClient = true };

    /// <summary>Creates a client with explicit settings.</summary>
    /// <exception cref="ArgumentException">Contact points are missing or invalid, or two refer to the same node.</exception>
    public static KeyValueClient Create(ActorSystem system, RaftClientSettings settings, IEnumerable<string> contactPoints) =>
        new(RaftClient.Create(system, settings, contactPoints)) { OwnsRaftClient = true };

    /// <summary>Sets a key and attaches it to <paramref name="lease"/>, or detaches it if that is 0.</summary>
    /// <exception cref="LeaseLostException">The lease does not exist. Nothing was written.</exception>
    public async Task<KeyWritten> SetAsync(string key, ValueBytes value, long lease = 0, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        var written = await ProposeAsync<KeyWritten>(new SetKey(key, value, lease), cancellationToken).ConfigureAwait(false);
        return written.LeaseMissing ? throw new LeaseLostException(lease) : written;
    }

    /// <summary>
    /// Reads a key, or returns null if it does not exist. Reads are linearizable by default, and the leader answers those. For other reads,
    /// <paramref name="contactPoint"/> selects the server; null means any.
    /// </summary>
    public async Task<KeyEntry?> GetAsync(
        string key, Consistency consistency = default, string? contactPoint = null, CancellationToken cancellationToken = default)
    {
        var read = await RaftClient.QueryAsync<KeyRead>(new GetKey(key), consistency, contactPoint, cancellationToken)
            .ConfigureAwait(false);
        return read.Found ? new KeyEntry(key, read.Value, read.Revision, read.CreateRevision, read.Version, read.Lease) : null;
    }

    /// <summary>Deletes a key.</summary>
    /// <returns>The command's revision, and whether the key existed.</returns>
    public Task<KeyWritten> DeleteAsync(string key, CancellationToken cancellationToken = default) =>
        ProposeAsync<KeyWritten>(new DeleteKey(key), cancellationToken);

    /// <summary>Sets or deletes a key if it has the expected value.</summary>
    /// <param name="key">The key; not empty.</param>
    /// <param name="expected">The expected value, compared byte by byte, or null if the key must not exist.</param>
    /// <param name="value">The new value, or null to delete the key.</param>
    /// <param name="lease">The lease that the key is attached to from now on, or 0.</param>
    /// <param name="cancellationToken">Ends the wait; the write may still take effect.</param>
    /// <exception cref="LeaseLostException">The lease does not exist, and nothing was written.</exception>
    public Task<KeyCompared> CompareAndSetAsync(
        string key, ValueBytes? expected, ValueBytes? value, long lease = 0, CancellationToken cancellationToken = default) =>
        CompareAsync(new CompareAndSetKey(key, expected, value, null, lease), cancellationToken);

    /// <summary>Sets or deletes a key if it has not changed since it was read.</summary>
    /// <param name="key">The key; not empty.</param>
    /// <param name="expectedRevision">The revision that the key was read with, or 0 if it must not exist.</param>
    /// <param name="value">The new value, or null to delete the key.</param>
    /// <param name="lease">The lease that the key is attached to from now on, or 0.</param>
    /// <param name="cancellationToken">Ends the wait; the write may still take effect.</param>
    /// <exception cref="LeaseLostException">The lease does not exist, and nothing was written.</exception>
    public Task<KeyCompared> CompareRevisionAndSetAsync(
        string key, long expectedRevision, ValueBytes? value, long lease = 0, CancellationToken cancellationToken = default) =>
        CompareAsync(new CompareAndSetKey(key, null, value, expectedRevision, lease), cancellationToken);

    /// <summary>Lists the keys with a prefix, in order. Pages may be read at different revisions.</summary>
    public async IAsyncEnumerable<KeyEntry> ListAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        KeysListed? page = null;
        while (page is not { More: false })
        {
            page = await ListPageAsync(prefix, page?.Items[^1].Key ?? "", PageItems, cancellationToken).ConfigureAwait(false);
            foreach (var entry in page.Items)
            {
                yield return entry;
            }
        }
    }

    /// <summary>Reads a page of keys with a prefix, in order.</summary>
    /// <param name="prefix">The prefix; empty for all keys.</param>
    /// <param name="after">Only keys after this one; empty for the first page.</param>
    /// <param name="limit">The maximum number of keys. A shorter page is not necessarily the last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<KeysListed> ListPageAsync(string prefix, string after, int limit, CancellationToken cancellationToken = default) =>
        RaftClient.QueryAsync<KeysListed>(new ListKeys(after, limit, prefix), cancellationToken);

    /// <summary>Reports every change once and in order, across server and network failures, until it is cancelled or throws.</summary>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="fromRevision">The first revision to report, in the past or in the future; 0 for the next one.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="WatchCompactedException">Events from that revision on are compacted.</exception>
    public async IAsyncEnumerable<KeyEvent> WatchAsync(
        string prefix, long fromRevision = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var query = new WatchKeys(prefix, fromRevision, 0, PageItems);
        var history = 0L;
        while (true)
        {
            var watched = await WatchOnceAsync(query, history, cancellationToken).ConfigureAwait(false);
            history = history == 0 ? RaftClient.History : history;
            if (watched.CompactedRevision != 0)
            {
                throw new WatchCompactedException(prefix, query.FromRevision, watched.CompactedRevision);
            }

            foreach (var happened in watched.Events)
            {
                yield return happened;
            }

            query = query with { FromRevision = watched.NextRevision, Skip = watched.NextSkip };
        }
    }

    /// <summary>Grants a lease and renews it until disposal.</summary>
    /// <param name="timeToLive">
    /// From a second to a year. A short lease expires soon after a crash; a long one survives longer outages.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<KeyValueLease> LeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        var askedAt = Clock.GetTimestamp();
        var granted = await GrantLeaseAsync(timeToLive, cancellationToken).ConfigureAwait(false);
        if (Clock.GetElapsedTime(askedAt) > granted.TimeToLive / 3)
        {
            // A slow grant has used up much of the local time to live. Renew to restart it.
            askedAt = Clock.GetTimestamp();
            await KeepLeaseAliveAsync(granted.Id, cancellationToken).ConfigureAwait(false);
        }

        return new KeyValueLease(this, granted, askedAt);
    }

    /// <summary>Grants a lease of one second to one year. It expires unless <see cref="KeepLeaseAliveAsync"/> renews it.</summary>
    public async Task<LeaseGranted> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        var grant = new GrantLease(timeToLive, Random.Shared.NextInt64(1, long.MaxValue));
        var granted = await ProposeAsync<LeaseGranted>(grant, cancellationToken).ConfigureAwait(false);
        return granted.Id != 0 ? granted : await GrantLeaseAsync(timeToLive, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Renews a lease for its time to live.</summary>
    /// <returns>The lease's time to live.</returns>
    /// <exception cref="LeaseLostException">The lease does not exist.</exception>
    public async Task<TimeSpan> KeepLeaseAliveAsync(long lease, CancellationToken cancellationToken = default)
    {
        var renewed = await ProposeAsync<LeaseRenewed>(new KeepLeaseAlive(lease), cancellationToken).ConfigureAwait(false);
        return renewed.Found ? renewed.TimeToLive : throw new LeaseLostException(lease);
    }

    /// <summary>Ends a lease and removes its keys.</summary>
    /// <returns>Whether the lease existed, and how many keys were removed with it.</returns>
    public Task<LeaseRevoked> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) =>
        ProposeAsync<LeaseRevoked>(new RevokeLease(lease), cancellationToken);

    /// <summary>Reads a lease.</summary>
    /// <exception cref="LeaseLostException">The lease does not exist.</exception>
    public async Task<LeaseRead> GetLeaseAsync(long lease, CancellationToken cancellationToken = default)
    {
        var read = await RaftClient.QueryAsync<LeaseRead>(new GetLease(lease), cancellationToken).ConfigureAwait(false);
        return read.Found ? read : throw new LeaseLostException(lease);
    }

    /// <summary>Disposes of the underlying client if it came from <c>Create</c>.</summary>
    public void Dispose()
    {
        if (OwnsRaftClient)
        {
            RaftClient.Dispose();
        }
    }

    private async Task<KeyCompared> CompareAsync(CompareAndSetKey set, CancellationToken cancellationToken)
    {
        var compared = await ProposeAsync<KeyCompared>(set, cancellationToken).ConfigureAwait(false);
        return compared.LeaseMissing ? throw new LeaseLostException(set.Lease) : compared;
    }

    private async Task<T> ProposeAsync<T>(IKeyValueMessage command, CancellationToken cancellationToken) =>
        (await RaftClient.ProposeAsync<T>(command, cancellationToken).ConfigureAwait(false)).Result;

    /// <summary>Retries, so that neither a failover nor an idle period ends the watch.</summary>
    private async Task<KeysWatched> WatchOnceAsync(WatchKeys query, long history, CancellationToken cancellationToken)
    {
        while (history == 0 || history == RaftClient.History)
        {
            try
            {
                return await RaftClient.QueryAsync<KeysWatched>(query, cancellationToken).ConfigureAwait(false);
            }
            catch (QueryFailedException failure) when (!failure.IsFinal)
            {
                await Task.Delay(WatchRetryAfter, cancellationToken).ConfigureAwait(false);
            }
        }

        // The revision of this watch belongs to a history that the cluster no longer has.
        throw new WatchCompactedException(query.Prefix, query.FromRevision, query.FromRevision);
    }
}

/// <summary>A key with its value and metadata.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Revision">The revision, which is the log index, of the command that set the value.</param>
/// <param name="CreateRevision">The revision of the command that created the key.</param>
/// <param name="Version">How many times the key was set since it was created.</param>
/// <param name="Lease">The lease that the key is attached to, or 0.</param>
public sealed record KeyEntry(string Key, ValueBytes Value, long Revision, long CreateRevision, long Version, long Lease);

/// <summary>The result of setting or deleting a key.</summary>
/// <param name="Revision">The revision of the command.</param>
/// <param name="Existed">Whether the key had a value before.</param>
/// <param name="LeaseMissing">Whether nothing was written because the lease does not exist.</param>
public sealed record KeyWritten(long Revision, bool Existed, bool LeaseMissing = false) : IKeyValueMessage;

/// <summary>The result of a compare-and-set.</summary>
/// <param name="Revision">The revision of the command.</param>
/// <param name="Succeeded">Whether the key was as expected, and so was written or removed.</param>
/// <param name="Current">The current entry if the key was not as expected; null if the key does not exist.</param>
/// <param name="LeaseMissing">Whether nothing was written because the lease does not exist.</param>
public sealed record KeyCompared(long Revision, bool Succeeded, KeyEntry? Current = null, bool LeaseMissing = false) : IKeyValueMessage;

/// <summary>A page of keys.</summary>
/// <param name="Items">Entries in ordinal order of their keys.</param>
/// <param name="More">Whether there are keys after the last of these.</param>
/// <param name="Revision">The revision of the read. Watch from the next revision to get all later changes.</param>
public sealed record KeysListed(IReadOnlyList<KeyEntry> Items, bool More, long Revision = 0) : IKeyValueMessage;

/// <summary>How a key changed.</summary>
public enum KeyEventKind
{
    /// <summary>The key was set.</summary>
    Set = 1,

    /// <summary>The key was deleted.</summary>
    Deleted = 2,

    /// <summary>The key was removed with its lease, which expired or was revoked.</summary>
    Expired = 3,
}

/// <summary>A change of a key.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Entry">
/// The key's new entry. If the key was removed, the revision is that of the removal, the value is empty and the version is 0.
/// </param>
public sealed record KeyEvent(KeyEventKind Kind, KeyEntry Entry)
{
    /// <summary>The key.</summary>
    public string Key => Entry.Key;

    /// <summary>The new value; empty if the key was removed.</summary>
    public ValueBytes Value => Entry.Value;

    /// <summary>The revision of the change; several events may share one.</summary>
    public long Revision => Entry.Revision;
}

/// <summary>The result of granting a lease.</summary>
/// <param name="Id">The lease's id, or 0 if the requested id was in use and nothing was granted.</param>
/// <param name="TimeToLive">The time to live that is granted.</param>
public sealed record LeaseGranted(long Id, TimeSpan TimeToLive) : IKeyValueMessage;

/// <summary>The result of revoking a lease.</summary>
/// <param name="Found">Whether the lease existed.</param>
/// <param name="RemovedKeys">How many keys were removed with it.</param>
public sealed record LeaseRevoked(bool Found, int RemovedKeys) : IKeyValueMessage;

/// <summary>The state of a lease.</summary>
/// <param name="Found">Whether the lease exists.</param>
/// <param name="TimeToLive">The time to live that was granted.</param>
/// <param name="Remaining">How much of the time to live is left.</param>
/// <param name="Keys">How many keys are attached to the lease.</param>
public sealed record LeaseRead(bool Found, TimeSpan TimeToLive, TimeSpan Remaining, int Keys) : IKeyValueMessage;
