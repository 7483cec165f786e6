using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>A real kube-apiserver on loopback, with a client that may do everything. No kubelet runs.</summary>
internal sealed class KubeApiServer : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly RunningProgram _process;
    private readonly string _controllerToken = RandomNumberGenerator.GetHexString(32);

    private KubeApiServer(IEnumerable<string> etcdUrls, string[] flags)
    {
        using var authority = new TestAuthority("the CA of kube-apiserver");
        authority.Issue(_folder.Path, "server");
        using var accounts = RSA.Create(2048);
        _folder.File("accounts.key", accounts.ExportRSAPrivateKeyPem());
        var token = RandomNumberGenerator.GetHexString(32);
        _folder.File("tokens", $"{token},admin,1,system:masters\n{_controllerToken},system:kube-controller-manager,2\n");
        _folder.File("ca.pem", authority.Pem);
        var port = Ports.Free(1)[0];
        _process = new RunningProgram(
            _folder.Path,
            [
                "kube-apiserver", $"--etcd-servers={string.Join(',', etcdUrls)}", "--bind-address=127.0.0.1", $"--secure-port={port}",
                "--tls-cert-file=server.pem", "--tls-private-key-file=server.key", "--token-auth-file=tokens", "--authorization-mode=RBAC",
                "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
                "--service-account-issuer=https://127.0.0.1", "--service-cluster-ip-range=10.0.0.0/24",

                // This address is only stored, in an object that must not hold a loopback address. It is reserved for documentation.
                "--advertise-address=192.0.2.1",
                .. flags,
            ]);

        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem(authority.Pem);
        Http = new HttpClient(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } })
        {
            BaseAddress = new Uri($"https://127.0.0.1:{port}"),
            DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", token) },
        };
    }

    /// <summary>A client for paths such as <c>/api/v1/namespaces</c>.</summary>
    public HttpClient Http { get; }

    /// <summary>Its log so far.</summary>
    public string Output => _process.Output;

    /// <summary>Starts the server on a store with the etcd API, and waits until it is ready.</summary>
    public static async Task<KubeApiServer> StartAsync(IEnumerable<string> etcdUrls, params string[] flags)
    {
        var server = new KubeApiServer(etcdUrls, flags);
        try
        {
            await server.WhenReadyAsync();
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>Starts the real controller of StatefulSets, under its own service account as in a usual cluster.</summary>
    public RunningProgram StartStatefulSetController()
    {
        var config = _folder.File("controller.yaml", $$"""
            apiVersion: v1
            kind: Config
            current-context: test
            contexts: [{ name: test, context: { cluster: test, user: test } }]
            clusters: [{ name: test, cluster: { server: "{{Http.BaseAddress}}", certificate-authority: ca.pem } }]
            users: [{ name: test, user: { token: "{{_controllerToken}}" } }]
            """);
        return new RunningProgram(
            _folder.Path,
            [
                "kube-controller-manager", $"--kubeconfig={config}", "--controllers=statefulset,serviceaccount",
                "--use-service-account-credentials", "--leader-elect=false", "--secure-port=0",
            ]);
    }

    /// <summary>Returns what the controller of StatefulSets would be told if it deleted an object. Nothing is deleted.</summary>
    public async Task<string> TryDeleteAsControllerAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Delete, $"{path}?dryRun=All");
        request.Headers.Add("Impersonate-User", "system:serviceaccount:kube-system:statefulset-controller");
        using var response = await Http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Creates an object of a manifest, in a namespace if its kind has one.</summary>
    /// <inheritdoc cref="CreateAsync" />
    public Task<JsonNode> CreateInAsync(string space, string yaml)
    {
        var type = Regex.Match(yaml, @"^apiVersion: (\S+)\nkind: (\S+)", RegexOptions.Multiline).Groups;
        var api = type[1].Value == "v1" ? "/api/v1" : $"/apis/{type[1]}";
        var collection = $"{type[2].Value.ToLowerInvariant()}s".Replace("policys", "policies");
        var hasNamespace = !api.Contains("admissionregistration");
        return CreateAsync(hasNamespace ? $"{api}/namespaces/{space}/{collection}" : $"{api}/{collection}", yaml);
    }

    /// <summary>Creates an object from YAML or JSON, and returns it as stored.</summary>
    /// <exception cref="HttpRequestException">The server refused the object or warned about it. Unknown fields are refused.</exception>
    public async Task<JsonNode> CreateAsync(string collection, string yaml)
    {
        using var content = new StringContent(yaml, new MediaTypeHeaderValue("application/yaml"));
        using var response = await Http.PostAsync($"{collection}?fieldValidation=Strict", content);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode && response.Headers.Warning.Count == 0
            ? JsonNode.Parse(text)!
            : throw new HttpRequestException($"{collection}: {response.Headers.Warning} {text}", inner: null, response.StatusCode);
    }

    /// <summary>Sends JSON, or a merge patch with the method PATCH, and returns the status and the body of the response.</summary>
    public async Task<(HttpStatusCode Status, JsonNode Body)> TryAsync(HttpMethod method, string path, object? body = null)
    {
        var type = new MediaTypeHeaderValue(method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json");
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body, type) };
        using var response = await Http.SendAsync(request);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStreamAsync())!);
    }

    /// <exception cref="HttpRequestException">The server refused the request.</exception>
    public async Task<JsonNode> SendAsync(HttpMethod method, string path, object? body = null)
    {
        var (status, response) = await TryAsync(method, path, body);
        return status < HttpStatusCode.Ambiguous ? response : throw new HttpRequestException($"{method} {path}: {response}", null, status);
    }

    public Task<JsonNode> GetAsync(string path) => SendAsync(HttpMethod.Get, path);

    /// <summary>Creates a config map with one value.</summary>
    public Task<JsonNode> CreateMapAsync(string collection, string name, string text = "") =>
        SendAsync(HttpMethod.Post, collection, new { metadata = new { name }, data = new { text } });

    /// <summary>Creates a namespace, and returns the path of its config maps.</summary>
    public async Task<string> CreateNamespaceAsync(string name)
    {
        await SendAsync(HttpMethod.Post, "/api/v1/namespaces", new { metadata = new { name } });
        return $"/api/v1/namespaces/{name}/configmaps";
    }

    public Task WhenReadyAsync() => _process.UntilAsync("kube-apiserver is ready", IsReadyAsync);

    public void Dispose()
    {
        Http.Dispose();
        _process.Dispose();
        _folder.Dispose();
    }

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            using var response = await Http.GetAsync("/readyz");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return false;
        }
    }
}
