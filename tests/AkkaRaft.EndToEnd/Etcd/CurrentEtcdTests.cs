using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Operators;
using AkkaRaft.Testing;
using Grpc.Core;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>Features of etcd after 3.4 that the recorded cases do not cover.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class CurrentEtcdTests : IDisposable
{
    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_node_has_the_calls_and_fields_of_newer_versions()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1);
        _http.BaseAddress = new Uri(cluster.EtcdUrls[0]);
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        foreach (var key in (string[])["a", "b", "c", "d"])
        {
            await etcd.PutAsync(key, size: 600_000);
        }

        var parts = await PostAsync("kv/rangestream", new { key = "AA==", range_end = "AA==", limit = 3 });
        var ranges = parts.Select(part => part["result"]!["range_response"]!).ToList();
        Assert.Equal(["YQ==", "Yg==", "Yw=="], ranges.Select(range => (string?)range["kvs"]![0]!["key"]));
        Assert.Equal([null, null, "5 4 true"], ranges.Select(TailOf));

        Assert.Equal("5", (string?)(await PostAsync("maintenance/hashkv", new { }))[0]["hash_revision"]);
        Assert.Equal("2147483648", (string?)(await PostAsync("maintenance/status", new { }))[0]["dbSizeQuota"]);
        Assert.All(await PostAsync("maintenance/snapshot", new { }), part => Assert.Equal("3.5.0", (string?)part["result"]!["version"]));
        Assert.Equal("""{"health":"true","reason":""}""", await _http.GetStringAsync("/health"));

        using var watch = etcd.Watch();
        var refused = await watch.CreateAsync("a", from: -1);
        Assert.Equal((-1, "etcdserver: mvcc: required revision has been compacted"), (refused.WatchId, refused.CancelReason));

        await etcd.Auth.RoleAddAsync(new() { Name = "root" });
        Assert.Equal(Bytes("\0"), Assert.Single((await etcd.Auth.RoleGetAsync(new() { Role = "root" })).Perm).RangeEnd);
        var backwards = etcd.Auth.RoleGrantPermissionAsync(
            new() { Name = "root", Perm = new() { Key = Bytes("b"), RangeEnd = Bytes("a") } });
        await AssertFailsAsync(StatusCode.InvalidArgument, "etcdserver: invalid auth management", backwards.ResponseAsync);

        await etcd.Auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await etcd.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await etcd.Auth.AuthEnableAsync(new());
        Assert.True((bool?)(await PostAsync("auth/status", new { }))[0]["enabled"]);

        static string? TailOf(JsonNode range) =>
            range["header"] is { } header ? $"{header["revision"]} {range["count"]} {range["more"]}" : null;
    }

    [Fact]
    public async Task A_restarted_node_accepts_gRPC_only_once_it_has_a_leader()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync();
        _http.BaseAddress = new Uri(cluster.EtcdUrls[0]);
        await cluster.KillAllAsync();
        cluster.StartNode(0);
        await Eventually.IsTrueAsync("the port", async () => await Record.ExceptionAsync(() => _http.GetStringAsync("/livez")) is null);
        using var etcd = new Stubs(cluster.EtcdUrls[0]);

        // An accepted call with this header would fail at once.
        var read = etcd.Kv.RangeAsync(new() { Key = Bytes("a") }, new Metadata { { "hasleader", "true" } }).ResponseAsync;
        using var notReady = await _http.GetAsync("/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, notReady.StatusCode);

        // Two restarted nodes would wait for the third, longer than a connection is held.
        cluster.StartNode(1);
        cluster.StartNode(2);

        await read.WaitAsync(CallTimeout);
        await cluster.WaitForEtcdAsync(0);
        Assert.Equal("ok\n", await _http.GetStringAsync("/readyz"));
    }

    [Fact]
    [RunsAdvice("Compactor: limits")]
    public async Task A_store_that_compacts_before_its_client_does_says_so_in_the_log_the_status_and_a_metric()
    {
        await using var cluster = TestCluster.Prepare(
            new TestClusterOptions { Nodes = 1, WithEtcd = true, Overrides = "akka-raft.store-limits.history-size = 100KiB" });
        var port = cluster.ServeHttp()[0];
        cluster.StartNode(0);
        await cluster.WaitForEtcdAsync(0);
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        var first = await etcd.PutAsync("a");
        for (var i = 0; i < 5; i++)
        {
            await etcd.PutAsync("large", size: 60_000);
        }

        await Assert.ThrowsAsync<RpcException>(() => etcd.Kv.CompactAsync(new() { Revision = first }).ResponseAsync);

        const string remedy = "--history-size unlimited";
        var problem = Assert.Single((await cluster.Client.StatusAsync(cluster.Contacts[0])).Problems).Description;
        Assert.Contains(remedy, problem);
        await Eventually.IsTrueAsync("the log line", () => Task.FromResult(cluster.LastLines(0).Contains(remedy)));
        await Eventually.IsTrueAsync("the metric", async () => (await _http.GetStringAsync($"http://127.0.0.1:{port}/metrics"))
            .Split('\n').Any(line => line.Contains("history_too_short") && line.Contains("} 1")));
        await Advice.FollowAsync(problem, "limits");
        Assert.Empty((await cluster.Client.StatusAsync(cluster.Contacts[0])).Problems);
    }

    private async Task<List<JsonNode>> PostAsync(string path, object request)
    {
        using var response = await _http.PostAsJsonAsync($"/v3/{path}", request);
        var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];
    }
}
