using AkkaRaft.Etcd.Services;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaRaft.Etcd.Transport;

/// <summary>A call's part of the <see cref="RequestBudget"/>: the size of its latest request, until the call ends.</summary>
internal sealed class Reservation(RequestBudget budget, HttpContext http, TimeProvider time)
{
    /// <summary>Smaller requests always pass. A connection has 10,000 streams by default, so this must stay small.</summary>
    public const int LargeBytes = 4 * 1024;

    /// <summary>The memory that a compare or an operation of a transaction takes, in addition to its keys and values.</summary>
    private const int OperationBytes = 128;

    /// <summary>A client that dies in the middle of an upload may never close its connection. It must not keep its share.</summary>
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(2);

    private long _sizeBytes;

    /// <summary>Aborts the call. Null until its first large request.</summary>
    private ITimer? _abort;

    /// <summary>The user, or else the connection. A user could otherwise take the whole budget with a few connections.</summary>
    private object Caller => field ??= http.Features.Get<EtcdCall>()?.Login?.User ?? (object)EtcdConnection.Of(http)!;

    /// <summary>Whether the gate has limited the body. Such a caller must not reserve anything, or it could lock out the users.</summary>
    private bool HasNoToken => http.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize <= EtcdGate.MaxUnauthenticatedBytes;

    /// <summary>Estimates the memory that a parsed request takes.</summary>
    public static long SizeOf(IMessage request)
    {
        var operations = request is TxnRequest txn ? RequestRules.PartsOf(txn).Count() : 0;
        return request.CalculateSize() + (operations * OperationBytes);
    }

    /// <summary>Reserves the expected size of a request, before the rest of it is read.</summary>
    /// <exception cref="Grpc.Core.RpcException">The caller has used its share.</exception>
    public void OnReading(long expectedBytes)
    {
        if (expectedBytes >= LargeBytes && !HasNoToken)
        {
            Resize(expectedBytes);
        }
    }

    /// <summary>Reserves the real size of a request that has been read, in place of the expected one.</summary>
    /// <inheritdoc cref="OnReading" path="/exception" />
    public void OnRead(long sizeBytes)
    {
        if (sizeBytes >= LargeBytes)
        {
            OnReading(sizeBytes);
        }
        else if (_sizeBytes > 0)
        {
            Resize(sizeBytes: 0);
        }
    }

    /// <summary>Ends the upload's timeout. Call this once the call no longer waits for its client.</summary>
    public void OnUploaded() => _abort?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    private void Resize(long sizeBytes)
    {
        if (_abort is null)
        {
            _abort = time.CreateTimer(_ => http.Abort(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            http.Response.OnCompleted(ReleaseAsync);
        }

        budget.Resize(Caller, _sizeBytes, sizeBytes);
        _sizeBytes = sizeBytes;
        _abort.Change(UploadTimeout, Timeout.InfiniteTimeSpan);
    }

    private async Task ReleaseAsync()
    {
        budget.Resize(Caller, _sizeBytes, toBytes: 0);

        // This waits for a running callback, because Kestrel reuses the context for another request.
        await _abort!.DisposeAsync();
    }
}
