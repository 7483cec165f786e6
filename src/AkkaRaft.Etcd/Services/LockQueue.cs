using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using static AkkaRaft.KeyValue.Proto.Compare.Types;
using static AkkaRaft.KeyValue.Proto.RangeRequest.Types;

namespace AkkaRaft.Etcd.Services;

/// <summary>
/// The queue behind locks and elections. Each contender creates the key <c>name/lease</c>, and the oldest key under <c>name/</c> wins.
/// </summary>
internal static class LockQueue
{
    /// <summary>The time to live of a session in etcd's Go client.</summary>
    private const int DefaultLeaseSeconds = 60;

    /// <summary>How often a waiting caller rereads the queue, which keeps its token alive.</summary>
    private static readonly TimeSpan RereadAfter = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>Joins the queue, and waits until this contender is the first. A lock has no <paramref name="value"/>.</summary>
    public static async Task<Turn> AcquireAsync(EtcdCall call, ByteString name, long lease, ByteString? value)
    {
        if (lease == 0)
        {
            var granted = await LeaseService.GrantAsync(call, new LeaseGrantRequest { TTL = DefaultLeaseSeconds });
            lease = granted.ID;
        }

        var key = KeyRange.Join(name.Span, ByteString.CopyFromUtf8($"/{LockContenders.HexOf(lease)}").Span);
        var own = new LeaderKey { Name = name, Key = key, Lease = lease };
        var wasQueued = await JoinAsync(call, own, value);
        try
        {
            if (await WaitForTurnAsync(call, own) is { } revision)
            {
                return new Turn(own, revision);
            }

            if (!wasQueued)
            {
                throw EtcdErrors.Unknown("mutex: session is expired");
            }

            // An earlier attempt with the same lease deletes the key when its caller disconnects. In that case, join the queue again.
            return await AcquireAsync(call, name, lease, value);
        }
        catch
        {
            // If overload rejected this, the key would block all others when its turn comes.
            await LeaveUnlessFirstAsync(call with { IsUrgent = true }, own);
            throw;
        }
    }

    /// <summary>Asks for the two oldest or the two newest contenders.</summary>
    public static RangeRequest Contenders(ByteString name, SortOrder order)
    {
        var range = RangeOf(name);
        return new RangeRequest { Key = range.Key, RangeEnd = range.End, SortTarget = SortTarget.Create, SortOrder = order, Limit = 2 };
    }

    /// <summary>The keys under <c>name/</c>. The character after the slash is 0.</summary>
    public static KeyRange RangeOf(ByteString name) => new(KeyRange.Join(name.Span, "/"u8), KeyRange.Join(name.Span, "0"u8));

    public static RequestOp Put(LeaderKey own, ByteString value) =>
        new() { RequestPut = new() { Key = own.Key, Value = value, Lease = own.Lease } };

    public static RequestOp Delete(LeaderKey own) => new() { RequestDeleteRange = new() { Key = own.Key } };

    /// <summary>Runs an operation if the key was created at <c>Rev</c>. A missing key has the revision 0.</summary>
    public static async Task<StoreResponse> IfCreatedAsync(EtcdCall call, LeaderKey own, RequestOp then, params RequestOp[] otherwise)
    {
        var created = new Compare { Key = own.Key, Target = CompareTarget.Create, CreateRevision = own.Rev };
        var response = await call.WriteAsync(new TxnRequest { Compare = { created }, Success = { then }, Failure = { otherwise } });
        return response.OrThrow();
    }

    /// <summary>Creates the contender's key unless it exists, and sets <c>own.Rev</c>. Returns whether the key existed.</summary>
    private static async Task<bool> JoinAsync(EtcdCall call, LeaderKey own, ByteString? value)
    {
        var read = new RequestOp { RequestRange = new() { Key = own.Key } };
        var joined = await IfCreatedAsync(call, own, Put(own, value ?? ByteString.Empty), otherwise: read);
        var existing = joined.As<TxnResponse>().Responses[0].ResponseRange?.Kvs[0];
        own.Rev = existing?.CreateRevision ?? joined.Revision;
        if (existing is not null && value is not null && existing.Value != value)
        {
            await IfCreatedAsync(call, own, Put(own, value));
        }

        return existing is not null;
    }

    /// <summary>Deletes a contender's key unless it is the first.</summary>
    /// <remarks>The first key stays, because the caller may have retried on another member and now hold the lock.</remarks>
    private static async Task LeaveUnlessFirstAsync(EtcdCall call, LeaderKey own)
    {
        var range = RangeOf(own.Name);
        var isFirst = new Compare
        {
            Key = range.Key,
            RangeEnd = range.End,
            Target = CompareTarget.Create,
            Result = CompareResult.Greater,
            CreateRevision = own.Rev - 1,
        };
        await IfCreatedAsync(call, own, new RequestOp { RequestTxn = new() { Compare = { isFirst }, Failure = { Delete(own) } } });
    }

    /// <summary>Returns the revision at which the key is the oldest, or null if the key is gone.</summary>
    private static async Task<long?> WaitForTurnAsync(EtcdCall call, LeaderKey own)
    {
        var ownAndPredecessor = Contenders(own.Name, SortOrder.Descend);
        ownAndPredecessor.MaxCreateRevision = own.Rev;
        while (true)
        {
            // Keep the place in the queue while there is no quorum.
            await call.Store.WhenCaughtUpAsync(call.Ended);
            var read = await KeyService.RangeAsync(call, ownAndPredecessor);
            if (read.Is(StoreErrors.TooManyRequests))
            {
                // This contender may have the lock by now, so an error would leave the lock with a caller who does not know it.
                await Task.Delay(RetryAfter, call.Ended);
                continue;
            }

            var newestFirst = read.As<RangeResponse>().Kvs;
            if (newestFirst.FirstOrDefault()?.Key != own.Key)
            {
                return null;
            }

            if (newestFirst is not [_, var predecessor])
            {
                return read.Revision;
            }

            KeyRange[] watched = [KeyRange.Of(predecessor.Key), KeyRange.Of(own.Key)];
            await call.Member.Local.NextChangeAsync(read.Revision, watched, RereadAfter, call.Ended);
        }
    }

    /// <summary>A contender, and the revision at which it was the first.</summary>
    public sealed record Turn(LeaderKey Key, long Revision);
}
