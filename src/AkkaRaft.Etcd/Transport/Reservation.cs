using AkkaRaft.Etcd.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaRaft.Etcd.Transport;

/// <summary>A call's part of the <see cref="RequestBudget"/>: the size of its latest request, until the call ends.</summary>
internal sealed class Reservation(RequestBudget budget, HttpContext http, TimeProvider time)
{
    /// <summary>Smaller requests always pass.</summary>
    public const int LargeBytes = 32 * 1024;

    /// <summary>A client that dies in the middle of an upload may never close its connection. It must not keep its share.</summary>
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(2);

    private long _sizeBytes;

    /// <summary>Aborts the call. Null until its first large request.</summary>
    private ITimer? _abort;

    /// <summary>The user, or else the connection. A user could otherwise take the whole budget with a few connections.</summary>
    private object Caller => field ??= http.Features.Get<EtcdCall>()?.Login?.User ?? (object)EtcdConnection.Of(http)!;

    /// <summary>Reserves the expected size of a request, before the rest of it is read.</summary>
    /// <exception cref="Grpc.Core.RpcException">The caller has used its share.</exception>
    public void OnReading(long expectedBytes)
    {
        // Kestrel will refuse the body of a caller without a token at a far smaller size. Such a caller must not reserve anything.
        if (expectedBytes >= LargeBytes && http.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize is null or >= LargeBytes)
        {
            Resize(expectedBytes, abortAfter: UploadTimeout);
        }
    }

    /// <summary>Reserves the real size of a request that has been read. It is larger than expected if the request was compressed.</summary>
    /// <inheritdoc cref="OnReading" path="/exception" />
    public void OnRead(long sizeBytes)
    {
        var largeBytes = sizeBytes < LargeBytes ? 0 : sizeBytes;
        if (largeBytes > 0 || _sizeBytes > 0)
        {
            Resize(largeBytes, abortAfter: Timeout.InfiniteTimeSpan);
        }
    }

    private void Resize(long sizeBytes, TimeSpan abortAfter)
    {
        if (_abort is null)
        {
            _abort = time.CreateTimer(_ => http.Abort(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            http.Response.OnCompleted(ReleaseAsync);
        }

        budget.Resize(Caller, _sizeBytes, sizeBytes);
        _sizeBytes = sizeBytes;
        _abort.Change(abortAfter, Timeout.InfiniteTimeSpan);
    }

    private async Task ReleaseAsync()
    {
        budget.Resize(Caller, _sizeBytes, toBytes: 0);

        // This waits for a running callback, because Kestrel reuses the context for another request.
        await _abort!.DisposeAsync();
    }
}
