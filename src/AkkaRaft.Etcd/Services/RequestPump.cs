namespace AkkaRaft.Etcd.Services;

/// <summary>Reads a stream's requests in the background. Disposal waits for the read to end, because Kestrel reuses its objects.</summary>
internal sealed class RequestPump<T> : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _reading;

    /// <summary>Starts reading. <paramref name="ended"/> gets null if the client has sent its last request, or else the failure.</summary>
    public RequestPump(IAsyncEnumerable<T> requests, Func<T, CancellationToken, ValueTask> handle, Action<Exception?> ended)
    {
        _reading = ReadAsync();

        async Task ReadAsync()
        {
            try
            {
                await foreach (var request in requests.WithCancellation(_stop.Token))
                {
                    await handle(request, _stop.Token);
                }

                ended(null);
            }
            catch (Exception failure)
            {
                ended(failure);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _reading;
        _stop.Dispose();
    }
}
