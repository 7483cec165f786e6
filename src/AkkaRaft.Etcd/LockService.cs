using static AkkaRaft.KeyValue.Proto.RangeRequest.Types;

namespace AkkaRaft.Etcd;

/// <summary>Locks and elections. Each contender creates the key <c>name/lease</c>, and the oldest key under <c>name/</c> wins.</summary>
internal static class LockService
{
    private const int DefaultLeaseSeconds = 60;

    /// <summary>How often a waiting caller rereads the queue, which keeps its token alive.</summary>
    private static readonly TimeSpan RereadAfter = TimeSpan.FromMinutes(1);

    public static async Task<StoreResponse> HandleAsync(EtcdCall call, IMessage request)
    {
        try
        {
            switch (request)
            {
                case LockRequest wanted:
                    var (held, lockedAt) = await AcquireAsync(call, wanted.Name, wanted.Lease, value: null);
                    return new(new LockResponse { Key = held.Key }, lockedAt);
                case CampaignRequest campaign:
                    var (leader, electedAt) = await AcquireAsync(call, campaign.Name, campaign.Lease, campaign.Value);
                    return new(new CampaignResponse { Leader = leader }, electedAt);
                case UnlockRequest unlock:
                    return await KeyService.HandleAsync(call, new DeleteRangeRequest { Key = unlock.Key }) with { Body = new Ok() };
                case ProclaimRequest { Leader: { } own } proclaim:
                    var proclaimed = await IfCreatedAsync(call, own, Put(own, proclaim.Value));
                    return proclaimed.As<TxnResponse>().Succeeded
                        ? proclaimed with { Body = new Ok() }
                        : throw EtcdErrors.Unknown("election: not leader");
                case ResignRequest { Leader: { } own }:
                    return await IfCreatedAsync(call, own, Delete(own)) with { Body = new Ok() };
                case LeaderRequest get:
                    var read = await KeyService.HandleAsync(call, Queue(get.Name, SortOrder.Ascend));
                    var first = read.As<RangeResponse>().Kvs.FirstOrDefault() ?? throw EtcdErrors.Unknown("election: no leader");
                    return read with { Body = new LeaderResponse { Kv = first } };
                default:
                    throw EtcdErrors.Unknown("\"leader\" field must be provided");
            }
        }
        catch (KeyValueRefusedException refused) when (refused.Error != KeyValueError.Unauthenticated)
        {
            // etcd reports the store's errors with the code Unknown here.
            throw EtcdErrors.Of(StatusCode.Unknown, refused.Reason);
        }
    }

    public static async Task ObserveAsync(EtcdCall call, LeaderRequest request, Send send)
    {
        var (query, lastSent) = (Queue(request.Name, SortOrder.Ascend), default(KeyValue.Proto.KeyValue));
        while (true)
        {
            var read = await KeyService.HandleAsync(call, query);
            if (read.Is(StoreErrors.Compacted) || read.Is(StoreErrors.FutureRevision))
            {
                query.Revision = 0;
                continue;
            }

            if (read.As<RangeResponse>().Kvs is [var leader, ..] && !leader.Equals(lastSent))
            {
                await send(new LeaderResponse { Header = call.Member.Header(read.Revision), Kv = lastSent = leader });
            }

            var after = query.Revision > 0 ? query.Revision : read.Revision;
            query.Revision = await NextChangeAsync(call, after, Timeout.InfiniteTimeSpan, new KeyRange(query.Key, query.RangeEnd));
        }
    }

