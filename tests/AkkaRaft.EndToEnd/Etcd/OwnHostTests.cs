using System.Net;
using Akka.Hosting;
using AkkaRaft.Coordination;
using AkkaRaft.Etcd;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>The etcd API in an application's own host, set up as in the package's README.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class OwnHostTests : IAsyncLifetime, IDisposable
{
    /// <summary>Makes the host treat a call as if it came from another machine.</summary>
    private static readonly Metadata Remote = new() { { "remote", "yes" } };

    private readonly TemporaryFolder _folder = new();
    private readonly WebApplication _app;
    private readonly Stubs _etcd;

    public OwnHostTests()
    {
        var ports = Ports.Free(2);
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenEtcd(new IPEndPoint(IPAddress.Loopback, ports[0])));
        builder.Services.AddEtcd().AddAkka("app", akka => akka.WithRaftLease().WithRaft<KeyValueStore>(raft =>
        {
            raft.ServerId = "node1";
            raft.AddMembers($"node1=127.0.0.1:{ports[1]}").UseSqlite(_folder.Path);
        }));
        _app = builder.Build();
        _app.Use((http, next) =>
        {
            http.Connection.RemoteIpAddress = IPAddress.Parse(http.Request.Headers.ContainsKey("remote") ? "192.0.2.1" : "127.0.0.1");
            return next(http);
        });
        _app.MapEtcd();
        _etcd = new Stubs($"http://127.0.0.1:{ports[0]}");
    }

    [Fact]
    public async Task A_local_client_writes_a_large_value_and_a_remote_one_is_refused()
    {
        await _etcd.PutAsync("key", 1_000_000);

        Assert.Equal(1_000_000, Assert.Single((await _etcd.ListAsync("key")).Kvs).Value.Length);
        await AssertFailsAsync(
            StatusCode.Unavailable, "etcdserver: only local clients are served until TLS or authentication is enabled",
            _etcd.Kv.PutAsync(PutOf("key"), Remote).ResponseAsync);
    }

    [Fact]
    public async Task A_remote_stream_without_a_user_gains_no_access_when_authentication_is_turned_off()
    {
        var root = await EnableAuthAsync(loginAs: "root");
        using var stream = _etcd.Watch(Remote);
        Assert.True((await stream.CreateAsync("key")).Canceled);

        await _etcd.Auth.AuthDisableAsync(new(), root);

        Assert.True((await stream.CreateAsync("key")).Canceled);
    }

    [Fact]
    public async Task Any_user_can_list_alarms_as_the_health_check_of_newer_clients_does()
    {
        var user = await EnableAuthAsync(loginAs: "app");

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
        _folder.Dispose();
    }

    private async Task<Metadata> EnableAuthAsync(string loginAs)
    {
        foreach (var name in new[] { "root", loginAs }.Distinct())
        {
            await _etcd.Auth.UserAddAsync(new() { Name = name, Password = "secret" });
        }

        await _etcd.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await _etcd.Auth.AuthEnableAsync(new());
        return new() { { "token", (await _etcd.Auth.AuthenticateAsync(new() { Name = loginAs, Password = "secret" })).Token } };
    }
}
