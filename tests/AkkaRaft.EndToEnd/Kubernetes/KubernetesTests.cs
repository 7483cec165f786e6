using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.Kubernetes.KubeObjects;

namespace AkkaRaft.EndToEnd.Kubernetes;

/// <summary>kube-apiserver on three nodes with <c>hocon/kubernetes.conf</c> and client certificates, as the guide describes.</summary>
[Trait("Lane", "nightly-kubernetes")]
public sealed class KubernetesTests(ITestOutputHelper output) : IDisposable
{
    private const string Widgets = "/apis/example.test/v1/namespaces/default/widgets";

    private readonly TestAuthority _authority = new("etcd CA");
    private TestTls _tls = null!;
    private TestCluster _cluster = null!;

    /// <summary>The settings of a node for Kubernetes.</summary>
    public static string Hocon =>
        $$"""
        include "{{Path.Combine(Checkout.Root, "hocon", "kubernetes.conf")}}"

        """;

    private IEnumerable<string> Urls => _cluster.EtcdUrls.Select(url => url.Replace("http:", "https:"));

    public void Dispose() => _authority.Dispose();

    [FactWith(SystemPackage.KubeApiServer)]
    public async Task The_API_of_Kubernetes_works_through_a_failover_and_a_restart()
    {
        using var tls = _tls = new TestTls(_authority);
        var certificates = $$"""
            akkaraft.etcd {
              cert-file = "{{tls.FileOf("node1.pem")}}", key-file = "{{tls.FileOf("node1.key")}}",
                  trusted-ca-file = "{{tls.FileOf("ca.pem")}}"
            }
            """;
        await using var cluster = _cluster = TestCluster.Start(
            new TestClusterOptions { WithEtcd = true, Overrides = Hocon + certificates });
        await ClusterChecks.LeaderAsync(cluster);
        using (var server = await StartAsync("--etcd-compaction-interval=0"))
        {
            Assert.Equal(KeyValueLimits.UnlimitedHistory, (await cluster.Session.KeyValue.GetLimitsAsync()).HistoryBytes);
            await KubeadmAcceptsTheStoreAsync();
            await ConflictsAreDetectedAsync(server);
            await PagesAreOneSnapshotAfterLargeUpdatesAsync(server);
            await CustomResourcesWorkAsync(server);
            await NothingIsLostWithTheLeaderAsync(server);
            await NothingIsLostInARestartAsync(server);
        }

        using var hasty = await StartAsync("--etcd-compaction-interval=2s", "--event-ttl=3s");
        await EventsExpireAsync(hasty);
        await OldVersionsAreCompactedAsync(hasty);
    }

    private static async Task ConflictsAreDetectedAsync(KubeApiServer server)
    {
        var maps = await server.CreateNamespaceAsync("conflicts");
        await using var watch = await KubeWatch.StartAsync(server, maps);
        var first = await server.CreateMapAsync(maps, "counter", "0");

        await InParallelAsync(20, async writer =>
        {
            HttpStatusCode status;
            do
            {
                var counter = await server.GetAsync($"{maps}/counter");
                var next = int.Parse(counter["data"]!["text"]!.ToString()) + 1;
                counter["data"]!["text"] = $"{next}";
                (status, _) = await server.TryAsync(HttpMethod.Put, $"{maps}/counter", counter);
            }
            while (status == HttpStatusCode.Conflict);
        });

        Assert.Equal("20", (string?)(await server.GetAsync($"{maps}/counter"))["data"]!["text"]);
        Assert.Equal(HttpStatusCode.Conflict, (await server.TryAsync(HttpMethod.Put, $"{maps}/counter", first)).Status);
        await server.SendAsync(HttpMethod.Delete, $"{maps}/counter");
        await watch.UntilAsync(22);
        Assert.Equal(["ADDED counter", .. Enumerable.Repeat("MODIFIED counter", 20), "DELETED counter"], watch.Events);
    }

