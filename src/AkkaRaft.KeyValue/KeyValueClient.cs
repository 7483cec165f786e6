using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Dispatch;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue;

/// <summary>A thread-safe client of the key-value store. Requests fail like those of <see cref="RaftClient"/>.</summary>
/// <remarks>
/// Keys and values are bytes, and strings convert to UTF-8. A key must not be empty. Any request can throw
/// <see cref="KeyValueRefusedException"/>, for example if the user lacks a permission. Cancellation only ends
/// the wait, so a cancelled write may still take effect. The actor system needs remoting, and
/// <see cref="KeyValueConfiguration.DefaultConfig"/> as a fallback.
/// </remarks>
public sealed class KeyValueClient : IDisposable
{
    private const int PageItems = 1_000;
    private const long MaxLeaseTicks = 365 * TimeSpan.TicksPerDay;
    private static readonly TimeSpan WatchRetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly KeySubscriptions _subscriptions = new();

    /// <summary>Wraps a Raft client. The caller remains responsible for disposing of it.</summary>
    public KeyValueClient(RaftClient raftClient)
    {
        ArgumentNullException.ThrowIfNull(raftClient);
        RaftClient = raftClient;
        Connection = new StoreConnection(raftClient);
        Clock = LeaseClock.Of(raftClient.System);
    }

    /// <summary>The underlying Raft client.</summary>
    public RaftClient RaftClient { get; }

    /// <summary>
    /// The log index of this client's last write. Pass it to <see cref="Consistency.AtIndex"/> to read this client's writes. A revision is
    /// not a log index.
    /// </summary>
    public LogIndex LastWriteIndex => Connection.LastWriteIndex;

    internal TimeProvider Clock { get; init; }

    internal int SubscriptionCount => _subscriptions.Count;

    internal StoreConnection Connection { get; private init; }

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

    /// <summary>
    /// Returns a client that acts as a user, and shares this client's <see cref="RaftClient"/>. It logs in whenever the store requires it,
    /// so it also works while authentication is off. Disposing of either client has the same effect.
    /// </summary>
    public KeyValueClient WithUser(string name, string password) => new(RaftClient)
    {
        Connection = new StoreConnection(RaftClient, new Credentials(name, password)),
        OwnsRaftClient = OwnsRaftClient,
        Clock = Clock,
    };

    /// <summary>
    /// Logs in, so that <see cref="RaftClient"/> can take backups and snapshots, change members, transfer leadership and activate a version
    /// as this user. The login lasts at least five minutes. With authentication, those operations need the role <c>root</c>.
    /// </summary>
    /// <returns>The login, for messages such as <see cref="SetKey"/>.</returns>
    /// <exception cref="KeyValueRefusedException">The user or the password is missing or wrong.</exception>
    public async Task<KeyValueLogin> LoginAsync(CancellationToken cancellationToken = default)
    {
        // The connection logs in if the store refuses this query.
        var response = await Connection.QueryAsync(new CheckToken(), cancellationToken).ConfigureAwait(false);
        response.OrThrow();
        return new KeyValueLogin(Connection.ShareToken());
    }

    /// <summary>Sets a key and attaches it to <paramref name="lease"/>. A lease of 0 detaches the key.</summary>
    /// <exception cref="LeaseLostException">The lease does not exist. Nothing was written.</exception>
    public async Task<KeyWritten> SetAsync(ValueBytes key, ValueBytes value, long lease = 0, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        var put = new SetKey(key, value) { Lease = lease }.ToMessage();
        var response = await Connection.ProposeAsync(put, cancellationToken).ConfigureAwait(false);
        return StoreResults.OfSet(WithLease(response, lease));
    }

    /// <summary>
    /// Reads a key, or returns null if it does not exist. Reads are linearizable by default, and the leader answers those. For other reads,
    /// <paramref name="contactPoint"/> selects the server; null means any.
    /// </summary>
    public async Task<KeyEntry?> GetAsync(
        ValueBytes key, Consistency consistency = default, string? contactPoint = null, CancellationToken cancellationToken = default)
    {
        var get = new GetKey(key).ToMessage();
        var response = await Connection.QueryAsync(get, cancellationToken, consistency, contactPoint).ConfigureAwait(false);
        return StoreResults.OfGet(response).Entry;
    }

