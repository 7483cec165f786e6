using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.EtcdClients.EtcdTools;
using static AkkaRaft.EndToEnd.Kubernetes.KubeObjects;

namespace AkkaRaft.EndToEnd.Kubernetes;

/// <summary><c>akkaraft import</c> from a real etcd.</summary>
[Trait("Lane", "nightly-kubernetes")]
public sealed class ImportTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<int> _ports = Ports.Free(2);

    private string Url => $"http://127.0.0.1:{_ports[0]}";

    public void Dispose() => _folder.Dispose();

    [FactWith(SystemPackage.KubeApiServer, SystemPackage.Etcd)]
    public async Task Kubernetes_finds_every_object_with_its_old_resource_version()
    {
        using var etcd = await StartEtcdAsync(_folder.Path, Url);
        List<string> before;
        using (var server = await KubeApiServer.StartAsync([Url]))
        {
            var maps = await server.CreateNamespaceAsync("moving");
            await InParallelAsync(5000, i => server.CreateMapAsync(maps, $"m{i}", new string('x', 500)));
            before = await VersionsAsync(server);
        }

        await using var cluster = await TestCluster.StartWithEtcdAsync(overrides: KubernetesTests.Hocon);
        (await ImportAsync(cluster, Url)).AssertSucceeded();

        using var moved = await KubeApiServer.StartAsync(cluster.EtcdUrls);
        Assert.Equal(5000, before.Count);
        Assert.Equal(before, await VersionsAsync(moved));
        var created = await moved.CreateMapAsync("/api/v1/namespaces/moving/configmaps", "new");
        Assert.True(long.Parse(created.Version()) > before.Max(item => long.Parse(item.Split(' ')[1])));
    }

    [FactWith(SystemPackage.Etcd)]
    public async Task Keys_and_leases_are_copied_over_TLS_and_users_are_listed()
    {
        using var authority = new TestAuthority("etcd CA");
        using var tls = new TestTls(authority);
        var url = Url.Replace("http:", "https:");
        string[] client = ["--cacert", tls.FileOf("ca.pem"), "--cert", tls.FileOf("client.pem"), "--key", tls.FileOf("client.key")];
        string[] server = ["--cert-file", tls.FileOf("node1.pem"), "--key-file", tls.FileOf("node1.key"), "--trusted-ca-file", client[1]];
        using var etcd = await StartEtcdAsync(_folder.Path, url, server, client);
        var lease = (await EtcdctlAsync(url, [.. client, "lease", "grant", "3600"])).Split(' ')[1];
        foreach (var command in new[]
        {
            "put a 1", "put gone 1", "put a 2", "del gone", $"put leased 3 --lease {lease}", "user add root:secret", "role add app",
            "role grant-permission app readwrite app/ --prefix", "auth enable",
        })
        {
            await EtcdctlAsync(url, [.. client, .. command.Split(' ')]);
        }

        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);
        string[] options = ["--etcd-cacert", client[1], "--etcd-cert", client[3], "--etcd-key", client[5]];
        (await ImportAsync(cluster, url, options)).AssertRefused(1, "user name is empty", "Pass --etcd-user");
        var endpoints = $"127.0.0.1:{_ports[1]},{url}";
        var printed = (await ImportAsync(cluster, endpoints, [.. options, "--etcd-user", "root:secret"])).AssertSucceeded();

        Assert.Contains("2 keys and 1 leases of revision 6. The store is at revision 7.", printed);
        Assert.Contains("role app: readwrite from 'app/' to 'app0'", printed);
        Assert.Contains("user root: root", printed);
        var expected = await EtcdctlAsync(url, [.. client, "--user=root:secret", "get", "", "--prefix", "-w", "json"]);
        var actual = await EtcdctlAsync(cluster.EtcdUrls[0], "get", "", "--prefix", "-w", "json");
        Assert.Equal(JsonNode.Parse(expected)!["kvs"]!.ToJsonString(), JsonNode.Parse(actual)!["kvs"]!.ToJsonString());
        var copied = await EtcdctlAsync(cluster.EtcdUrls[0], "lease", "timetolive", lease, "--keys");
        Assert.Matches(@"TTL\(3600s\), remaining\(3\d\d\ds\), attached keys\(\[leased\]\)", copied);
    }

    [FactWith(SystemPackage.Etcd)]
    public async Task An_import_that_fails_leaves_nothing_behind_and_can_be_repeated()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(
            nodes: 1, TestCluster.NoElections + "akka-raft.store-limits.quota = 500KiB");
        var store = cluster.Session.KeyValue;
        (await ImportAsync(cluster, Url)).AssertRefused(1, "cannot be read", "Check the URL");
        using var etcd = await StartEtcdAsync(_folder.Path, Url);
        await InParallelAsync(10, i => EtcdctlAsync(Url, "put", $"key{i}", new string('x', 100_000)));

        (await ImportAsync(cluster, Url)).AssertRefused(1, "database space exceeded", "Nothing was imported.");
        Assert.Empty(await ClusterChecks.ReadAllAsync(cluster));

        await store.SetLimitsAsync(new KeyValueLimits());
        (await ImportAsync(cluster, Url)).AssertSucceeded();
        Assert.Equal(10, (await ClusterChecks.ReadAllAsync(cluster)).Count);
        (await ImportAsync(cluster, Url)).AssertRefused(1, "an import needs an empty one");
    }

    /// <summary>Regression: the small keys raised the number of keys in a page, and one page then held all large values.</summary>
    [FactWith(SystemPackage.Etcd)]
    public async Task Large_values_after_small_ones_are_imported_in_a_heap_that_is_smaller_than_they_are()
    {
        const int small = 700;
        const int large = 100;
        using var etcd = await StartEtcdAsync(_folder.Path, Url);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await InParallelAsync(small, i => PutAsync($"a{i}", bytes: 10));
        await InParallelAsync(large, i => PutAsync($"b{i}", bytes: 1_000_000));
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);

        string[] import = [CommandLineRun.Program, "import", "--from-etcd", Url, "--timeout", "50", "--contact", .. cluster.Contacts];
        var run = await CommandLineRun.RunOtherAsync("env", [$"DOTNET_GCHeapHardLimit={96 << 20:x}", "dotnet", .. import]);

        Assert.Contains($"Imported and verified {small + large} keys", run.AssertSucceeded());

        async Task PutAsync(string key, int bytes)
        {
            var put = new { key = Encoding.UTF8.GetBytes(key), value = new byte[bytes] };
            using var response = await http.PostAsJsonAsync($"{Url}/v3/kv/put", put);
            response.EnsureSuccessStatusCode();
        }
    }

    private static Task<CommandLineRun> ImportAsync(TestCluster cluster, string endpoints, params string[] options) =>
        CommandLineRun.RunAsync(["import", "--from-etcd", endpoints, .. options, "--timeout", "50", "--contact", .. cluster.Contacts]);

    private static async Task<List<string>> VersionsAsync(KubeApiServer server) =>
        [.. (await server.GetAsync("/api/v1/namespaces/moving/configmaps")).Items().Select(item => $"{item.Name()} {item.Version()}")];
}
