using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Proto.RangeRequest.Types;

namespace AkkaRaft.Etcd.Services;

/// <summary>etcd's service <c>Election</c>. An election is a lock whose holder has a value.</summary>
internal static class ElectionService
{
    public static async ValueTask<CampaignResponse> CampaignAsync(EtcdCall call, CampaignRequest request)
    {
        var turn = await LockQueue.AcquireAsync(call, request.Name, request.Lease, request.Value);
        return new CampaignResponse { Header = call.Header(turn.Revision), Leader = turn.Key };
    }

    public static async ValueTask<ProclaimResponse> ProclaimAsync(EtcdCall call, ProclaimRequest request)
    {
        var own = Required(request.Leader);
        var proclaimed = await LockQueue.IfCreatedAsync(call, own, LockQueue.Put(own, request.Value));
        if (!proclaimed.As<TxnResponse>().Succeeded)
        {
            throw EtcdErrors.Unknown("election: not leader");
        }

        return new ProclaimResponse { Header = call.Header(proclaimed.Revision) };
    }

    public static async ValueTask<ResignResponse> ResignAsync(EtcdCall call, ResignRequest request)
    {
        var own = Required(request.Leader);
        var resigned = await LockQueue.IfCreatedAsync(call, own, LockQueue.Delete(own));
        return new ResignResponse { Header = call.Header(resigned.Revision) };
    }

    public static async ValueTask<LeaderResponse> LeaderAsync(EtcdCall call, LeaderRequest request)
    {
        var read = await KeyService.RangeAsync(call, LockQueue.Contenders(request.Name, SortOrder.Ascend));
        var leader = read.As<RangeResponse>().Kvs.FirstOrDefault() ?? throw EtcdErrors.Unknown("election: no leader");
        return new LeaderResponse { Header = call.Header(read.Revision), Kv = leader };
    }

    /// <summary>Reads the queue at each revision that changed it, so that the client misses no leader and no proclamation.</summary>
    public static async Task ObserveAsync(EtcdCall call, LeaderRequest request, Send<LeaderResponse> send)
    {
        var query = LockQueue.Contenders(request.Name, SortOrder.Ascend);
        KeyRange[] watched = [LockQueue.RangeOf(request.Name)];
        KeyValue.Proto.KeyValue? lastSent = null;
        while (true)
        {
            var read = await KeyService.RangeAsync(call, query);
            if (read.Is(StoreErrors.Compacted) || read.Is(StoreErrors.FutureRevision))
            {
                // That revision cannot be read, so continue with the newest.
                query.Revision = 0;
                continue;
            }

            if (read.As<RangeResponse>().Kvs is [var leader, ..] && !leader.Equals(lastSent))
            {
                lastSent = leader.Clone();
                await send(new LeaderResponse { Header = call.Header(read.Revision), Kv = leader });
            }

            var after = query.Revision > 0 ? query.Revision : read.Revision;
            query.Revision = await call.Member.Local.NextChangeAsync(after, watched, Timeout.InfiniteTimeSpan, call.Ended);
        }
    }

    private static LeaderKey Required(LeaderKey? leader) => leader ?? throw EtcdErrors.Unknown("\"leader\" field must be provided");
}