    /// <summary>Reads a key as it was at a revision, or returns null if it did not exist.</summary>
    /// <exception cref="KeyValueRefusedException">The revision is compacted, or does not exist yet.</exception>
    public async Task<KeyEntry?> GetAtAsync(ValueBytes key, long revision, CancellationToken cancellationToken = default)
    {
        var get = new RangeRequest { Key = key.ToByteString(), Revision = revision };
        return StoreResults.OfGet(await Connection.QueryAsync(get, cancellationToken).ConfigureAwait(false)).Entry;
    }

    /// <summary>Deletes a key.</summary>
    /// <returns>The store's revision, and whether the key existed.</returns>
    public async Task<KeyWritten> DeleteAsync(ValueBytes key, CancellationToken cancellationToken = default)
    {
        var response = await ProposeAsync(new DeleteKey(key).ToMessage(), cancellationToken).ConfigureAwait(false);
        return StoreResults.OfDelete(response);
    }

    /// <summary>Sets or deletes a key if it has the expected value.</summary>
    /// <param name="key">The key; not empty.</param>
    /// <param name="expected">The expected value, compared byte by byte, or null if the key must not exist.</param>
    /// <param name="value">The new value, or null to delete the key.</param>
    /// <param name="lease">The lease that the key is attached to from now on, or 0.</param>
    /// <param name="cancellationToken">Ends the wait; the write may still take effect.</param>
    /// <exception cref="LeaseLostException">The lease does not exist, and nothing was written.</exception>
    public Task<KeyCompared> CompareAndSetAsync(
        ValueBytes key, ValueBytes? expected, ValueBytes? value, long lease = 0, CancellationToken cancellationToken = default) =>
        CompareAsync(new CompareAndSetKey(key, expected, value) { Lease = lease }.ToMessage(), lease, cancellationToken);

    /// <summary>Sets or deletes a key if it has not changed since it was read.</summary>
    /// <param name="key">The key; not empty.</param>
    /// <param name="expectedRevision">The revision that the key was read with, or 0 if it must not exist.</param>
    /// <param name="value">The new value, or null to delete the key.</param>
    /// <param name="lease">The lease that the key is attached to from now on, or 0.</param>
    /// <param name="cancellationToken">Ends the wait; the write may still take effect.</param>
    /// <exception cref="LeaseLostException">The lease does not exist, and nothing was written.</exception>
    public Task<KeyCompared> CompareRevisionAndSetAsync(
        ValueBytes key, long expectedRevision, ValueBytes? value, long lease = 0, CancellationToken cancellationToken = default)
    {
        var write = KeyOperation.WriteIf(KeyCondition.Revision(key, expectedRevision), key, value, lease);
        return CompareAsync(write.ToTransaction(), lease, cancellationToken);
    }

    /// <summary>Atomically runs <paramref name="then"/> if all conditions are true, and <paramref name="otherwise"/> if not.</summary>
    /// <exception cref="KeyValueRefusedException">An operation is invalid, or its lease does not exist. Nothing was written.</exception>
    public async Task<TransactionResult> TransactAsync(
        IEnumerable<KeyCondition> conditions, IEnumerable<KeyOperation> then, IEnumerable<KeyOperation>? otherwise = null,
        CancellationToken cancellationToken = default)
    {
        var txn = KeyOperation.If(conditions, then, otherwise).ToTransaction();
        var response = await ProposeAsync(txn, cancellationToken).ConfigureAwait(false);
        return StoreResults.OfTransaction(response);
    }