    /// <summary>Events have no cache, so each page comes from the store. The updates exceed the default limit of its history.</summary>
    private static async Task PagesAreOneSnapshotAfterLargeUpdatesAsync(KubeApiServer server)
    {
        var maps = await server.CreateNamespaceAsync("pages");
        await server.CreateMapAsync(maps, "large", new string('x', 1_000_000));
        await InParallelAsync(250, i => CreateEventAsync(server, "pages", $"e{i:000}"));
        var page = await server.GetAsync("/api/v1/namespaces/pages/events?limit=100");
        List<string> names = [.. page.Items().Select(item => item.Name())];

        await CreateEventAsync(server, "pages", "late");
        await server.SendAsync(HttpMethod.Delete, "/api/v1/namespaces/pages/events/e249");
        for (var i = 0; i < 40; i++)
        {
            await server.SendAsync(HttpMethod.Patch, $"{maps}/large", new { data = new { round = $"{i}" } });
        }

        while (page.Continue() is { Length: > 0 } token)
        {
            page = await server.GetAsync($"/api/v1/namespaces/pages/events?limit=100&continue={token}");
            names.AddRange(page.Items().Select(item => item.Name()));
        }

        Assert.Equal(Enumerable.Range(0, 250).Select(i => $"e{i:000}"), names);
    }

    private static async Task CustomResourcesWorkAsync(KubeApiServer server)
    {
        await server.CreateAsync(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
            """
            metadata: { name: widgets.example.test }
            spec:
              group: example.test
              scope: Namespaced
              names: { plural: widgets, kind: Widget }
              versions:
                - { name: v1, served: true, storage: true,
                schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
            """);
        await Eventually.IsTrueAsync("widgets", async () =>
        {
            using var response = await server.Http.GetAsync(Widgets);
            return response.IsSuccessStatusCode;
        });

        await server.SendAsync(HttpMethod.Post, Widgets, Widget("huge", 1_500_000));
        var (status, refusal) = await server.TryAsync(HttpMethod.Post, Widgets, Widget("too-huge", 1_700_000));

        Assert.True(status >= HttpStatusCode.BadRequest);
        Assert.Contains("request is too large", (string?)refusal["message"]);
        Assert.Equal(1_500_000, ((string?)(await server.GetAsync($"{Widgets}/huge"))["text"])!.Length);

        static object Widget(string name, int size) =>
            new { apiVersion = "example.test/v1", kind = "Widget", metadata = new { name }, text = new string('w', size) };
    }

    private static async Task EventsExpireAsync(KubeApiServer server)
    {
        await server.CreateNamespaceAsync("expiring");
        await using var watch = await KubeWatch.StartAsync(server, "/api/v1/namespaces/expiring/events");

        await InParallelAsync(20, i => CreateEventAsync(server, "expiring", $"e{i}"));

        await watch.UntilAsync(40);
        Assert.Equal(20, watch.Events.Count(change => change.StartsWith("DELETED")));
    }

    private static Task<JsonNode> CreateEventAsync(KubeApiServer server, string space, string name) => server.SendAsync(
        HttpMethod.Post,
        $"/api/v1/namespaces/{space}/events",
        new { metadata = new { name }, involvedObject = new { kind = "ConfigMap", @namespace = space, name = "any" } });

    private static async Task<List<string>> VersionsAsync(KubeApiServer server) =>
        [.. (await server.GetAsync("/api/v1/namespaces/pages/events")).Items().Select(item => $"{item.Name()} {item.Version()}")];

    private async Task OldVersionsAreCompactedAsync(KubeApiServer server)
    {
        var maps = await server.CreateNamespaceAsync("compacted");
        await using var watch = await KubeWatch.StartAsync(server, maps);
        var old = (await server.CreateMapAsync(maps, "first")).Version();

        await Eventually.IsTrueAsync("the compaction", async () =>
        {
            var path = $"/api/v1/namespaces/pages/events?resourceVersionMatch=Exact&resourceVersion={old}";
            return (await server.TryAsync(HttpMethod.Get, path)).Status == HttpStatusCode.Gone;
        });

        await server.CreateMapAsync(maps, "second");
        await watch.UntilAsync(2);
        Assert.Empty((await _cluster.Client.StatusAsync(_cluster.Contacts[0])).Problems);
    }

