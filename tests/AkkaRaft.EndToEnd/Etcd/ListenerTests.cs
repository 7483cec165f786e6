using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Grpc.Core;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

[Trait("Lane", "nightly-etcd")]
public sealed class ListenerTests
{
    private readonly ConcurrentQueue<string> _lines = new();

    [Fact]
    public async Task A_node_whose_port_is_taken_serves_and_advertises_a_free_one()
    {
        await using var cluster = Prepare();
        using var squatter = new TcpListener(IPAddress.Loopback, new Uri(cluster.EtcdUrls[0]).Port);
        squatter.Start();

        cluster.StartNode(0);

        var url = Regex.Match(await LineAsync("node1 serves etcd clients on"), @"http://127\.0\.0\.1:\d+").Value;
        Assert.NotEqual(cluster.EtcdUrls[0], url);
        using var http = new HttpClient();
        await Eventually.IsTrueAsync($"the member list to have {url}", async () =>
            (await (await http.PostAsync($"{url}/v3/cluster/member/list", null)).Content.ReadAsStringAsync()).Contains($"\"{url}\""));
    }

    [Fact]
    public async Task A_stopping_node_ends_watches_and_waiting_locks_with_Unavailable_and_removes_the_waiters()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1);
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        using var silent = new TcpClient("127.0.0.1", new Uri(cluster.EtcdUrls[0]).Port);
        using WatchCall idle = etcd.Watch(), stalled = etcd.Watch();
        await Task.WhenAll(idle.CreateAsync("unused/"), stalled.CreateAsync("large"));
        await etcd.PutAsync("large", 1_000_000);
        await etcd.Locks.LockAsync(new() { Name = Bytes("lock"), Lease = await etcd.GrantAsync() });
        var waiter = etcd.Locks.LockAsync(new() { Name = Bytes("lock"), Lease = await etcd.GrantAsync() }).ResponseAsync;
        await etcd.WaitForKeysAsync("lock/", 2);

        Signals.Terminate(cluster.ProcessId(0));

        await AssertFailsAsync(StatusCode.Unavailable, "etcdserver: server stopped", idle.NextAsync());
        await AssertFailsAsync(StatusCode.Unavailable, "etcdserver: server stopped", waiter);
        Assert.True(await cluster.HasEndedAsync(0, CallTimeout));
        cluster.StartNode(0);
        await cluster.WaitForEtcdAsync(0);
        Assert.Single((await etcd.ListAsync("lock/")).Kvs);
    }

    private TestCluster Prepare() => TestCluster.Prepare(
        new TestClusterOptions { Nodes = 1, WithEtcd = true, Output = (_, line) => _lines.Enqueue(line) });

    private Task<string> LineAsync(string text) =>
        Eventually.GetAsync($"the node to print '{text}'", () => Task.FromResult(_lines.FirstOrDefault(line => line.Contains(text))));
}
