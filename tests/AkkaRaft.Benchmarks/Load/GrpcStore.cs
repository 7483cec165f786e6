using AkkaRaft.Benchmarks.Clusters;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Net.Client;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>
/// Calls one node through the generated gRPC stub. The load shares the cores with the nodes, and with its retries and load balancing,
/// <see cref="EtcdStore"/> can use more CPU than the server that it measures.
/// </summary>
internal sealed class GrpcStore(string url, Certificates? certificates = null) : IStoreClient
{
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(url, new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler { SslOptions = certificates?.ClientOptions() ?? new() },
        DisposeHttpClient = true,
    });

    private KV.KVClient Keys => field ??= new(_channel);

    public async Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = UnsafeByteOperations.UnsafeWrap(value) };
        var response = await Keys.PutAsync(request, deadline: DateTime.UtcNow + StoreClient.Timeout, cancellationToken: cancellation);
        return response.Header.Revision;
    }

    public async Task<StoredValue?> GetAsync(string key, CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8(key) };
        var response = await Keys.RangeAsync(request, deadline: DateTime.UtcNow + StoreClient.Timeout, cancellationToken: cancellation);
        return response.Kvs is [var found, ..] ? new StoredValue(found.Value.Memory, found.ModRevision) : null;
    }

    public ValueTask DisposeAsync()
    {
        _channel.Dispose();
        return ValueTask.CompletedTask;
    }
}
