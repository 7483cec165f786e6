using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Core.Admission;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Client;

/// <summary>
/// A client in a server's own process, which acts for many users. It reads from the local store, and sends writes to the leader in a
/// session so that they survive a failover. A token without the permission makes a read throw <see cref="AccessRefusedException"/>.
/// </summary>
internal sealed class LocalClient : IDisposable
{
    /// <summary>The request timeout of etcd with its default settings.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    // Larger reads run on a capture outside the store's lock, so that they do not delay writes.
    private const int MaxBytesUnderLock = 64 * 1024;
    private const int MaxKeysUnderLock = 128;
    private const int MaxRevisionsUnderLock = 1000;

    // Well below the 4 MiB that gRPC clients accept by default.
    private const int MaxPartBytes = 1024 * 1024;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly StoreConnection _connection;
    private readonly ReadBarrier _barrier;
    private readonly ScanQueue _scans;
    private readonly ActorSelection _supervisor;
    private long _lastWrittenIndex;

    /// <summary>Creates a client of the local store. Wait for <see cref="LocalStore.WhenAttached"/> first.</summary>
    public LocalClient(LocalStore local)
    {
        var server = local.Server;
        Local = local;
        Contact = server.Supervisor.ToStringWithAddress(((ExtendedActorSystem)server.System).Provider.DefaultAddress);
        var settings = RaftClientSettings.From(server.System.Settings.Config) with
        {
            ClusterId = server.Settings.ClusterId,
            Home = server.Settings.ServerId,
            IsPartOfServer = true,
            Timeout = Timeout,
            Session = true,

            // This is short, so that the sessions of a member that restarts often do not pile up.
            SessionTimeout = 2 * Timeout,
        };
        RaftClient = RaftClient.Create(server.System, settings, [Contact]);
        _connection = new StoreConnection(RaftClient);
        Renewals = new SharedRenewals(
            RaftClient, (command, renewer, _) => WriteAsync(command, new Caller(renewer.Token, renewer.Flow, Timeout)).AsTask());
        _barrier = new ReadBarrier(local, RaftClient, Contact);
        _supervisor = server.System.ActorSelection(server.Supervisor);

        // Even with one core, a long read must not hold up all others.
        _scans = new ScanQueue(Math.Max(2, Environment.ProcessorCount), server.System.Scheduler, CountRejection);
    }

    public LocalStore Local { get; }

    public RaftClient RaftClient { get; }

    public SharedRenewals Renewals { get; }

    /// <summary>The path of the local server.</summary>
    public string Contact { get; }

    /// <summary>Checks a request without running it. Before a refusal it catches up, because a token or a permission may be new.</summary>
    public async ValueTask<Admission> CheckAsync(IMessage request, Secret token)
    {
        var admission = Local.Check(request, token);
        if (admission.Error is null)
        {
            return admission;
        }

        // A caller without a token could only gain if authentication has just been turned off. That is not worth a wait for a leader.
        var catchingUp = admission.Error.Equals(StoreErrors.NoUser) ? TryCatchUpAsync(RetryAfter) : CatchUpAsync();
        await catchingUp.ConfigureAwait(false);
        return Local.Check(request, token);
    }

    public async ValueTask<StoreResponse> WriteAsync(IMessage command, Caller caller)
    {
        var request = new StoreRequest(command, caller.Token) { Flow = caller.Flow, Timeout = caller.Timeout, IsUrgent = caller.IsUrgent };
        var committed = await RaftClient.ProposeAsync<StoreResponse>(request, caller.Cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            _lastWrittenIndex = Math.Max(_lastWrittenIndex, committed.Index.Value);
        }

        return committed.Result;
    }

    /// <summary>Runs one of the store's queries as a linearizable read.</summary>
    public ValueTask<StoreResponse> QueryAsync(IMessage query, Secret token) => ReadLockedAsync(
        query, token, isSerializable: false, static (store, query) => new StoreResponse(store.Read(query), store.State.Keys.Revision));

