using System.Collections.Concurrent;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>A server acts on no record that only the primary has, if its database has a synchronous standby.</summary>
[Trait("Lane", "nightly-postgresql")]
public sealed class PostgresStandbyTests
{
    private const string Unconfirmed = "synchronous standby";

    /// <summary>Regression: Npgsql cancelled the COMMIT after 5 s, PostgreSQL reported success, and the node acknowledged.</summary>
    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_node_acknowledges_nothing_while_the_standby_is_down_and_loses_nothing_in_a_failover()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await primary.ExecuteAsync("CREATE DATABASE akkaraft_node1");
        await using var standby = await primary.StartStandbyAsync();
        await primary.WaitForStandbysAsync();
        var both = $"Host=127.0.0.1:{primary.Port},127.0.0.1:{standby.Port};Target Session Attributes=primary;Username=akkaraft";
        var log = new ConcurrentQueue<string>();

        // With shorter timeouts, the leader would step down before the commit is cancelled, and could not acknowledge anyway.
        const string timeouts = "akka-raft { election-timeout-min = 1s, election-timeout-max = 7s }";
        await using var cluster = TestCluster.Start(new TestClusterOptions
        {
            Nodes = 1,
            Overrides = $"{primary.Overrides}akkaraft.postgres = \"{both}\"\n{timeouts}",
            Output = (_, line) => log.Enqueue(line),
        });
        await using var patient = cluster.StartSession(TimeSpan.FromMinutes(2));
        await patient.KeyValue.SetAsync("first", "acknowledged");

        await standby.KillAsync();
        var second = patient.KeyValue.SetAsync("second", "acknowledged");
        await AwaitLineAsync("a write to the journal failed");
        await AwaitLineAsync("journal replay failed");
        await cluster.KillAsync(0);
        cluster.StartNode(0);
        await AwaitLineAsync("waiting for the journal");

        await primary.KillAsync();
        await standby.StartAsync();
        await standby.ExecuteAsync("SELECT pg_promote()");

        await second;
        Assert.Equal("acknowledged", (await cluster.Session.KeyValue.GetAsync("first"))?.Value);
        Assert.Equal("acknowledged", (await cluster.Session.KeyValue.GetAsync("second"))?.Value);

        async Task AwaitLineAsync(string words)
        {
            await Eventually.IsTrueAsync(
                $"the line '{words}'", () => second.IsCompleted || log.Any(line => line.Contains(words) && line.Contains(Unconfirmed)));
            Assert.False(second.IsCompleted, "The write has ended, although only the primary has it.");
        }
    }

    [TheoryWith(SystemPackage.PostgreSql)]
    [InlineData("Command Timeout=1")]
    [InlineData("Command Timeout=1;Cancellation Timeout=-1")]
    [InlineData("Command Timeout=1;Options=-c client_min_messages=error -c synchronous_commit=local")]
    [InlineData("Command Timeout=1;Multiplexing=true")]
    [InlineData("Command Timeout=0;Options=-c statement_timeout=500")]
    public async Task No_connection_string_lets_a_host_acknowledge_without_the_standby(string settings)
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var host = await StartHostAsync(server, settings);
        await server.WaitForStandbysAsync();

        var adding = host.AddAsync(1);

        await AssertWaitsForStandbyAsync(server, host, adding);
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task An_administrator_who_cancels_the_wait_causes_no_acknowledgement()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var host = await StartHostAsync(server, "");
        await server.WaitForStandbysAsync();

        var adding = host.AddAsync(1);
        const string cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        await Eventually.IsTrueAsync("a commit to cancel", async () => await server.ExecuteAsync(cancel) is true);

        await AssertWaitsForStandbyAsync(server, host, adding);
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_restart_of_the_primary_causes_no_acknowledgement()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var host = await StartHostAsync(server, "");
        await server.WaitForStandbysAsync();

        // After its restart, the primary shows the record, and no warning has said that the standby lacks it.
        var adding = host.AddAsync(1);
        await Eventually.IsTrueAsync(
            "a commit to wait", async () => await server.ExecuteAsync("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'") is 1);
        await server.KillAsync();
        await server.StartAsync();

        await host.AwaitHealthAsync(HealthStatus.Unhealthy, Unconfirmed);
        await AssertWaitsForStandbyAsync(server, host, adding);
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_standby_that_runs_and_other_warnings_fail_no_write()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var standby = await server.StartStandbyAsync();
        await server.WaitForStandbysAsync();
        await using var host = await StartHostAsync(server, "");
        var term = (await host.StatusAsync()).Term;
        await server.ExecuteAsync(
            """
            CREATE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE WARNING ''audited''; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON journal INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION warn()
            """);

        Assert.Equal(101, await host.AddAsync(1));
        Assert.Equal(term, (await host.StatusAsync()).Term);
    }

    /// <summary>Starts a host whose sum is 100.</summary>
    private static async Task<CountingHost> StartHostAsync(PostgresServer server, string settings)
    {
        var host = new CountingHost(
            (raft, directory) => raft.UsePostgreSql($"{server.ConnectionString};Database=postgres;{settings}", directory));
        await host.StartAsync();
        await host.AddAsync(100);
        return host;
    }

    /// <summary>The write must fail, and so must the replay after it. It applies once when commits stop waiting.</summary>
    private static async Task AssertWaitsForStandbyAsync(PostgresServer server, CountingHost host, Task<long> adding)
    {
        await Eventually.IsTrueAsync(
            "a failed replay", async () => adding.IsCompleted || $"{(await host.StatusAsync()).DownReason}".Contains("replay failed"));
        Assert.False(adding.IsCompleted, "The write has ended, although only the primary has it.");

        await server.WaitForStandbysAsync(waits: false);
        Assert.Equal(101, await adding);
    }
}
