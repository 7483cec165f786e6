using System.Collections.Concurrent;
using System.Net;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Etcd;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using Etcdserverpb;
using Grpc.Core;

namespace AkkaRaft.EndToEnd;

/// <summary>A node that cannot serve says so, and sends its clients elsewhere. It stays live unless a restart would help.</summary>
[Trait("Lane", "nightly-postgresql")]
public sealed class UnhealthyNodeTests
{
    [Fact]
    public async Task A_removed_member_ends_its_watches_refuses_calls_and_says_why()
    {
        const string why = "node3 was removed from the cluster";
        var lines = new ConcurrentQueue<string>();
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { WithEtcd = true, Output = (_, line) => lines.Enqueue(line) });
        var port = (await StartAsync(cluster))[2];
        using var etcd = new Stubs(cluster.EtcdUrls[2]);
        using var watch = etcd.Watch();
        await watch.CreateAsync("k");

        await cluster.Client.RemoveMemberAsync(new ServerId("node3"));

        await AssertUnavailableAsync(watch.NextAsync(), why);
        await AssertUnavailableAsync(etcd.Kv.RangeAsync(new RangeRequest { Key = Stubs.Bytes("k"), Serializable = true }).ResponseAsync, why);
        await HealthChecks.AwaitAsync(port, "/readyz", HttpStatusCode.ServiceUnavailable, why);
        await HealthChecks.AwaitAsync(port, "/livez", HttpStatusCode.OK, "ok");
        await Eventually.IsTrueAsync("the log line", () => Task.FromResult(lines.Any(line => line.Contains(why, StringComparison.Ordinal))));
        await Eventually.IsTrueAsync("`status` to say why", async () =>
            (await CommandLineRun.RunAsync("status", "--contact", ContactPoint.ShortName(cluster.Contacts[2]))).Output
                .Contains($"Error: {why}", StringComparison.Ordinal));
        Assert.Single(lines, line => line.Contains(why, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_follower_whose_disk_fills_up_is_not_ready_and_ends_its_watches_until_there_is_room()
    {
        using var disk = new SmallDisk();
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { WithEtcd = true });
        await File.AppendAllTextAsync(
            cluster.Nodes[2].ConfigFile, $"akka-raft {{ disk-directory = \"{disk.Path}\", min-free-disk = {disk.MinFreeBytes}b }}\n");
        var port = (await StartAsync(cluster))[2];
        await HealthChecks.AwaitAsync(port, "/readyz", HttpStatusCode.OK, "ok");
        using var etcd = new Stubs(cluster.EtcdUrls[2]);
        using var watch = etcd.Watch();
        await watch.CreateAsync("unused");

        disk.Fill(disk.MinFreeBytes / 2);
        await HealthChecks.AwaitAsync(port, "/readyz", HttpStatusCode.ServiceUnavailable, "the disk of node3 is full");
        await cluster.SetAsync("k", "v");

        await AssertUnavailableAsync(watch.NextAsync(), "the disk of node3 is full");
        disk.Empty();
        await HealthChecks.AwaitAsync(port, "/readyz", HttpStatusCode.OK, "ok");
        Assert.Equal(1, (await etcd.ListAsync("k")).Count);
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_node_that_waits_for_its_database_is_live_but_not_ready()
    {
        await using var database = await PostgresServer.StartNewAsync();
        await database.KillAsync();
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Overrides = database.Overrides });
        var port = cluster.ServeHttp()[0];
        cluster.StartNode(0);

        await HealthChecks.AwaitAsync(port, "/readyz", HttpStatusCode.ServiceUnavailable, "waiting for its journal");

        Assert.Equal(HttpStatusCode.OK, (await HealthChecks.GetAsync(port, "/livez"))?.Status);
    }

    [Fact]
    public async Task An_expired_certificate_for_etcd_clients_is_refused_at_the_start()
    {
        using var authority = new TestAuthority("ours");
        using var tls = new TestTls(authority);
        authority.Issue(tls.Folder, "old", expired: true);
        var files = $"akkaraft.etcd {{ cert-file = \"{tls.FileOf("old.pem")}\", key-file = \"{tls.FileOf("old.key")}\" }}";
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, WithEtcd = true, Overrides = files });

        var run = await CommandLineRun.RunAsync("node", "--config", cluster.Nodes[0].ConfigFile);

        run.AssertRefused(ExitCodes.WrongUse, "akkaraft.etcd.cert-file", "the certificate expired on");
    }

    private static async Task<int[]> StartAsync(TestCluster cluster)
    {
        var ports = cluster.ServeHttp();
        var nodes = Enumerable.Range(0, ports.Length).ToList();
        nodes.ForEach(node => cluster.StartNode(node));
        await Task.WhenAll(nodes.Select(cluster.WaitForEtcdAsync));
        return ports;
    }

    private static async Task AssertUnavailableAsync(Task call, string why)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
        Assert.Contains(why, failure.Status.Detail);
    }
}
