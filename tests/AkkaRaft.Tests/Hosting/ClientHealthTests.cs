using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Tests.Hosting;

/// <summary>The readiness of a host that is a client of other hosts.</summary>
[Trait("Lane", "nightly-hosts")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class ClientHealthTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const int Server = 0;
    private const int Worker = 1;

    private readonly TestHosts _hosts = new();

    private string Contact => $"akka.tcp://app@127.0.0.1:{_hosts.PortOf(Server)}";

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_worker_is_ready_only_while_its_cluster_has_a_leader(bool usesAddRaft)
    {
        await StartServerAsync(name: null);
        await StartWorkerAsync(akka => akka.WithRaftClient(client => client.ContactPoints.Add(Contact)), usesAddRaft);
        await AwaitAsync("raft-client-ready", HealthStatus.Healthy);

        await _hosts.KillAsync(Server);

        var (status, words) = await _hosts[Worker].HealthAsync("ready");
        Assert.Equal(HealthStatus.Unhealthy, status);
        Assert.Contains(Contact, words);
    }

    [Fact]
    public async Task A_client_that_is_configured_only_in_HOCON_has_a_check_too()
    {
        await StartServerAsync(name: null);
        await StartWorkerAsync(akka => akka.AddHocon($"akka-raft.members.a = \"{Contact}\"", HoconAddMode.Prepend));

        await AwaitAsync("raft-client-ready", HealthStatus.Healthy);
    }

    [Fact]
    public async Task Each_named_client_has_its_own_check_and_their_shared_options_count_only_once_they_are_a_client()
    {
        await StartServerAsync(name: "orders");
        await StartWorkerAsync(akka => akka
            .WithRaftClient(client => client.ContactPoints.Add(Contact))
            .WithRaftClient("orders", _ => { })
            .WithRaftClient("absent", _ => { }));

        var checks = await AwaitAsync("raft-client-orders-ready", HealthStatus.Healthy);
        Assert.Equal(HealthStatus.Unhealthy, checks["raft-client-absent-ready"].Status);
        Assert.Equal(HealthStatus.Healthy, checks["raft-client-ready"].Status);

        _ = _hosts[Worker].Client;
        await AwaitAsync("raft-client-ready", HealthStatus.Unhealthy);
    }

    [Fact]
    public async Task A_default_client_with_contact_points_that_nobody_inherits_is_checked_before_its_first_use()
    {
        await StartServerAsync(name: "orders");
        await StartWorkerAsync(akka => akka
            .WithRaftClient(client => client.ContactPoints.Add(Contact))
            .WithRaftClient("orders", client => client.ContactPoints.Add(Contact)));

        var checks = await AwaitAsync("raft-client-orders-ready", HealthStatus.Healthy);

        Assert.Equal(HealthStatus.Unhealthy, checks["raft-client-ready"].Status);
    }

    [Fact]
    public async Task A_host_with_a_server_checks_only_the_clients_wrong_cluster_errors()
    {
        await StartServerAsync(name: "orders");
        await StartWorkerAsync(akka => akka
            .WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1))
            .WithRaftClient("orders", client => client.ContactPoints.Add(Contact))
            .WithRaft(_ => new Tally(new Step(1)), raft => Configure(raft, Worker)));

        var checks = await AwaitAsync("raft-client-orders-ready", HealthStatus.Healthy);

        Assert.Equal(["raft-client-orders-ready", "raft-live", "raft-ready"], checks.Keys.Order());
    }

    private void Configure(RaftServerOptions raft, int node)
    {
        raft.ServerId = "a";
        raft.AddMembers($"a=127.0.0.1:{_hosts.PortOf(node)}").UseFileJournal(_hosts.PathOf($"node{node}"));
    }

    private Task<TestHost> StartServerAsync(string? name) => _hosts.StartAsync(Server, akka =>
    {
        akka.WithRaftLogging();
        if (name is null)
        {
            akka.WithRaft(_ => new Tally(new Step(1)), raft => Configure(raft, Server));
        }
        else
        {
            akka.WithRaft(name, _ => new Tally(new Step(1)), raft => Configure(raft, Server));
        }
    });

    private Task<TestHost> StartWorkerAsync(Action<AkkaConfigurationBuilder> configure, bool usesAddRaft = true) => _hosts.StartAsync(
        Worker,
        akka =>
        {
            akka.WithRaftLogging().WithRemoting("127.0.0.1", _hosts.PortOf(Worker));
            configure(usesAddRaft ? akka : akka.WithRaftHealthChecks());
        },
        services =>
        {
            var checks = services.AddHealthChecks();
            if (usesAddRaft)
            {
                checks.AddRaft();
            }
        });

    private Task<IReadOnlyDictionary<string, HealthReportEntry>> AwaitAsync(string check, HealthStatus status) =>
        Eventually.GetAsync($"{check} to be {status}", async () =>
        {
            var service = _hosts[Worker].Services.GetRequiredService<HealthCheckService>();
            var report = await service.CheckHealthAsync(registration => registration.Tags.Contains("raft"));
            return report.Entries[check].Status == status ? report.Entries : null;
        });
}