    private async Task NothingIsLostWithTheLeaderAsync(KubeApiServer server)
    {
        var maps = await server.CreateNamespaceAsync("failover");
        await using var watch = await KubeWatch.StartAsync(server, maps);
        var leader = await ClusterChecks.LeaderAsync(_cluster);
        var acknowledged = new ConcurrentBag<string>();

        await InParallelAsync(600, async i =>
        {
            if (i == 200)
            {
                await _cluster.KillAsync(leader);
            }

            // A request that was in progress on the killed node fails, as it would on etcd.
            if ((await server.TryAsync(HttpMethod.Post, maps, new { metadata = new { name = $"m{i}" } })).Status == HttpStatusCode.Created)
            {
                acknowledged.Add($"m{i}");
            }
        });

        var stored = (await server.GetAsync(maps)).Items().Select(item => item.Name()).ToList();
        Assert.Empty(acknowledged.Except(stored));
        Assert.Contains("m599", acknowledged);
        await watch.UntilAsync(stored.Count);
        Assert.Equal(stored.Select(name => $"ADDED {name}").Order(), watch.Events.Order());
        _cluster.StartNode(leader);
    }

    private async Task NothingIsLostInARestartAsync(KubeApiServer server)
    {
        var before = await VersionsAsync(server);
        var logged = server.Output.Length;

        await _cluster.KillAllAsync();
        Array.ForEach([0, 1, 2], node => _cluster.StartNode(node));
        await ClusterChecks.LeaderAsync(_cluster);
        await server.WhenReadyAsync();

        Assert.Equal(before, await VersionsAsync(server));
        var maps = await server.CreateNamespaceAsync("restarted");
        await using var watch = await KubeWatch.StartAsync(server, maps);
        await server.CreateMapAsync(maps, "after");
        await watch.UntilAsync(1);
        output.WriteLine(
            $"After the restart, kube-apiserver logged 'no leader' {server.Output[logged..].Split("no leader").Length - 1} times.");
    }

    /// <summary>The other checks fail on a machine that is not set up as a node, so this reads only what kubeadm says about etcd.</summary>
    private async Task KubeadmAcceptsTheStoreAsync()
    {
        using var folder = new TemporaryFolder();
        var file = folder.File("kubeadm.yaml", $$"""
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: InitConfiguration
            localAPIEndpoint: { advertiseAddress: 192.0.2.1 }
            nodeRegistration: { criSocket: "unix://{{folder.Path}}/none.sock" }
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            kubernetesVersion: v1.34.3
            etcd:
              external:
                endpoints: [{{string.Join(", ", Urls.Select(url => $"\"{url}\""))}}]
                caFile: {{_tls.FileOf("ca.pem")}}
                certFile: {{_tls.FileOf("client.pem")}}
                keyFile: {{_tls.FileOf("client.key")}}
            """);

        var run = await CommandLineRun.RunOtherAsync(
            "env", $"KUBEADM_INIT_DRYRUN_DIR={folder.Path}",
            "kubeadm", "init", "phase", "preflight", "--config", file, "--dry-run", "--ignore-preflight-errors=all", "--v=1");

        Assert.Contains("validating the external etcd version", run.Error);
        Assert.DoesNotContain("ExternalEtcd", run.Output + run.Error);
    }

    private Task<KubeApiServer> StartAsync(params string[] flags) => KubeApiServer.StartAsync(
        Urls,
        [
            $"--etcd-cafile={_tls.FileOf("ca.pem")}", $"--etcd-certfile={_tls.FileOf("client.pem")}",
            $"--etcd-keyfile={_tls.FileOf("client.key")}", .. flags,
        ]);
}
