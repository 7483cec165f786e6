using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Akka.Hosting;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Etcd;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>The gate of the etcd port with followers, with lost leaders, and in an application's tests.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class EtcdGateTests
{
    [Fact]
    public async Task A_watch_with_a_token_that_its_follower_does_not_know_yet_outlasts_the_deadline_for_unauthenticated_callers()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync();
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var follower = (leader + 1) % 3;
        using Stubs atLeader = new(cluster.EtcdUrls[leader]), atFollower = new(cluster.EtcdUrls[follower]);
        await atLeader.EnableAuthAsync(loginAs: "root");

        // The follower gets the call before the entry with the token.
        cluster.Pause(follower);
        var root = await atLeader.LoginAsync("root");
        using var watch = atFollower.Watch(root);
        var created = watch.CreateAsync("key");
        cluster.Resume(follower);
        Assert.False((await created).Canceled);

        // This connection is newer, so the watch's own deadline has passed once the node closes it.
        using var anonymous = new TcpClient("127.0.0.1", new Uri(cluster.EtcdUrls[follower]).Port);
        await Eventually.IsTrueAsync("the anonymous caller's deadline", () => anonymous.Client.Poll(0, SelectMode.SelectRead));
        await atLeader.Kv.PutAsync(PutOf("key"), root);

        Assert.Single((await watch.NextAsync()).Events);
    }

    [Fact]
    public async Task A_call_without_a_token_does_not_wait_for_a_leader()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync();
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        await etcd.EnableAuthAsync(loginAs: "root");

        await Task.WhenAll(cluster.KillAsync(1), cluster.KillAsync(2));

        await AssertFailsAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", etcd.PutAsync("key"));
    }

    [Fact]
    public async Task A_host_with_the_API_starts_on_the_test_server_of_ASP_NET_Core()
    {
        using var folder = new TemporaryFolder();
        var endpoint = new IPEndPoint(IPAddress.Loopback, Ports.Free(1)[0]);
        await using var app = CreateHost(
            folder, new EtcdOptions(), web => web.UseTestServer().ConfigureKestrel(kestrel => kestrel.ListenEtcd(endpoint)));

        await app.StartAsync();

        using var http = app.GetTestClient();
        Assert.Equal("hello", await http.GetStringAsync("/hello"));
        Assert.Equal(HttpStatusCode.NotFound, (await http.PostAsync("/v3/maintenance/status", null)).StatusCode);
        await app.StopAsync();
    }

    [Fact]
    public async Task With_consent_a_caller_on_another_machine_needs_no_login()
    {
        using var folder = new TemporaryFolder();
        var port = Ports.Free(1)[0];
        await using var app = CreateHost(folder, new EtcdOptions { AllowUnauthenticated = true }, web => web.ConfigureKestrel(kestrel =>
        {
            kestrel.ConfigureEndpointDefaults(listen => listen.Use(next => connection =>
            {
                connection.RemoteEndPoint = IPEndPoint.Parse("192.0.2.1:1");
                return next(connection);
            }));
            kestrel.ListenEtcd(new IPEndPoint(IPAddress.Loopback, port));
        }));
        using var etcd = new Stubs($"http://127.0.0.1:{port}");

        await app.StartAsync();

        await Eventually.IsTrueAsync("a write", async () => await Record.ExceptionAsync(() => etcd.PutAsync("key")) is null);
        await app.StopAsync();
    }

    [Fact]
    public async Task A_ClientHello_is_answered_outside_of_the_thread_pool()
    {
        using var folder = new TemporaryFolder();
        using var authority = new TestAuthority("members");
        using var tls = new TestTls(authority);
        authority.Issue(tls.Folder, "server");
        string? thread = null;
        var https = new HttpsConnectionAdapterOptions
        {
            ServerCertificateSelector = (_, _) =>
            {
                thread = Thread.CurrentThread.Name;
                return tls.Certificate("server");
            },
        };
        var endpoint = new IPEndPoint(IPAddress.Loopback, Ports.Free(1)[0]);
        await using var app = CreateHost(folder, new(), web => web.ConfigureKestrel(kestrel => kestrel.ListenEtcd(endpoint, https)));
        await app.StartAsync();
        using var client = new TcpClient();
        await client.ConnectAsync(endpoint);
        await using var stream = new SslStream(client.GetStream(), false, (_, certificate, _, _) => certificate is not null);

        await stream.AuthenticateAsClientAsync("127.0.0.1");

        Assert.Equal("etcd-handshakes", thread);
        await app.StopAsync();
    }

    [Fact]
    public async Task A_watch_replays_its_history_in_order_and_outside_of_the_thread_pool()
    {
        using var folder = new TemporaryFolder();
        var endpoint = new IPEndPoint(IPAddress.Loopback, Ports.Free(1)[0]);
        await using var app = CreateHost(folder, new(), web => web.ConfigureKestrel(kestrel => kestrel.ListenEtcd(endpoint)));
        app.Use((context, next) =>
        {
            context.Response.OnStarting(() =>
            {
                context.Response.Headers["thread"] = Thread.CurrentThread.Name;
                return Task.CompletedTask;
            });
            return next(context);
        });
        await app.StartAsync();
        using var etcd = new Stubs($"http://{endpoint}");
        await Eventually.IsTrueAsync("a write", async () => await Record.ExceptionAsync(() => etcd.PutAsync("other")) is null);
        List<long> written = [];
        while (written.Count < 50)
        {
            written.Add((await etcd.Kv.PutAsync(PutOf("key", 10_000))).Header.Revision);
        }

        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{endpoint}/v3/watch");
        request.Content = new StringContent("""{"create_request": {"key": "a2V5", "start_revision": 1}}""");
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        List<string> replayed = [];
        while (replayed.Count < written.Count)
        {
            var line = await lines.ReadLineAsync().WaitAsync(Eventually.Timeout);
            var events = JsonNode.Parse(line!)!["result"]!["events"]?.AsArray() ?? [];
            replayed.AddRange(events.Select(change => $"{change!["kv"]!["mod_revision"]}"));
        }

        Assert.Equal(["etcd-watch-sync"], response.Headers.GetValues("thread"));
        Assert.Equal(written.Select(revision => $"{revision}"), replayed);
        await app.StopAsync();
    }

    [Fact]
    public async Task Large_JSON_ranges_queue_outside_of_the_thread_pool_up_to_a_limit()
    {
        using var release = new ManualResetEventSlim();
        using var folder = new TemporaryFolder();
        var endpoint = new IPEndPoint(IPAddress.Loopback, Ports.Free(1)[0]);
        await using var app = CreateHost(folder, new(), web => web.ConfigureKestrel(kestrel => kestrel.ListenEtcd(endpoint)));
        app.Use((context, next) =>
        {
            context.Response.OnStarting(() =>
            {
                if (Thread.CurrentThread.Name == "etcd-json")
                {
                    release.Wait(Eventually.Timeout);
                }

                return Task.CompletedTask;
            });
            return next(context);
        });
        await app.StartAsync();
        using var etcd = new Stubs($"http://{endpoint}");
        using var http = new HttpClient();
        const int size = 1_000_000;
        await Eventually.IsTrueAsync("a write", async () => await Record.ExceptionAsync(() => etcd.PutAsync("key", size)) is null);

        // Their documents exceed the largest budget of answers. Those that wait for it are rejected when their time is up.
        var ranges = Enumerable.Range(0, 160).Select(_ => RangeAsync()).ToList();

        using var first = await await Task.WhenAny(ranges);
        release.Set();
        Assert.Equal(HttpStatusCode.TooManyRequests, first.StatusCode);
        Assert.InRange((await Task.WhenAll(ranges)).Count(range => range.IsSuccessStatusCode), 32, 159);
        using var later = await RangeAsync();
        Assert.Contains(Convert.ToBase64String(new byte[size]), await later.Content.ReadAsStringAsync());
        await app.StopAsync();

        Task<HttpResponseMessage> RangeAsync() =>
            http.PostAsync($"http://{endpoint}/v3/kv/range", new StringContent("""{"key": "a2V5"}"""));
    }

    [Fact]
    public async Task JSON_campaigns_that_wait_behind_a_large_value_hold_up_no_range_and_win_in_the_end()
    {
        using var folder = new TemporaryFolder();
        var endpoint = new IPEndPoint(IPAddress.Loopback, Ports.Free(1)[0]);
        await using var app = CreateHost(folder, new(), web => web.ConfigureKestrel(kestrel => kestrel.ListenEtcd(endpoint)));
        await app.StartAsync();
        using var etcd = new Stubs($"http://{endpoint}");
        using var http = new HttpClient { BaseAddress = new Uri($"http://{endpoint}/v3/"), Timeout = Eventually.Timeout };
        await Eventually.IsTrueAsync("a write", async () => await Record.ExceptionAsync(() => etcd.PutAsync("key", 1)) is null);
        await CampaignAsync(lease: 1);
        var waiting = Enumerable.Range(2, 4).Select(CampaignAsync).ToList();

        // The keys of the election "e" begin with "e/".
        await Eventually.IsTrueAsync("all campaigns are listed", async () =>
        {
            var listed = await PostAsync("kv/range", """{"key": "ZS8=", "range_end": "ZTA=", "count_only": true}""");
            return listed.Contains($"\"count\":\"{waiting.Count + 1}\"", StringComparison.Ordinal);
        });
        await PostAsync("lease/revoke", """{"ID": 1}""");
        Assert.Contains("leader", await await Task.WhenAny(waiting));
        await app.StopAsync();

        async Task<string> CampaignAsync(int lease)
        {
            await PostAsync("lease/grant", $$"""{"ID": {{lease}}, "TTL": 600}""");
            var value = Convert.ToBase64String(new byte[70_000]);
            return await PostAsync("election/campaign", $$"""{"name": "ZQ==", "lease": {{lease}}, "value": "{{value}}"}""");
        }

        async Task<string> PostAsync(string path, string body)
        {
            using var response = await http.PostAsync(path, new StringContent(body));
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Theory]
    [InlineData("127.0.0.1", true, false)]
    [InlineData("192.0.2.1", false, false)]
    [InlineData("192.0.2.1", true, true)]
    public void Only_a_public_port_that_allows_anyone_is_exposed(string address, bool allowsAnyone, bool isExposed)
    {
        var options = new EtcdOptions { AllowUnauthenticated = allowsAnyone };

        var listener = EtcdListeners.Describe(new IPEndPoint(IPAddress.Parse(address), 2379), https: null, options);

        Assert.Equal(isExposed ? EtcdListeners.HowToClose : null, listener.Remedy);
    }

    private static WebApplication CreateHost(TemporaryFolder folder, EtcdOptions options, Action<IWebHostBuilder> web)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        web(builder.WebHost);
        builder.Services.AddEtcd(options).AddAkka("app", akka => akka.WithRaft<KeyValueStore>(raft =>
        {
            raft.ServerId = "node1";
            raft.AddMembers($"node1=127.0.0.1:{Ports.Free(1)[0]}").UseSqlite(folder.Path);
        }));
        var app = builder.Build();
        app.MapGet("/hello", () => "hello");
        app.MapEtcd();
        return app;
    }
}