    /// <summary>Reads a whole range, with all the options of etcd.</summary>
    public ValueTask<StoreResponse> RangeAsync(RangeRequest range, Caller caller)
    {
        // Most reads are of one key. They skip the method that can capture, because each async method in between allocates.
        if (range is { RangeEnd.IsEmpty: true, Revision: <= 0 })
        {
            return ReadLockedAsync(range, caller.Token, range.Serializable, ReadKey);
        }

        return ReadKeysAsync(range, caller, range.Serializable, RangeReader.Read);

        // One key needs no room before it is sent, because its value is small or is not copied.
        static StoreResponse ReadKey(KeyValueStore store, RangeRequest range) =>
            new(RangeReader.Read(store.State.Keys, range, room: null), store.State.Keys.Revision);
    }

    /// <summary>
    /// Reads a range in parts, so that no message holds all its values. Only the last part has a header, the count and more.
    /// </summary>
    /// <exception cref="KeyValueRefusedException">The request is invalid, or its revision is not there.</exception>
    public async IAsyncEnumerable<RangeResponse> RangeInPartsAsync(RangeRequest range, Caller caller)
    {
        using var keys = await ReadLockedAsync(range, caller.Token, range.Serializable, static (store, _) => store.State.Keys.Capture())
            .ConfigureAwait(false);
        if (RangeReader.Check(keys, range) is { } error)
        {
            throw new KeyValueRefusedException(error);
        }

        var outcome = await ScanAsync(caller, range, () => SelectForParts(keys, range, caller.Room)).ConfigureAwait(false);
        var selected = outcome as RangeReader.Selection ?? throw new KeyValueRefusedException((StoreError)outcome);
        var part = new RangeResponse();
        var sizeBytes = 0;
        foreach (var record in selected.Records)
        {
            var recordBytes = RangeReader.OverheadBytes + (range.KeysOnly ? record.Key.Length : record.Length);
            if (sizeBytes > 0 && sizeBytes + recordBytes > MaxPartBytes)
            {
                yield return part;
                part = new RangeResponse();
                sizeBytes = 0;
            }

            part.Kvs.Add(record.ToMessage(range.KeysOnly));
            sizeBytes += recordBytes;
        }

        part.Header = new ResponseHeader { Revision = keys.Revision };
        part.Count = selected.Count;
        part.More = selected.More;
        yield return part;
    }

    /// <summary>Runs a transaction without writes. As in etcd, it is serializable if it has reads and all of them ask for that.</summary>
    public ValueTask<StoreResponse> ReadTransactionAsync(TxnRequest txn, Caller caller)
    {
        var reads = RequestRules.PartsOf(txn).OfType<RangeRequest>();
        var isSerializable = reads.Any() && reads.All(range => range.Serializable);
        return ReadKeysAsync(txn, caller, isSerializable, static (keys, txn, room) => new Transaction(keys) { Room = room }.Run(txn));
    }

    /// <summary>Hashes the keys as they were at a revision; 0 means the newest. This needs the role root.</summary>
    /// <exception cref="KeyValueRefusedException">The revision is compacted, or does not exist yet.</exception>
    public async Task<KeysHash> HashKeysAsync(long revision, Secret token)
    {
        var needsRoot = new CheckToken { NeedsRoot = true };
        using var keys = await ReadLockedAsync(needsRoot, token, isSerializable: true, static (store, _) => store.State.Keys.Capture())
            .ConfigureAwait(false);
        if (RangeReader.CheckRevision(keys, revision) is { } error)
        {
            throw new KeyValueRefusedException(error);
        }

        // The sum starts at 1, because JSON would omit a hash of 0 for an empty store.
        var all = keys.In(KeyRange.OfPrefix(ByteString.Empty), revision);
        var hash = await Task.Run(() => all.Aggregate(1u, (sum, record) => sum + (uint)record.Hash)).ConfigureAwait(false);
        return new KeysHash(hash, keys.Revision, keys.CompactedRevision);
    }

    /// <summary>Lists the leases, starting with the one that expires first.</summary>
    public ValueTask<LeaseList> ListLeasesAsync(Secret token)
    {
        return ReadLockedAsync(new ListLeases(), token, isSerializable: false, List);

        // The table is immutable, so the query can run later, outside the lock.
        static LeaseList List(KeyValueStore store, ListLeases request)
        {
            var now = store.State.Metadata.Now;
            var ids = store.State.Leases.ById
                .Where(lease => lease.Value.ExpiresAt > now)
                .OrderBy(lease => lease.Value.RemainingAt(now))
                .Select(lease => lease.Key);
            return new LeaseList(ids, store.State.Keys.Revision);
        }
    }

