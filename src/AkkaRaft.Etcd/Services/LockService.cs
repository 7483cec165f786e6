using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.Etcd.Services;

/// <summary>etcd's service <c>Lock</c>.</summary>
internal static class LockService
{
    public static async ValueTask<LockResponse> LockAsync(EtcdCall call, LockRequest request)
    {
        var turn = await LockQueue.AcquireAsync(call, request.Name, request.Lease, value: null);
        return new LockResponse { Header = call.Header(turn.Revision), Key = turn.Key.Key };
    }

    public static async ValueTask<UnlockResponse> UnlockAsync(EtcdCall call, UnlockRequest request)
    {
        var deleted = await KeyService.DeleteAsync(call, new DeleteRangeRequest { Key = request.Key });
        return new UnlockResponse { Header = call.Header(deleted.OrThrow().Revision) };
    }
}
