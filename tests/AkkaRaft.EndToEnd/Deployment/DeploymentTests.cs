using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.EtcdClients;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>The real programs accept the files in <c>deploy</c>, and the containers' commands and settings give working clusters.</summary>
[Trait("Lane", "nightly-kubernetes")]
public sealed class DeploymentTests : IDisposable
{
    private readonly TestAuthority _authority = new("the CA");
    private readonly TestTls _tls;

    public DeploymentTests() => _tls = new TestTls(_authority);

    private Dictionary<string, string> Secret => new()
    {
        ["ca.crt"] = _authority.Pem,
        ["tls.crt"] = File.ReadAllText(_tls.FileOf("node1.pem")),
        ["tls.key"] = File.ReadAllText(_tls.FileOf("node1.key")),
    };

    public void Dispose()
    {
        _tls.Dispose();
        _authority.Dispose();
    }

    [FactWith(SystemPackage.KubeApiServer)]
    public async Task Kubernetes_accepts_the_manifests_and_their_pods_form_clusters()
    {
        foreach (var objects in await CreateAllAsync("deploy/kubernetes.yaml", "deploy/own-host/kubernetes.yaml"))
        {
            var set = objects.Single(each => each.Text("kind") == "StatefulSet");
            var container = set.Items("spec.template.spec.containers").Single();
            var ports = container.Items("ports").ToDictionary(port => port.Text("name"), port => (int)port.At("containerPort"));
            AssertFitTogether(set, objects, ports);

            var pods = DeploymentFiles.PodsOf(set, objects, Secret);
            using var running = new LocalContainers(pods);
            await AssertServesAsync(running, pods, async index =>
            {
                var answers = await Task.WhenAll(
                    from name in (string[])["startupProbe", "livenessProbe", "readinessProbe"]
                    let probe = container.At($"{name}.httpGet")
                    select HealthChecks.GetAsync(running.PortOf(index, ports[probe.Text("port")]), probe.Text("path")));
                return answers.All(answer => answer?.Status == HttpStatusCode.OK);
            });
        }
    }

    [TheoryWith(SystemPackage.DockerCompose)]
    [InlineData("deploy/compose.yaml")]
    [InlineData("deploy/own-host/compose.yaml")]
    public async Task Compose_accepts_the_file_and_its_services_form_a_cluster(string file)
    {
        var run = await CommandLineRun.RunOtherAsync("docker-compose", "-f", Path.Combine(Checkout.Root, file), "config", "--format=json");
        var project = JsonNode.Parse(run.AssertSucceeded())!;
        Assert.Empty(run.Error);

        var services = project.At("services").AsObject().Select(each => DeploymentFiles.ServiceOf(project, each.Key, Secret)).ToList();
        using var running = new LocalContainers(services);
        await AssertServesAsync(running, services, async index =>
        {
            var test = project.Items($"services.{services[index].Host}.healthcheck.test");
            string[] command = [.. test.Skip(1).Select(part => running.Translate(index, $"{part}"))];
            return (await CommandLineRun.RunOtherAsync(command[0], command[1..])).ExitCode == 0;
        });
    }

    /// <summary>Creates each file's objects in a namespace that warns of pods that are not restricted.</summary>
    private static async Task<List<List<JsonNode>>> CreateAllAsync(params string[] files)
    {
        await using var store = await TestCluster.StartWithEtcdAsync(nodes: 1, EtcdTools.NoElections);
        using var kubernetes = await KubeApiServer.StartAsync(store.EtcdUrls);
        await kubernetes.CreateAsync(
            "/api/v1/namespaces", "metadata: { name: shop, labels: { pod-security.kubernetes.io/warn: restricted } }");
        List<List<JsonNode>> created = [];
        foreach (var documents in files.Select(file => ReadmeProgram.Read(file).Split("\n---\n")))
        {
            created.Add([.. await Task.WhenAll(documents.Select(CreateAsync))]);
            var misspelled = documents[^1].Replace("readinessProbe", "readyProbe");
            Assert.Contains("unknown field", (await Assert.ThrowsAsync<HttpRequestException>(() => CreateAsync(misspelled))).Message);
        }

        return created;

        Task<JsonNode> CreateAsync(string document)
        {
            var type = Regex.Match(document, @"^apiVersion: (\S+)\nkind: (\S+)", RegexOptions.Multiline).Groups;
            var api = type[1].Value == "v1" ? "/api/v1" : $"/apis/{type[1]}";
            return kubernetes.CreateAsync($"{api}/namespaces/shop/{type[2].Value.ToLowerInvariant()}s", document);
        }
    }

    /// <summary>kube-apiserver checks each object alone, and none of the references between them.</summary>
    private static void AssertFitTogether(JsonNode set, List<JsonNode> objects, Dictionary<string, int> ports)
    {
        var labels = set.Text("spec.template.metadata.labels");
        var services = objects.Where(each => each.Text("kind") == "Service").ToList();
        var headless = services.Single(service => service.Text("metadata.name") == set.Text("spec.serviceName"));
        var budget = objects.Single(each => each.Text("kind") == "PodDisruptionBudget");
        Assert.All(services, service => Assert.Equal(labels, service.Text("spec.selector")));
        Assert.All(
            services.SelectMany(service => service.Items("spec.ports")),
            port => Assert.Equal((int)port.At("port"), ports[port.Text("targetPort")]));
        Assert.Equal("None", headless.Text("spec.clusterIP"));
        Assert.True((bool)headless.At("spec.publishNotReadyAddresses"));
        Assert.Equal("Parallel", set.Text("spec.podManagementPolicy"));
        Assert.Equal(labels, budget.Text("spec.selector.matchLabels"));
        Assert.Equal(1, (int)budget.At("spec.maxUnavailable"));
    }

    /// <summary>Writes, restarts a container with only its volumes, and reads there.</summary>
    private async Task AssertServesAsync(LocalContainers running, List<Container> containers, Func<int, Task<bool>> isHealthy)
    {
        await Task.WhenAll(
            containers.Select((each, index) => running[index].UntilAsync($"{each.Host} is healthy", () => isHealthy(index))));
        var isStore = containers[0].Image.StartsWith("akkaraft:");
        using var http = new HttpClient();
        if (isStore)
        {
            (await CommandLineRun.SetAsync(["count", "5", .. ContactOf(0)])).AssertSucceeded();
            await HealthChecks.AwaitAsync(running.PortOf(0, 9101), "/metrics", HttpStatusCode.OK, "raft_server_term");
            await running[0].PrintsAsync($"serves etcd clients on https://127.0.0.1:{running.PortOf(0, 2379)}");
        }
        else
        {
            using var response = await http.PostAsync($"{CounterOf(0)}/5", content: null);
            response.EnsureSuccessStatusCode();
        }

        await running.RestartAsync(1);
        await running[1].UntilAsync("the restarted container is healthy", () => isHealthy(1));
        var count = isStore
            ? (await CommandLineRun.RunAsync(["get", "count", .. ContactOf(1)])).AssertSucceeded()
            : await http.GetStringAsync(CounterOf(1));
        Assert.Equal("5", count.Trim());
        Assert.DoesNotContain("has an empty journal", running[1].Output);

        string[] ContactOf(int index) => ["--contact", $"127.0.0.1:{running.PortOf(index, 4051)}", "--timeout", "50", .. _tls.Options()];

        string CounterOf(int index) => $"http://127.0.0.1:{running.PortOf(index, 8080)}/counter";
    }
}
