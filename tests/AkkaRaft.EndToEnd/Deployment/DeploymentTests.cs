using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>The real programs accept the files in <c>deploy</c>, and the containers' commands and settings give working clusters.</summary>
[Trait("Lane", "nightly-kubernetes")]
public sealed class DeploymentTests : IDisposable
{
    private const string OwnHost = "deploy/own-host";

    /// <summary>The rules of the network policies, as the guide lists them.</summary>
    private static readonly Dictionary<string, string[]> Admitted = new()
    {
        ["akkaraft"] =
        [
            "raft: podSelector app.kubernetes.io/name=akkaraft",
            "raft: podSelector akkaraft-operator=true",
            "raft: podSelector akkaraft-client=true",
            "etcd: podSelector akkaraft-client=true",
            "http: namespaceSelector kubernetes.io/metadata.name=monitoring",
        ],
        ["counter"] =
        [
            "raft: podSelector app.kubernetes.io/name=counter",
            "raft: podSelector counter-operator=true",
            "raft: podSelector counter-client=true",
            "http: podSelector counter-client=true",
        ],
    };

    private readonly DeployFolder _deploy = new();

    public void Dispose() => _deploy.Dispose();

    [FactWith(SystemPackage.KubeApiServer)]
    public async Task Kubernetes_accepts_the_manifests_and_their_pods_form_clusters()
    {
        await _deploy.CreateCertificatesAsync("Kubernetes");
        foreach (var objects in await CreateAllAsync("deploy/kubernetes.yaml", "deploy/own-host/kubernetes.yaml"))
        {
            var set = objects.Single(each => each.Text("kind") == "StatefulSet");
            var container = set.Items("spec.template.spec.containers").Single();
            var ports = container.Items("ports").ToDictionary(port => port.Text("name"), port => (int)port.At("containerPort"));
            AssertFitTogether(set, objects, ports);
            AssertAdmitsOnlyItsCallers(set, objects.Single(each => each.Text("kind") == "NetworkPolicy"), ports);

            var created = set.Text("metadata.name") == "akkaraft"
                ? await _deploy.CreateSecretsAsync("deploy", "program")
                : await _deploy.CreateSecretsAsync(OwnHost, "host");
            var pods = DeploymentFiles.PodsOf(set, objects, created);
            Assert.Equal(pods.Select(OwnKeyOf).Order(), created.Values.SelectMany(files => files.Values).Where(IsKey).Order());
            Assert.Distinct(pods.Select(OwnKeyOf));
            using var running = new LocalContainers(pods);
            await AssertServesAsync(running, pods, async index =>
            {
                var answers = await Task.WhenAll(
                    from name in (string[])["startupProbe", "livenessProbe", "readinessProbe"]
                    let probe = container.At($"{name}.httpGet")
                    select HealthChecks.GetAsync(running.PortOf(index, ports[probe.Text("port")]), probe.Text("path")));
                return answers.All(answer => answer?.Status == HttpStatusCode.OK);
            });
            await AssertRolesAsync(running, pods);
            if (IsStore(pods))
            {
                await AssertOnlyClientsUseEtcdAsync(running, "akkaraft-client");
            }
        }

        static string OwnKeyOf(Container pod) => pod.Files[$"/etc/tls/{pod.Host.Split('.')[0]}/tls.key"];
    }

    [TheoryWith(SystemPackage.DockerCompose, SystemPackage.Etcd)]
    [InlineData("deploy/compose.yaml")]
    [InlineData("deploy/own-host/compose.yaml")]
    public async Task Compose_accepts_the_file_and_its_services_form_a_cluster(string file)
    {
        await _deploy.CreateCertificatesAsync("Docker Compose");
        var run = await CommandLineRun.RunOtherAsync("docker-compose", "-f", _deploy.Copy(file), "config", "--format=json");
        var project = JsonNode.Parse(run.AssertSucceeded())!;
        Assert.Empty(run.Error);

        var services = project.At("services").AsObject().Select(each => DeploymentFiles.ServiceOf(project, each.Key)).ToList();
        Assert.Distinct(services.Select(service => Assert.Single(service.Files.Values, IsKey)));
        using var running = new LocalContainers(services);
        await AssertServesAsync(running, services, async index =>
        {
            var test = project.Items($"services.{services[index].Host}.healthcheck.test");
            string[] command = [.. test.Skip(1).Select(part => running.Translate(index, $"{part}"))];
            return (await CommandLineRun.RunOtherAsync(command[0], command[1..])).ExitCode == 0;
        });
        await AssertRolesAsync(running, services);
        if (IsStore(services))
        {
            await AssertOnlyClientsUseEtcdAsync(running, "raft1");
            var put = DeployFolder.CommandsUnder("program", "Docker Compose").Single(command => command.StartsWith("etcdctl"));
            await _deploy.RunAsync("deploy", $"{running.Translate(0, put)} --dial-timeout=30s --command-timeout=30s");
        }
    }

    [Fact]
    public async Task A_certificate_is_renewed_by_the_same_CA_and_not_without_its_key()
    {
        await _deploy.CreateCertificatesAsync("Docker Compose");
        var first = NodeFiles();

        await _deploy.CreateCertificatesAsync("Docker Compose");
        var renewed = NodeFiles();
        await _deploy.RunAsync("deploy", "rm certificates/authorities/*.key");
        var withoutKey = await _deploy.TryRunAsync("deploy", "./certificate.sh node raft1 DNS:raft1");

        Assert.Equal(first["trust/ca.crt"], renewed["trust/ca.crt"]);
        Assert.NotEqual(first["raft1/tls.key"], renewed["raft1/tls.key"]);
        Assert.NotEqual(0, withoutKey.ExitCode);
        Assert.Equal(renewed, NodeFiles());

        Dictionary<string, string> NodeFiles() => DeployFolder.FilesBelow(_deploy.PathOf("deploy/tls"));
    }

