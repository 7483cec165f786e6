using AkkaRaft.Etcd.Services;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Limits the bytes of the large requests in progress. The client's queue has a limit too, but it sees a request only once all of it is in
/// memory. Requests cannot wait here: their unread bytes would fill the flow-control window of their connection, and block its other calls.
/// </summary>
/// <param name="capacityBytes">The limit for all callers. One caller gets half of it.</param>
internal sealed class RequestBudget(long capacityBytes)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<object, long> _bytesByCaller = [];
    private long _freeBytes = capacityBytes;

    /// <summary>Changes the size of one of a caller's reservations.</summary>
    /// <exception cref="Grpc.Core.RpcException">It would grow, but the caller already has as much as is free.</exception>
    public void Resize(object caller, long fromBytes, long toBytes)
    {
        using var scope = _gate.EnterScope();
        var otherBytes = _bytesByCaller.GetValueOrDefault(caller) - fromBytes;
        var availableBytes = _freeBytes + fromBytes;
        if (toBytes > fromBytes && otherBytes >= availableBytes)
        {
            throw EtcdErrors.TooManyRequests;
        }

        _freeBytes = availableBytes - toBytes;
        _bytesByCaller[caller] = otherBytes + toBytes;
        if (otherBytes + toBytes == 0)
        {
            _bytesByCaller.Remove(caller);
        }
    }
}