    /// <summary>Checks that a token may watch a range. The permit names the user, because a watch outlives its token.</summary>
    public ValueTask<WatchPermit> PermitWatchAsync(KeyRange range, Secret token)
    {
        var tokenId = Passwords.IdOf(token);
        return ReadLockedAsync(new WatchKeys { Key = range.Key, RangeEnd = range.End }, token, isSerializable: true, Permit);

        WatchPermit Permit(KeyValueStore store, WatchKeys keys) =>
            new(store.Auth.LoginOf(tokenId), keys, store.State.Keys.Revision);
    }

    /// <summary>Checks that the caller is root, and lets <see cref="RaftClient"/> administer with the caller's token.</summary>
    public async Task RequireRootAsync(Secret token)
    {
        await QueryAsync(new CheckToken { NeedsRoot = true }, token).ConfigureAwait(false);
        RaftClient.Token = token;
    }

    /// <summary>Renews a token if it is old, for a stream that makes no other requests.</summary>
    public void KeepAlive(Secret token)
    {
        var tokenId = Passwords.IdOf(token);
        using var scope = Local.Enter(out var store);
        KeepAlive(store, token, tokenId);
    }

    /// <summary>Waits until the local store has every write committed before this call.</summary>
    public Task CatchUpAsync() => _barrier.PassAsync();

    public async Task<bool> TryCatchUpAsync(TimeSpan timeout)
    {
        var passing = CatchUpAsync().WaitAsync(timeout);
        await passing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return passing.IsCompletedSuccessfully;
    }

    /// <summary>Waits for the writes that this client has acknowledged, unless the server cannot get them soon.</summary>
    public Task TrySeeOwnWritesAsync(TimeSpan timeout) =>
        Local.Status().AppliedIndex < Volatile.Read(ref _lastWrittenIndex) ? TryCatchUpAsync(timeout) : Task.CompletedTask;

