using System.Diagnostics;
using AkkaRaft.Benchmarks.Load;
using Etcdserverpb;
using Grpc.Core;
using Grpc.Net.Client;

namespace AkkaRaft.Benchmarks.EtcdApi;

/// <summary>Watches on one connection. Any response that was not expected fails the measurement.</summary>
internal sealed class Watchers(string url, CancellationToken cancellation) : IDisposable
{
    private readonly GrpcChannel _channel =
        GrpcChannel.ForAddress(url, new GrpcChannelOptions { HttpHandler = new SocketsHttpHandler(), DisposeHttpClient = true });

    private TaskCompletionSource<long> _arrived = new();
    private int _missing;
    private volatile string? _failure;

    public async Task CreateAsync(IReadOnlyList<WatchCreateRequest> watches, int streams)
    {
        var created = ExpectAsync(watches.Count);
        foreach (var share in watches.Chunk(watches.Count / streams))
        {
            var call = new Watch.WatchClient(_channel).Watch(cancellationToken: cancellation);
            _ = ReadAsync(call.ResponseStream);
            foreach (var watch in share)
            {
                await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = watch });
            }
        }

        await created;
    }

    /// <summary>Waits for a number of responses, and returns the timestamp of the last one.</summary>
    public async Task<long> ExpectAsync(int responses)
    {
        _arrived = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _missing, responses);
        ThrowIfFailed();
        var arrival = await _arrived.Task.WaitAsync(StoreClient.Timeout, cancellation);
        ThrowIfFailed();
        return arrival;
    }

    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            throw new BenchmarkException($"A watch on {url} failed: {failure}");
        }
    }

    public void Dispose() => _channel.Dispose();

    private async Task ReadAsync(IAsyncStreamReader<WatchResponse> responses)
    {
        try
        {
            while (await responses.MoveNext() && responses.Current is { Canceled: false } and ({ Created: true } or { Events.Count: 1 })
                && Interlocked.Decrement(ref _missing) is >= 0 and var missing)
            {
                if (missing == 0)
                {
                    _arrived.TrySetResult(Stopwatch.GetTimestamp());
                }
            }

            _failure = $"unexpected response or end of the stream: {responses.Current}";
        }
        catch (RpcException failure)
        {
            _failure = failure.Message;
        }

        _arrived.TrySetResult(0);
    }
}
