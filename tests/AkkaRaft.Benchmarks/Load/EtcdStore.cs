using AkkaRaft.Benchmarks.Clusters;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>The client of <c>dotnet-etcd</c>, with as many HTTP/2 connections as its requests need.</summary>
internal sealed class EtcdStore(IReadOnlyList<string> contacts, Certificates? certificates) : IStoreClient
{
    private static readonly TimeSpan ReconnectAfter = TimeSpan.FromMilliseconds(50);
    private readonly EtcdClient _client = Open(contacts, certificates);

    /// <summary>Opens the package's client.</summary>
    /// <param name="contacts">The nodes' addresses.</param>
    /// <param name="certificates">The files for TLS; null without it.</param>
    public static EtcdClient Open(IReadOnlyList<string> contacts, Certificates? certificates) => new(
        string.Join(',', contacts),
        serverName: Certificates.Host,
        configureChannelOptions: options =>
        {
            // The package's own handler opens one connection, and a server limits the streams per connection.
            var handler = new SocketsHttpHandler { EnableMultipleHttp2Connections = true };
            options.HttpHandler = handler;
            if (certificates is not null)
            {
                handler.SslOptions = certificates.ClientOptions();
                options.Credentials = ChannelCredentials.SecureSsl;
            }

            // Reconnect to a restarted node at once. gRPC's default backoff grows from a second to minutes.
            (options.InitialReconnectBackoff, options.MaxReconnectBackoff) = (ReconnectAfter, ReconnectAfter);
        });

    public async Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = UnsafeByteOperations.UnsafeWrap(value) };
        var response = await _client.PutAsync(request, deadline: DateTime.UtcNow + StoreClient.Timeout, cancellationToken: cancellation);
        return response.Header.Revision;
    }

    public async Task<StoredValue?> GetAsync(string key, CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8(key) };
        var response = await _client.GetAsync(request, deadline: DateTime.UtcNow + StoreClient.Timeout, cancellationToken: cancellation);
        return response.Kvs is [var found, ..] ? new StoredValue(found.Value.Memory, found.ModRevision) : null;
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }
}
