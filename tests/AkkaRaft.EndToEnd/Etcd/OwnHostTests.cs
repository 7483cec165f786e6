using System.Net;
using System.Net.Sockets;
using Akka.Hosting;
using AkkaRaft.Coordination;
using AkkaRaft.Etcd;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>The etcd API in an application's own host, set up as in the package's README.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class OwnHostTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly WebApplication _app;
    private readonly int _etcdPort;
    private readonly Stubs _etcd;

    /// <summary>The host treats connections to this client's port as coming from another machine.</summary>
    private readonly Stubs _remote;

    public OwnHostTests()
    {
        var ports = Ports.Free(3);
        _etcdPort = ports[0];
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.ListenEtcd(new IPEndPoint(IPAddress.Loopback, ports[0]));
            kestrel.ConfigureEndpointDefaults(listen => listen.Use(next => connection =>
            {
                connection.RemoteEndPoint = IPEndPoint.Parse("192.0.2.1:1");
                return next(connection);
            }));
            kestrel.ListenEtcd(new IPEndPoint(IPAddress.Loopback, ports[2]));
        });
        builder.Services.AddEtcd().AddAkka("app", akka => akka.WithRaftLease().WithRaft<KeyValueStore>(raft =>
        {
            raft.ServerId = "node1";
            raft.AddMembers($"node1=127.0.0.1:{ports[1]}").UseSqlite(_folder.Path);
        }));
        _app = builder.Build();
        _app.Use((http, next) =>
        {
            // UseForwardedHeaders does this if a header says so.
            http.Connection.RemoteIpAddress = IPAddress.Loopback;
            return next(http);
        });
        _app.MapEtcd();
        _etcd = new Stubs($"http://127.0.0.1:{ports[0]}");
        _remote = new Stubs($"http://127.0.0.1:{ports[2]}");
    }

    [Fact]
    public async Task A_local_client_writes_a_large_value_and_a_remote_one_is_refused()
    {
        await _etcd.PutAsync("key", 1_000_000);

        Assert.Equal(1_000_000, Assert.Single((await _etcd.ListAsync("key")).Kvs).Value.Length);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => _remote.PutAsync("key"));
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        Assert.Contains("set allow-unauthenticated (AllowUnauthenticated)", refusal.Status.Detail);
    }

    [Fact]
    public async Task A_new_password_ends_the_streams_of_its_user_and_no_others()
    {
        var app = await _etcd.EnableAuthAsync(loginAs: "app");
        var root = await _etcd.LoginAsync("root");
        await _etcd.Auth.UserGrantRoleAsync(new() { User = "app", Role = "root" }, root);
        using WatchCall ofApp = _remote.Watch(app), ofRoot = _remote.Watch(root);
        using var renewals = _remote.Leases.LeaseKeepAlive(app);
        await renewals.RequestStream.WriteAsync(new());
        await Task.WhenAll(ofApp.CreateAsync("key"), ofRoot.CreateAsync("key"), renewals.ResponseStream.MoveNext());

        await _etcd.Auth.UserChangePasswordAsync(new() { Name = "app", Password = "other" }, root);
        await _etcd.Kv.PutAsync(PutOf("key"), root);

        Assert.Single((await ofRoot.NextAsync()).Events);
        await AssertFailsAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", renewals.ResponseStream.MoveNext());

        // The watch may be canceled just before its stream ends.
        await AssertFailsAsync(
            StatusCode.Unauthenticated, "etcdserver: invalid auth token", Task.Run(async () =>
            {
                Assert.True((await ofApp.NextAsync()).Canceled);
                await ofApp.NextAsync();
            }));
    }

    [Fact]
    public async Task A_call_without_a_token_is_refused_before_its_body_and_a_login_may_have_only_a_few_kilobytes()
    {
        await _etcd.EnableAuthAsync(loginAs: "root");
        using var socket = new TcpClient("127.0.0.1", _etcdPort);
        using var reader = new StreamReader(socket.GetStream());

        await socket.GetStream().WriteAsync("POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n"u8.ToArray());

        Assert.Equal("HTTP/1.1 400 Bad Request", await reader.ReadLineAsync().WaitAsync(CallTimeout));
        var large = _remote.Auth.AuthenticateAsync(new() { Name = "root", Password = new string('x', 20_000) });
        Assert.Contains("too large", (await Assert.ThrowsAsync<RpcException>(() => large.ResponseAsync)).Status.Detail);
        var smaller = _remote.Auth.AuthenticateAsync(new() { Name = "root", Password = new string('x', 16_000) });
        Assert.Contains("authentication failed", (await Assert.ThrowsAsync<RpcException>(() => smaller.ResponseAsync)).Status.Detail);
    }

    [Fact]
    public async Task A_password_may_have_1024_characters()
    {
        await _etcd.Auth.UserAddAsync(new() { Name = "ann", Password = new string('x', 1024) });

        var longer = _etcd.Auth.UserAddAsync(new() { Name = "bob", Password = new string('x', 1025) });

        Assert.Contains("at most 1024", (await Assert.ThrowsAsync<RpcException>(() => longer.ResponseAsync)).Status.Detail);
    }

    [Fact]
    public void The_hosts_own_ports_keep_their_minimum_rate_of_requests()
    {
        Assert.NotNull(_app.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits.MinRequestBodyDataRate);
    }

    [Fact]
    public async Task A_remote_stream_without_a_user_gains_no_access_when_authentication_is_turned_off()
    {
        var root = await _etcd.EnableAuthAsync(loginAs: "root");
        using var stream = _remote.Watch();
        Assert.True((await stream.CreateAsync("key")).Canceled);

        await _etcd.Auth.AuthDisableAsync(new(), root);

        Assert.True((await stream.CreateAsync("key")).Canceled);
    }

    [Fact]
    public async Task Any_user_can_list_alarms_as_the_health_check_of_newer_clients_does()
    {
        var user = await _etcd.EnableAuthAsync(loginAs: "app");

        Assert.Empty((await _etcd.Maintenance.AlarmAsync(new(), user)).Alarms);
        await AssertFailsAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied",
            _etcd.Maintenance.AlarmAsync(new() { Action = Etcdserverpb.AlarmRequest.Types.AlarmAction.Activate }, user).ResponseAsync);
    }

    public async Task InitializeAsync()
    {
        await _app.StartAsync();
        await Eventually.IsTrueAsync("the first write", async () => await Record.ExceptionAsync(() => _etcd.PutAsync("first")) is null);
    }

    public async Task DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    public void Dispose()
    {
        _etcd.Dispose();
        _remote.Dispose();
        _folder.Dispose();
    }
}