    /// <summary>Catches up, retrying for as long as there is no quorum.</summary>
    public async Task WhenCaughtUpAsync(CancellationToken cancellationToken)
    {
        while (!await TryCatchUpAsync(Timeout).WaitAsync(cancellationToken).ConfigureAwait(false))
        {
            await Task.Delay(RetryAfter, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Tells the server that a request was rejected for overload before it got there.</summary>
    public void CountRejection() => _supervisor.Tell(new ClientMessage { Shed = 1 });

    public void Dispose() => RaftClient.Dispose();

    /// <summary>Returns the selected records, or an error. They are in memory together with one part at a time.</summary>
    private static object SelectForParts(VersionedKeys keys, RangeRequest range, IResponseRoom? room)
    {
        var selected = RangeReader.Select(keys, range);
        var all = default(KeysSize).With(selected.Records, range.KeysOnly);
        var part = all.Times(Math.Min(1, MaxPartBytes / (1.0 + all.MessageBytes)));
        var held = part with { CopiedBytes = part.CopiedBytes + (all.Count * Unsafe.SizeOf<KeyRecord>()) };
        return room?.Reserve(held) ?? (object)selected;
    }

    private static bool IsSmall(VersionedKeys keys, RangeRequest range)
    {
        if (range.Revision > 0)
        {
            return range.RangeEnd.IsEmpty && keys.Revision - range.Revision < MaxRevisionsUnderLock;
        }

        var sizeBytes = 0;
        foreach (var (position, record) in keys.In(new(range.Key, range.RangeEnd)).Index())
        {
            sizeBytes += record.Length;
            if (sizeBytes > MaxBytesUnderLock || position == MaxKeysUnderLock)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Runs a small read under the lock, and any other on a capture.</summary>
    private async ValueTask<StoreResponse> ReadKeysAsync<TRequest>(
        TRequest request, Caller caller, bool isSerializable, Func<VersionedKeys, TRequest, IResponseRoom?, IMessage> read)
        where TRequest : IMessage
    {
        var outcome = await ReadLockedAsync(request, caller.Token, isSerializable, ReadOrCapture).ConfigureAwait(false);
        if (outcome is StoreResponse response)
        {
            return response;
        }

        using var capture = (VersionedKeys)outcome;
        var body = await ScanAsync(caller, request, () => read(capture, request, caller.Room)).ConfigureAwait(false);
        return new StoreResponse((IMessage)body, capture.Revision);

        object ReadOrCapture(KeyValueStore store, TRequest permitted)
        {
            var keys = store.State.Keys;
            var small = permitted is RangeRequest range && IsSmall(keys, range) ? read(keys, permitted, caller.Room) : null;
            return small is null || caller.Room is { IsWaiting: true } ? keys.Capture() : new StoreResponse(small, keys.Revision);
        }
    }

    /// <summary>Runs a read of a capture in its turn. If its response finds no room, it waits for that, and runs once more.</summary>
    private async Task<object> ScanAsync(Caller caller, IMessage request, Func<object> read)
    {
        var clock = RaftClient.System.Scheduler;
        var deadline = Deadlines.AtServer(clock.HighResMonotonicClock, caller.Timeout);
        if (caller.Room is not { IsWaiting: true })
        {
            var outcome = await _scans.RunAsync(caller, request.CalculateSize(), read).ConfigureAwait(false);
            if (caller.Room is not { IsWaiting: true })
            {
                return outcome ?? StoreErrors.TooManyRequests;
            }
        }

        // The read has had its turn. In the queue once more, it would keep its room unused.
        var hasRoom = await caller.Room.WaitAsync(ClientRequest.TimeUntil(deadline, clock.HighResMonotonicClock)).ConfigureAwait(false);
        return hasRoom ? await Task.Run(read).ConfigureAwait(false) : StoreErrors.TooManyRequests;
    }

    /// <summary>
    /// Checks that the token permits <paramref name="request"/>, then runs <paramref name="read"/> while the store is locked. As in etcd,
    /// even a serializable read sees the writes that this client has acknowledged.
    /// </summary>
    private async ValueTask<TResult> ReadLockedAsync<TRequest, TResult>(
        TRequest request, Secret token, bool isSerializable, Func<KeyValueStore, TRequest, TResult> read)
        where TRequest : IMessage
    {
        var tokenId = Passwords.IdOf(token);
        var catchesUp = !isSerializable;
        while (true)
        {
            if (catchesUp)
            {
                await _barrier.PassAsync().ConfigureAwait(false);
            }

            using var scope = Local.Enter(out var store);
            var refusal = store.Auth.Check(request, tokenId);

            // Catch up before refusing a read, because this server may not have applied a new token or permission yet.
            var mayLag = !catchesUp && (refusal is not null || store.AppliedIndex < Volatile.Read(ref _lastWrittenIndex));
            if (mayLag || !_barrier.HasPassed(store))
            {
                catchesUp = true;
                continue;
            }

            KeepAlive(store, token, tokenId);
            return refusal is null ? read(store, request) : throw new AccessRefusedException(refusal);
        }
    }

    private void KeepAlive(KeyValueStore store, Secret token, string tokenId)
    {
        if (store.Auth.Tokens.IsOld(tokenId))
        {
            _connection.RenewInBackground(token);
        }
    }
}

/// <summary>The user of a <see cref="LocalClient"/> who makes a request.</summary>
/// <param name="Token">Their token.</param>
/// <param name="Flow">A hash of their connection. Under overload, each gets an equal share.</param>
/// <param name="Timeout">How long they still wait.</param>
/// <param name="IsUrgent">Whether their write passes the others.</param>
/// <param name="Cancellation">Canceled when they leave.</param>
internal readonly record struct Caller(
    Secret Token, int Flow, TimeSpan Timeout, bool IsUrgent = false, CancellationToken Cancellation = default)
{
    /// <summary>If set, a read waits for room there before it builds a large response.</summary>
    public IResponseRoom? Room { get; init; }
}

/// <summary>A hash of the keys and values at some revision, with the store's newest and oldest revisions.</summary>
internal sealed record KeysHash(uint Hash, long Revision, long CompactedRevision);

/// <summary>The ids of the leases at a revision.</summary>
internal sealed record LeaseList(IEnumerable<long> Ids, long Revision);