    /// <summary>Lists the keys with a prefix, in order. Pages may be read at different revisions.</summary>
    public async IAsyncEnumerable<KeyEntry> ListAsync(
        ValueBytes? prefix = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var page in PagesAsync(prefix ?? ValueBytes.Empty, cancellationToken).ConfigureAwait(false))
        {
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
    public Task<KeysListed> ListPageAsync(ValueBytes prefix, ValueBytes after, int limit, CancellationToken cancellationToken = default)
    {
        var query = GetRange.OfPrefix(prefix) with { Limit = limit };
        if (after.Span.SequenceCompareTo(query.Start.Span) >= 0)
        {
            query = query with { Start = ValueBytes.Of(KeyRange.After(after.ToByteString())) };
        }

        return PageAsync(query, cancellationToken);
    }

    /// <summary>Reads a range of keys in order. It fetches them page by page, all at the same revision.</summary>
    /// <param name="start">The first key; empty to start at the beginning.</param>
    /// <param name="end">The first key after the range; null for no end. As in etcd, an empty end selects one key.</param>
    /// <param name="revision">The revision to read at; 0 for the newest.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="KeyValueRefusedException">The revision is compacted, possibly between two pages, or does not exist yet.</exception>
    public async IAsyncEnumerable<KeyEntry> RangeAsync(
        ValueBytes start, ValueBytes? end, long revision = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var query = new GetRange(start, end) { Limit = PageItems, Revision = revision };
        while (query is not null)
        {
            var page = await PageAsync(query, cancellationToken).ConfigureAwait(false);
            foreach (var entry in page.Items)
            {
                yield return entry;
            }

            query = query.Next(page);
        }
    }

    /// <summary>Reports every change once and in order, across server and network failures, until it is cancelled or throws.</summary>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="fromRevision">The first revision to report, in the past or in the future; 0 for the next one.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="WatchCompactedException">The next events to report have been compacted.</exception>
    public async IAsyncEnumerable<KeyEvent> WatchAsync(
        ValueBytes prefix, long fromRevision = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var range = KeyRange.OfPrefix(prefix.ToByteString());
        var query = new WatchKeys { Key = range.Key, RangeEnd = range.End, FromRevision = fromRevision };
        var history = 0L;
        while (true)
        {
            var watched = await WatchOnceAsync(query, history, cancellationToken).ConfigureAwait(false);
            if (history == 0)
            {
                // The watch's revisions belong to the history of the cluster that answered first.
                history = RaftClient.History;
            }

            if (watched.CompactedRevision != 0)
            {
                throw new WatchCompactedException(prefix.ToString(), query.FromRevision, watched.CompactedRevision - 1);
            }

            foreach (var happened in watched.Events)
            {
                yield return new KeyEvent(KindOf(happened), KeyEntry.Of(happened.Kv));
            }

            query.FromRevision = watched.NextRevision;
            query.Skip = watched.NextSkip;
        }
    }

    /// <summary>
    /// Sends an actor <see cref="KeysSubscribed"/>, and then a <see cref="KeyEvent"/> for each change of the keys with a prefix: once and
    /// in order, across server and network failures. The subscription ends when the actor stops, when you call <see cref="Unsubscribe"/>,
    /// or with <see cref="KeySubscriptionFailed"/>.
    /// </summary>
    /// <param name="subscriber">An actor in this process. Events wait in its mailbox if it is slow.</param>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="fromRevision">The first revision to report, in the past or in the future; 0 for the next one.</param>
    /// <returns>False if the actor already has this subscription. Nothing changes then, so it may subscribe at each restart.</returns>
    public bool Subscribe(IActorRef subscriber, ValueBytes prefix, long fromRevision = 0)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        ArgumentNullException.ThrowIfNull(prefix);
        return _subscriptions.Add(this, subscriber, prefix, fromRevision);
    }

    /// <summary>Ends a subscription of this client. No event is sent after this returns, but some may still be in the mailbox.</summary>
    /// <returns>Whether the actor was subscribed to this prefix.</returns>
    public bool Unsubscribe(IActorRef subscriber, ValueBytes prefix) => _subscriptions.Remove(subscriber, prefix);

