using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace AkkaRaft.Benchmarks.Overload;

/// <summary>
/// Sends etcd requests that scan many keys and return none. With plain puts, the load would need more cores than the nodes that it floods.
/// </summary>
internal sealed class ScanningClient(IReadOnlyList<string> urls, int connections, int keys) : IDisposable
{
    private const int LeaseSeconds = 5;

    private static readonly RangeRequest Scan =
        new() { Key = ByteString.CopyFromUtf8("key/"), RangeEnd = ByteString.CopyFromUtf8("key0"), MinModRevision = long.MaxValue };

    private readonly GrpcChannel[] _channels = [.. Enumerable.Range(0, connections).Select(number => Connect(urls[number % urls.Count]))];
    private readonly GrpcChannel _quiet = Connect(urls[0]);

    /// <summary>The gRPC deadline of the scans.</summary>
    public double DeadlineSeconds { get; set; } = 5;

    private DateTime Deadline => DateTime.UtcNow.AddSeconds(DeadlineSeconds);

    private KV.KVClient AnyClient => new(_channels[Random.Shared.Next(connections)]);

    public async Task FillAsync()
    {
        foreach (var chunk in Enumerable.Range(0, keys).Chunk(100))
        {
            await AnyClient.TxnAsync(new TxnRequest { Success = { chunk.Select(Put) } }, deadline: Deadline);
        }
    }

    public Task ScanAsync(CancellationToken token) =>
        AnyClient.RangeAsync(Scan, deadline: Deadline, cancellationToken: token).ResponseAsync;

    public Task ScanAndPutAsync(CancellationToken token)
    {
        var transaction = new TxnRequest { Success = { new RequestOp { RequestRange = Scan }, Put(Random.Shared.Next(keys)) } };
        return AnyClient.TxnAsync(transaction, deadline: Deadline, cancellationToken: token).ResponseAsync;
    }

    public async Task<long> GrantLeaseAsync() => (await new Lease.LeaseClient(_quiet).LeaseGrantAsync(new() { TTL = LeaseSeconds })).ID;

    /// <summary>Renews a lease each second, on a connection of its own. Returns false if a renewal does not come in time.</summary>
    public async Task<bool> KeepLeaseAsync(long lease, Task until)
    {
        try
        {
            while (!until.IsCompleted)
            {
                using var call = new Lease.LeaseClient(_quiet).LeaseKeepAlive(deadline: DateTime.UtcNow.AddSeconds(LeaseSeconds - 1));
                await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
                if (!await call.ResponseStream.MoveNext() || call.ResponseStream.Current.TTL <= 0)
                {
                    return false;
                }

                await Task.Delay(TimeSpan.FromSeconds(1));
            }

            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        Array.ForEach(_channels, channel => channel.Dispose());
        _quiet.Dispose();
    }

    private static RequestOp Put(int key) =>
        new() { RequestPut = new() { Key = ByteString.CopyFromUtf8($"key/{key}"), Value = ByteString.CopyFromUtf8("value") } };

    private static GrpcChannel Connect(string url) => GrpcChannel.ForAddress(url);
}