    private static async Task<(LeaderKey Key, long Revision)> AcquireAsync(EtcdCall call, ByteString name, long lease, ByteString? value)
    {
        if (lease == 0)
        {
            lease = (await LeaseService.HandleAsync(call, new LeaseGrantRequest { TTL = DefaultLeaseSeconds })).As<LeaseGrantResponse>().ID;
        }

        var key = KeyRange.Join(name.Span, ByteString.CopyFromUtf8($"/{KeyValueLocks.HexOf(lease)}").Span);
        var own = new LeaderKey { Name = name, Key = key, Lease = lease };
        var joined =
            await IfCreatedAsync(call, own, Put(own, value ?? ByteString.Empty), new RequestOp { RequestRange = new() { Key = key } });
        var existing = joined.As<TxnResponse>().Responses[0].ResponseRange?.Kvs[0];
        own.Rev = existing?.CreateRevision ?? joined.Revision;
        if (existing is not null && value is not null && existing.Value != value)
        {
            await IfCreatedAsync(call, own, Put(own, value));
        }

        try
        {
            // An earlier attempt with the same lease deletes the key when its caller disconnects. In that case, join the queue again.
            return await WaitForTurnAsync(call, own) is { } revision ? (own, revision)
                : existing is not null ? await AcquireAsync(call, name, lease, value)
                : throw EtcdErrors.Unknown("mutex: session is expired");
        }
        catch
        {
            // Leave the queue, unless this key is the oldest: the caller may have retried on another member and now hold the lock.
            var queue = Queue(name, default);
            var isOldest = new Compare
            {
                Key = queue.Key, RangeEnd = queue.RangeEnd,
                Target = Compare.Types.CompareTarget.Create, Result = Compare.Types.CompareResult.Greater, CreateRevision = own.Rev - 1,
            };
            await IfCreatedAsync(call, own, new RequestOp { RequestTxn = new() { Compare = { isOldest }, Failure = { Delete(own) } } });
            throw;
        }
    }

    /// <summary>Returns the revision at which the key is the oldest, or null if the key is gone.</summary>
    private static async Task<long?> WaitForTurnAsync(EtcdCall call, LeaderKey own)
    {
        while (true)
        {
            // Keep the place in the queue while there is no quorum.
            while (!await call.Member.TryCatchUpAsync(LocalMember.Timeout).WaitAsync(call.Ended))
            {
                await Task.Delay(TimeSpan.FromSeconds(1), call.Ended);
            }

            var read =
                await KeyService.HandleAsync(call, new RangeRequest(Queue(own.Name, SortOrder.Descend)) { MaxCreateRevision = own.Rev });
            var newestFirst = read.As<RangeResponse>().Kvs;
            if (newestFirst.FirstOrDefault()?.Key != own.Key)
            {
                return null;
            }

            if (newestFirst is not [_, var predecessor])
            {
                return read.Revision;
            }

            await NextChangeAsync(call, read.Revision, RereadAfter, KeyRange.Of(predecessor.Key), KeyRange.Of(own.Key));
        }
    }

    /// <summary>Returns the revision of the next change in the ranges. It may return early, so the caller must read again.</summary>
    private static async Task<long> NextChangeAsync(EtcdCall call, long after, TimeSpan timeout, params KeyRange[] ranges)
    {
        var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var watchers = ranges.Select(range => new Watcher(range, after + 1, () => woken.TrySetResult())).ToList();
        call.Ended.ThrowIfCancellationRequested();
        using (call.Member.Local.Enter(out var store))
        {
            if (after + 1 < store.Keys.CompactedRevision)
            {
                return store.Keys.Revision;
            }

            var events = new List<Event>();
            watchers.ForEach(watcher => watcher.Read(store.Keys, events));
            if (events.Count > 0 || watchers[0].NextRevision <= store.Keys.Revision)
            {
                return events.FirstOrDefault()?.Kv.ModRevision ?? watchers[0].NextRevision;
            }

            watchers.ForEach(store.Watchers.Add);
        }

        await woken.Task.WaitAsync(timeout, call.Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var scope = call.Member.Local.Enter(out var current);
        watchers.ForEach(current.Watchers.Remove);
        call.Ended.ThrowIfCancellationRequested();
        return watchers.Max(watcher => watcher.NextRevision);
    }

    private static RangeRequest Queue(ByteString name, SortOrder order) => new()
    {
        Key = KeyRange.Join(name.Span, "/"u8), RangeEnd = KeyRange.Join(name.Span, "0"u8),
        SortTarget = SortTarget.Create, SortOrder = order, Limit = 2,
    };

    private static RequestOp Put(LeaderKey own, ByteString value) =>
        new() { RequestPut = new() { Key = own.Key, Value = value, Lease = own.Lease } };

    private static RequestOp Delete(LeaderKey own) => new() { RequestDeleteRange = new() { Key = own.Key } };

    /// <summary>Runs an operation if the key was created at <c>Rev</c>. A missing key has the revision 0.</summary>
    private static async Task<StoreResponse> IfCreatedAsync(EtcdCall call, LeaderKey own, RequestOp then, params RequestOp[] otherwise)
    {
        var created = new Compare { Key = own.Key, Target = Compare.Types.CompareTarget.Create, CreateRevision = own.Rev };
        return (await call.WriteAsync(new TxnRequest { Compare = { created }, Success = { then }, Failure = { otherwise } })).OrThrow();
    }
}