    /// <summary>Grants a lease and renews it until disposal.</summary>
    /// <param name="timeToLive">
    /// From a second to a year. A short lease expires soon after a crash; a long one survives longer outages.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<KeyValueLease> LeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        var askedAt = Clock.GetTimestamp();
        var granted = await GrantLeaseAsync(timeToLive, cancellationToken).ConfigureAwait(false);
        if (Clock.GetElapsedTime(askedAt) > granted.TimeToLive / KeyValueLease.RenewalsPerTimeToLive)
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
        // The client draws the id, and draws again if it is taken.
        while (true)
        {
            var id = RaftClient.System.NewId();
            var grant = new GrantLease { Id = id, TimeToLive = Math.Min(timeToLive.Ticks, MaxLeaseTicks) };
            var response = await Connection.ProposeAsync(grant, cancellationToken).ConfigureAwait(false);
            if (!response.Is(StoreErrors.LeaseExists))
            {
                return new LeaseGranted(id, new TimeSpan(response.As<LeaseState>().TimeToLive));
            }
        }
    }

    /// <summary>Renews a lease for its time to live.</summary>
    /// <returns>The lease's time to live.</returns>
    /// <exception cref="LeaseLostException">The lease does not exist.</exception>
    public async Task<TimeSpan> KeepLeaseAliveAsync(long lease, CancellationToken cancellationToken = default)
    {
        var response = await Connection.KeepAliveAsync(lease, cancellationToken).ConfigureAwait(false);
        return new TimeSpan(WithLease(response, lease).As<LeaseState>().TimeToLive);
    }

    /// <summary>Ends a lease and removes its keys.</summary>
    /// <returns>Whether the lease existed, and how many keys were removed with it.</returns>
    public async Task<LeaseRevoked> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default)
    {
        var response = await Connection.ProposeAsync(new RevokeLease { Id = lease }, cancellationToken).ConfigureAwait(false);
        return response.Is(StoreErrors.LeaseNotFound)
            ? new LeaseRevoked(Found: false, RemovedKeys: 0)
            : new LeaseRevoked(Found: true, response.As<LeaseState>().KeyCount);
    }

    /// <summary>Reads a lease.</summary>
    /// <exception cref="LeaseLostException">The lease does not exist.</exception>
    public async Task<LeaseInfo> GetLeaseAsync(long lease, CancellationToken cancellationToken = default)
    {
        var response = await Connection.QueryAsync(new GetLease { Id = lease }, cancellationToken).ConfigureAwait(false);
        var state = WithLease(response, lease).As<LeaseState>();
        return new LeaseInfo(new TimeSpan(state.TimeToLive), new TimeSpan(state.Remaining), state.KeyCount);
    }

    /// <summary>Disposes of the underlying client if it came from <c>Create</c>.</summary>
    public void Dispose()
    {
        if (OwnsRaftClient)
        {
            RaftClient.Dispose();
        }
    }

    internal async Task<StoreResponse> ProposeAsync(IMessage command, CancellationToken cancellationToken) =>
        (await Connection.ProposeAsync(command, cancellationToken).ConfigureAwait(false)).OrThrow();

    /// <summary>Returns the revision that the next change will have, retrying while the cluster is unavailable.</summary>
    internal async Task<long> NextRevisionAsync(ValueBytes prefix, CancellationToken cancellationToken)
    {
        var range = KeyRange.OfPrefix(prefix.ToByteString());
        var query = new WatchKeys { Key = range.Key, RangeEnd = range.End };
        return (await WatchOnceAsync(query, history: 0, cancellationToken).ConfigureAwait(false)).NextRevision;
    }

    /// <summary>Reads the keys with a prefix page by page, each at the newest revision. There is always at least one page.</summary>
    private async IAsyncEnumerable<KeysListed> PagesAsync(ValueBytes prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var page = await ListPageAsync(prefix, ValueBytes.Empty, PageItems, cancellationToken).ConfigureAwait(false);
        yield return page;
        while (page.More)
        {
            page = await ListPageAsync(prefix, page.Items[^1].KeyBytes, PageItems, cancellationToken).ConfigureAwait(false);
            yield return page;
        }
    }

    private static KeyEventKind KindOf(Event change)
    {
        if (change.Kv.Version > 0)
        {
            return KeyEventKind.Set;
        }

        return change.Expired ? KeyEventKind.Expired : KeyEventKind.Deleted;
    }

    /// <summary>Throws if the lease does not exist. The type is checked first, because <see cref="StoreErrors"/> allocates.</summary>
    private static StoreResponse WithLease(StoreResponse response, long lease) =>
        response.Body is StoreError && response.Is(StoreErrors.LeaseNotFound) ? throw new LeaseLostException(lease) : response;

    private async Task<KeyCompared> CompareAsync(IMessage transaction, long lease, CancellationToken cancellationToken)
    {
        var response = await Connection.ProposeAsync(transaction, cancellationToken).ConfigureAwait(false);
        return StoreResults.OfCompare(WithLease(response, lease));
    }

    private async Task<KeysListed> PageAsync(GetRange query, CancellationToken cancellationToken) =>
        StoreResults.OfPage(await Connection.QueryAsync(query.ToMessage(), cancellationToken).ConfigureAwait(false));

    /// <summary>Polls for the next events. It retries, so that neither a failover nor an idle period ends the watch.</summary>
    private async Task<KeysWatched> WatchOnceAsync(WatchKeys query, long history, CancellationToken cancellationToken)
    {
        while (history == 0 || history == RaftClient.History)
        {
            try
            {
                return (await Connection.QueryAsync(query, cancellationToken).ConfigureAwait(false)).As<KeysWatched>();
            }
            catch (RaftRequestException failure) when (failure is not QueryFailedException { IsFinal: true })
            {
                // A login that the watch needs is a proposal, which fails during an outage too.
                await RaftClient.System.DelayAsync(WatchRetryAfter, cancellationToken).ConfigureAwait(false);
            }
        }

        // The cluster was restored or recovered, so this watch's revision is no longer valid.
        return new KeysWatched { CompactedRevision = query.FromRevision + 1 };
    }
}