    [Fact]
    public async Task Git_ignores_the_keys_that_the_guide_creates()
    {
        await _deploy.CreateCertificatesAsync("Kubernetes");
        await _deploy.RunAsync(".", "deploy/certificate.sh node node1 IP:127.0.0.1 && deploy/certificate.sh client app");
        _deploy.Copy(".gitignore");

        var untracked = await _deploy.RunAsync(".", "git init --quiet && git ls-files --others --exclude-standard");

        Assert.Equal(".gitignore\ndeploy/certificate.sh\n", untracked);
    }

    private static bool IsStore(List<Container> containers) => containers[0].Image.StartsWith("akkaraft:");

    private static bool IsKey(string text) => text.Contains("PRIVATE KEY");

    /// <summary>Creates each file's objects in a namespace that warns about pods that are not restricted.</summary>
    private static async Task<List<List<JsonNode>>> CreateAllAsync(params string[] files)
    {
        await using var store = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);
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

        Task<JsonNode> CreateAsync(string document) => kubernetes.CreateInAsync("shop", document);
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

    private static void AssertAdmitsOnlyItsCallers(JsonNode set, JsonNode policy, Dictionary<string, int> ports)
    {
        var rules = policy.Items("spec.ingress").ToList();
        Assert.Equal(set.Text("spec.template.metadata.labels"), policy.Text("spec.podSelector.matchLabels"));
        Assert.Equal("Ingress", $"{Assert.Single(policy.Items("spec.policyTypes"))}");
        Assert.Equal(ports.Keys, rules.Select(rule => Assert.Single(rule.Items("ports")).Text("port")));

        // A rule without callers would admit everyone.
        Assert.All(rules, rule => Assert.NotEmpty(rule.Items("from")));
        Assert.Equal(
            Admitted[set.Text("metadata.name")],
            from rule in rules
            from caller in rule.Items("from")
            let selector = Assert.Single(caller.AsObject())
            let label = Assert.Single(selector.Value!.At("matchLabels").AsObject())
            select $"{rule.Items("ports").Single().Text("port")}: {selector.Key} {label.Key}={label.Value}");
    }

    /// <summary>A client's certificate gets the status. Only an operator's gets a backup.</summary>
    private async Task AssertRolesAsync(LocalContainers running, List<Container> containers)
    {
        var isStore = IsStore(containers);
        var folder = isStore ? "deploy" : OwnHost;
        var port = isStore ? 4051 : 5001;
        var contacts = containers.Select((_, index) => $"{(isStore ? "akkaraft" : "counter")}@127.0.0.1:{running.PortOf(index, port)}");
        var backup = _deploy.PathOf($"{folder}/backup");

        (await RunAsAsync("shop", "status")).AssertSucceeded();
        (await RunAsAsync("shop", "backup", backup)).AssertRefused(ExitCodes.Failure, "a client's certificate can only");
        (await RunAsAsync("admin", "backup", backup)).AssertSucceeded();

        Task<CommandLineRun> RunAsAsync(string caller, params string[] command) =>
            CommandLineRun.RunAsync([.. command, "--timeout", "50", .. _deploy.OptionsOf(caller, folder), "--contact", .. contacts]);
    }

    private async Task AssertOnlyClientsUseEtcdAsync(LocalContainers running, string etcdHost)
    {
        var etcdPort = running.PortOf(0, 2379);
        Assert.Equal("5", await ReadCountAsync(etcdHost, etcdPort, "shop"));
        await Assert.ThrowsAsync<HttpRequestException>(() => ReadCountAsync(etcdHost, etcdPort, "admin"));
    }

    /// <summary>Reads through the etcd port, and requires the node's certificate to be valid for the host.</summary>
    private async Task<string> ReadCountAsync(string host, int port, string client)
    {
        using var authority = X509CertificateLoader.LoadCertificateFromFile(_deploy.PathOf("deploy/tls/trust/ca.crt"));
        using var certificate = X509Certificate2.CreateFromPemFile(
            _deploy.PathOf($"deploy/certificates/{client}.crt"), _deploy.PathOf($"deploy/certificates/{client}.key"));
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate;
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        using var http = new HttpClient(handler) { DefaultRequestHeaders = { Host = host } };
        using var range = new StringContent($$"""{ "key": "{{Convert.ToBase64String("count"u8)}}" }""");
        using var response = await http.PostAsync($"https://127.0.0.1:{port}/v3/kv/range", range);
        var answer = JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
        return Encoding.UTF8.GetString(Convert.FromBase64String(answer.Items("kvs").Single().Text("value")));
    }

    /// <summary>Writes, restarts a container with only its volumes, and reads there.</summary>
    private async Task AssertServesAsync(LocalContainers running, List<Container> containers, Func<int, Task<bool>> isHealthy)
    {
        await Task.WhenAll(
            containers.Select((each, index) => running[index].UntilAsync($"{each.Host} is healthy", () => isHealthy(index))));
        var isStore = IsStore(containers);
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

        string[] ContactOf(int index) =>
            ["--contact", $"127.0.0.1:{running.PortOf(index, 4051)}", "--timeout", "50", .. _deploy.OptionsOf("admin")];

        string CounterOf(int index) => $"http://127.0.0.1:{running.PortOf(index, 8080)}/counter";
    }
}
