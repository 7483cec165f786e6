using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>One connection to one member, with the stubs of dotnet-etcd. Unlike its <c>EtcdClient</c>, they never retry.</summary>
internal sealed class Stubs(string url) : IDisposable
{
    public static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    // With an HttpClient, gRPC connects for each call if necessary, without a backoff.
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(url, new GrpcChannelOptions
    {
        HttpClient = new HttpClient(),
        DisposeHttpClient = true,
        MaxReceiveMessageSize = null,
    });

    public KV.KVClient Kv => new(_channel);

    public Lease.LeaseClient Leases => new(_channel);

    public Auth.AuthClient Auth => new(_channel);

    public Etcdserverpb.Cluster.ClusterClient Cluster => new(_channel);

    public Maintenance.MaintenanceClient Maintenance => new(_channel);

    public V3Lockpb.Lock.LockClient Locks => new(_channel);

    public V3Electionpb.Election.ElectionClient Elections => new(_channel);

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static ByteString EndOf(string prefix) => Bytes(prefix[..^1] + (char)(prefix[^1] + 1));

    public static PutRequest PutOf(string key, int size = 1) => new() { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[size]) };

    public static async Task AssertFailsAsync(StatusCode code, string text, Task call)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => call.WaitAsync(CallTimeout));
        Assert.Equal((code, text), (failure.StatusCode, failure.Status.Detail));
    }

    /// <returns>The revision of the write.</returns>
    public async Task<long> PutAsync(string key, int size = 1) => (await Kv.PutAsync(PutOf(key, size))).Header.Revision;

    public async Task<RangeResponse> ListAsync(string prefix) =>
        await Kv.RangeAsync(new() { Key = Bytes(prefix), RangeEnd = EndOf(prefix) });

    public async Task<long> GrantAsync() => (await Leases.LeaseGrantAsync(new() { TTL = 600 })).ID;

    /// <summary>Adds root and one more user, turns authentication on, and returns the headers of that user.</summary>
    public async Task<Metadata> EnableAuthAsync(string loginAs)
    {
        foreach (var name in new[] { "root", loginAs }.Distinct())
        {
            await Auth.UserAddAsync(new() { Name = name, Password = "secret" });
        }

        await Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await Auth.AuthEnableAsync(new());
        return await LoginAsync(loginAs);
    }

    public async Task<Metadata> LoginAsync(string user) =>
        new() { { "token", (await Auth.AuthenticateAsync(new() { Name = user, Password = "secret" })).Token } };

    public Task WaitForKeysAsync(string prefix, int count) =>
        Eventually.IsTrueAsync($"{count} keys under {prefix}", async () => (await ListAsync(prefix)).Count == count);

    public WatchCall Watch(Metadata? headers = null) => new(new Watch.WatchClient(_channel).Watch(headers));

    public void Dispose() => _channel.Dispose();
}

internal sealed class WatchCall(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call) : IDisposable
{
    public Task SendAsync(WatchRequest request) => call.RequestStream.WriteAsync(request);

    public Task<WatchResponse> CreateAsync(string prefix, long from = 0) =>
        CreateAsync(new WatchCreateRequest { Key = Stubs.Bytes(prefix), RangeEnd = Stubs.EndOf(prefix), StartRevision = from });

    public async Task<WatchResponse> CreateAsync(WatchCreateRequest request)
    {
        await SendAsync(new WatchRequest { CreateRequest = request });
        var response = await NextAsync();
        Assert.True(response.Created);
        return response;
    }

    public async Task<WatchResponse> NextAsync()
    {
        Assert.True(await call.ResponseStream.MoveNext().WaitAsync(Stubs.CallTimeout), "The stream has ended without an error.");
        return call.ResponseStream.Current;
    }

    /// <summary>Reads up to and including the response that meets a condition.</summary>
    public async Task<List<WatchResponse>> UntilAsync(Func<WatchResponse, bool> isLast)
    {
        List<WatchResponse> responses = [await NextAsync()];
        while (!isLast(responses[^1]))
        {
            Assert.False(responses[^1].Canceled, "The watch was canceled.");
            responses.Add(await NextAsync());
        }

        return responses;
    }

    public async Task<List<Mvccpb.Event>> EventsUpToAsync(long revision) =>
        [.. (await UntilAsync(each => each.Events.Any(change => change.Kv.ModRevision >= revision))).SelectMany(each => each.Events)];

    public void Dispose() => call.Dispose();
}

/// <summary>One node with low limits, which several test classes use in turn.</summary>
[CollectionDefinition(nameof(LimitedNode))]
public sealed class LimitedNode : IAsyncLifetime, ICollectionFixture<LimitedNode>
{
    /// <summary>More than Kestrel's default of 100.</summary>
    public const int MaxStreams = 120;
    public const int MaxWatches = 150;

    internal TestCluster Cluster { get; private set; } = null!;

    internal Stubs Connect() => new(Cluster.EtcdUrls[0]);

    public async Task InitializeAsync() => Cluster = await TestCluster.StartWithEtcdAsync(
        nodes: 1, $"akkaraft.etcd {{ max-streams = {MaxStreams}, max-watches = {MaxWatches}, progress-interval = 200ms }}");

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}
