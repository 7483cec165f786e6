using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>A caller of the listeners that speak HTTP. Each attempt returns whether it got in.</summary>
internal sealed class WebCaller(ClosedNodes nodes, Caller caller, string certificate = "client") : IDisposable
{
    private static readonly string[] Refusals = ["user name is empty", "invalid auth token", "permission denied"];

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        SslOptions =
        {
            CertificateChainPolicy = Trusting(nodes.Tls),
            ClientCertificates = caller == Caller.Anonymous ? null : [nodes.Tls.Certificate(certificate)],
        },
    });

    public string Token { get; private set; } = "";

    public static X509ChainPolicy Trusting(TestTls tls) => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        CustomTrustStore = { X509Certificate2.CreateFromPem(tls.Authority.Pem), X509Certificate2.CreateFromPem(tls.ClientAuthority!.Pem) },
    };

    public async Task LoginAsync()
    {
        if (caller >= Caller.User && nodes.Ports.ContainsKey(ListenerKind.Etcd))
        {
            var name = caller == Caller.Root ? "root" : "user";
            var answer = await PostAsync("auth/authenticate", $$"""{"name": "{{name}}", "password": "{{ClosedNodes.Password}}"}""");
            Token = JsonNode.Parse(answer)!["token"]!.GetValue<string>();
            _http.DefaultRequestHeaders.Add("token", Token);
        }
    }

    /// <summary>Makes a call to the etcd API that must succeed.</summary>
    public async Task<string> PostAsync(string path, string body)
    {
        using var response = await _http.PostAsync(UrlOf(ListenerKind.Etcd, $"/v3/{path}"), new StringContent(body));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return text;
    }

    public Task<bool> TryPageAsync(ListenerKind listener, string path)
    {
        var request = new HttpRequestMessage(path.StartsWith("/v3") ? HttpMethod.Post : HttpMethod.Get, UrlOf(listener, path));
        return TryAsync(request, response => Task.FromResult(response.IsSuccessStatusCode));
    }

    /// <summary>A call that fails for any reason other than access counts as admitted.</summary>
    public Task<bool> TryCallAsync(string name, string body)
    {
        if (EtcdMethods.All.Single(method => method.Name == name).JsonPaths is not [var path, ..])
        {
            return TryGrpcAsync($"/grpc.health.v1.{name}");
        }

        var key = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{caller}"));
        var request = new HttpRequestMessage(HttpMethod.Post, UrlOf(ListenerKind.Etcd, $"/v3/{path}"))
        {
            Content = new StringContent(body.Replace("NAME", key)),
        };
        return TryAsync(request, async response =>
        {
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
            var first = await reader.ReadLineAsync();
            return !Refusals.Any(first!.Contains);
        });
    }

    public void Dispose() => _http.Dispose();

    private Task<bool> TryGrpcAsync(string path)
    {
        // This is a frame with an empty message. A refusal has its status in the headers, and an answer has it in the trailers.
        var content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } };
        var request = new HttpRequestMessage(HttpMethod.Post, UrlOf(ListenerKind.Etcd, path))
        {
            Version = HttpVersion.Version20,
            Content = content,
        };
        return TryAsync(request, response => Task.FromResult(response.IsSuccessStatusCode && !response.Headers.Contains("grpc-status")));
    }

    private async Task<bool> TryAsync(HttpRequestMessage request, Func<HttpResponseMessage, Task<bool>> gotIn)
    {
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            return await gotIn(response).WaitAsync(Eventually.Timeout);
        }
        catch (HttpRequestException)
        {
            // The handshake has failed.
            return false;
        }
        finally
        {
            request.Dispose();
        }
    }

    private Uri UrlOf(ListenerKind listener, string path) =>
        new($"{(listener == ListenerKind.Etcd ? "https" : "http")}://127.0.0.1:{nodes.Ports[listener]}{path}");
}
