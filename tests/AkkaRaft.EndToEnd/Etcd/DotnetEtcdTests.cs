using System.Threading.Channels;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using dotnet_etcd;
using Etcdserverpb;
using Grpc.Core;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>Follows the advice of docs/guide/etcd.md, with dotnet-etcd 10.0.0.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class DotnetEtcdTests
{
    /// <summary>The client resumes after the last revision that it has seen. Its callbacks for events never learn of a cancellation.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_quiet_watch_survives_a_restart_or_is_logged_and_can_begin_again(bool clientCompacts)
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, "akka-raft.store-limits.history-size = 1MiB");
        using var etcd = new EtcdClient(cluster.EtcdUrls[0]);
        var responses = Channel.CreateUnbounded<WatchResponse>();
        using var deadline = new CancellationTokenSource(Eventually.Timeout);
        await ReadAndWatchAsync();
        for (var write = 0; write < 40; write++)
        {
            await etcd.PutAsync("busy", new string('x', 100_000));
        }

        if (clientCompacts)
        {
            await etcd.CompactAsync(new CompactionRequest { Revision = (await etcd.GetAsync("quiet")).Header.Revision });
        }

        await cluster.KillAsync(0);
        cluster.StartNode(0);
        if (clientCompacts)
        {
            await responses.Reader.ReadAllAsync(deadline.Token).FirstAsync(response => response.Canceled);
            await ReadAndWatchAsync();
        }

        await cluster.SetAsync("quiet", "changed");

        var next = await responses.Reader.ReadAllAsync(deadline.Token).FirstAsync(response => response.Events.Count > 0);
        Assert.Equal("changed", next.Events[0].Kv.Value.ToStringUtf8());
        Assert.Equal(clientCompacts, cluster.LastLines(0).Contains("Canceled a watch"));

        async Task ReadAndWatchAsync()
        {
            var current = await etcd.GetAsync("quiet");
            var create = new WatchCreateRequest { Key = Stubs.Bytes("quiet"), StartRevision = current.Header.Revision + 1 };
            await etcd.WatchAsync(new WatchRequest { CreateRequest = create }, (WatchResponse response) => responses.Writer.TryWrite(response));
        }
    }

    [Fact]
    public async Task The_client_retries_by_default_and_its_keep_alive_returns_normally_when_the_lease_is_gone()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1);
        using var etcd = new EtcdClient(cluster.EtcdUrls[0], configureChannelOptions: options =>
        {
            Assert.Contains(StatusCode.Unavailable, Assert.Single(options.ServiceConfig!.MethodConfigs).RetryPolicy!.RetryableStatusCodes);
            options.ServiceConfig.MethodConfigs.Clear();
        });
        var lease = await etcd.LeaseGrantAsync(new LeaseGrantRequest { TTL = 5 });
        var renewing = etcd.LeaseKeepAlive(lease.ID, CancellationToken.None);

        await etcd.LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease.ID });

        await renewing.WaitAsync(Eventually.Timeout);
    }
}
