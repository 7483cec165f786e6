using AkkaRaft.Etcd.Services;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Limits the bytes of the large requests in progress. The client's queue has a limit too, but it sees a request only once all of it is in
/// memory. Requests cannot wait here: their unread bytes would fill the flow-control window of their connection, and block its other calls.
/// </summary>
/// <param name="capacityBytes">The limit for all connections. One connection gets half of it.</param>
/// <param name="maxMessageBytes">The size of the largest request.</param>
/// <param name="time">The clock that ends reservations.</param>
internal sealed class RequestBudget(long capacityBytes, int maxMessageBytes, TimeProvider time)
{
    /// <summary>A request needs a reservation once this much of it has arrived. A caller without a token never gets that far.</summary>
    public const int LargeBytes = 2 * EtcdGate.MaxUnauthenticatedBytes;

    /// <summary>A client that dies in the middle of an upload may never close its connection. It must not keep its bytes.</summary>
    private static readonly TimeSpan ReservationTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long _freeBytes = capacityBytes;

    /// <summary>Reserves the size of a request until its call ends. An unknown size counts as the largest one.</summary>
    /// <exception cref="Grpc.Core.RpcException">The request's connection already has as much as is free.</exception>
    public void Reserve(HttpContext http, long? declaredBytes)
    {
        var connection = EtcdConnection.Of(http)!;
        var size = Math.Min(declaredBytes ?? maxMessageBytes, maxMessageBytes);
        lock (_gate)
        {
            if (connection.ReservedBytes >= _freeBytes)
            {
                throw EtcdErrors.TooManyRequests;
            }

            connection.ReservedBytes += size;
            _freeBytes -= size;
        }

        // The token makes sure that the bytes are released only once.
        var end = new CancellationTokenSource(ReservationTimeout, time);
        end.Token.Register(() => Release(connection, size));
        http.Response.OnCompleted(() =>
        {
            end.Cancel();
            end.Dispose();
            return Task.CompletedTask;
        });
    }

    private void Release(EtcdConnection connection, long size)
    {
        lock (_gate)
        {
            connection.ReservedBytes -= size;
            _freeBytes += size;
        }
    }
}
