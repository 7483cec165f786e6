using Akka.Hosting;
using Akka.Persistence.Sql.Config;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using LinqToDB;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>A journal in PostgreSQL lives next to the application's data, under an administrator's limits and permissions.</summary>
public sealed class PostgresNeighborTests
{
    private const string Provider = "PostgreSQL.15";

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "ci")]
    public async Task The_applications_DataOptionsSetup_does_not_move_the_log()
    {
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        await host.StartAsync();
        await host.AddAsync(100);
        await server.ExecuteAsync("CREATE DATABASE akkaraft_app");

        host.After = akka => akka.AddSetup(new DataOptionsSetup(new DataOptions().UseConnectionString(Provider, server.JournalOf("app"))));
        await host.StartAsync();

        Assert.Equal(101, await host.AddAsync(1));
        host.After = akka => akka.AddSetup(new MultiDataOptionsSetup());
        Assert.Contains("Add that setup before WithRaft", await host.RefusalAsync());
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "ci")]
    public async Task A_write_commits_without_a_restart_after_the_database_has_closed_idle_connections()
    {
        await using var server = await StartServerAsync();
        await server.ExecuteAsync("ALTER ROLE raft SET idle_session_timeout = '3s'");
        await using var host = HostOn(server);
        await host.StartAsync();
        await host.AddAsync(100);
        var term = (await host.StatusAsync()).Term;

        await Eventually.IsTrueAsync(
            "the timeout", async () => await server.ExecuteAsync("SELECT count(*) FROM pg_stat_activity WHERE usename = 'raft'") is 0L);

        // A server that restarts has to win a new term.
        Assert.Equal(101, await host.AddAsync(1));
        Assert.Equal(term, (await host.StatusAsync()).Term);
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task A_server_that_has_had_a_log_refuses_an_empty_one()
    {
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        await host.StartAsync();
        await host.AddAsync(100);
        await host.StopAsync();

        await server.ExecuteAsync("CREATE SCHEMA other AUTHORIZATION raft; ALTER ROLE raft SET search_path = other");
        NpgsqlConnection.ClearAllPools();
        Assert.Contains("The journal has no records of 'only', but the data directory", await host.RefusalAsync());

        await server.ExecuteAsync("ALTER ROLE raft RESET search_path");
        NpgsqlConnection.ClearAllPools();
        await host.StartAsync();
        Assert.Equal(101, await host.AddAsync(1));
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task Missing_permissions_are_refused_with_the_statements_that_grant_them()
    {
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        await server.ExecuteAsync("REVOKE ALL ON SCHEMA public FROM raft, public");
        Assert.Contains("grant USAGE", await host.RefusalAsync());
        await server.ExecuteAsync("GRANT USAGE ON SCHEMA public TO raft");
        await FollowAdviceAsync();
        await host.AddAsync(100);
        await host.StopAsync();

        await server.ExecuteAsync("REASSIGN OWNED BY raft TO akkaraft; REVOKE CREATE ON SCHEMA public FROM raft");
        await FollowAdviceAsync();

        await host.CauseTrimAsync();
        await AwaitTrimAsync(server);
        Assert.Equal(105, await host.AddAsync(1));

        async Task FollowAdviceAsync()
        {
            await server.ExecuteAsync((await host.RefusalAsync()).Split("Run: ")[1]);
            await host.StartAsync();
        }
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task A_revoked_right_shows_in_the_status_and_the_probe_until_it_is_granted_again()
    {
        const string denied = "permission denied for table journal";
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        await host.StartAsync();

        await server.ExecuteAsync("REVOKE DELETE ON journal FROM raft");
        await host.CauseTrimAsync();
        await host.AwaitHealthAsync(HealthStatus.Degraded, denied);
        Assert.Equal(ProblemKind.JournalNotTrimmed, Assert.Single((await host.StatusAsync()).Problems).Kind);
        await server.ExecuteAsync("GRANT DELETE ON journal TO raft");
        await AwaitTrimAsync(server);
        await host.AwaitHealthAsync(HealthStatus.Healthy);

        await server.ExecuteAsync("REVOKE INSERT ON journal FROM raft");
        var adding = host.AddAsync(1);
        await host.AwaitHealthAsync(HealthStatus.Unhealthy, denied);
        await Eventually.IsTrueAsync("the cause in the status", async () => $"{(await host.StatusAsync()).DownReason}".Contains(denied));
        await server.ExecuteAsync("GRANT INSERT ON journal TO raft");
        Assert.Equal(5, await adding);
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task A_server_starts_and_writes_during_a_dump()
    {
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        await host.StartAsync();
        await host.AddAsync(100);
        await using var dump = new NpgsqlConnection($"{server.ConnectionString};Database=postgres;Pooling=false");
        await dump.OpenAsync();
        await using var locking = new NpgsqlCommand("BEGIN; LOCK TABLE journal, tags IN ACCESS SHARE MODE", dump);
        await locking.ExecuteNonQueryAsync();

        await host.StartAsync();

        Assert.Equal(101, await host.AddAsync(1));
    }

    [TheoryWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_applications_plugin_can_share_the_tables(bool createsThem)
    {
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        host.Before = akka => akka.AddHocon(Cart.JournalOn(Provider, JournalOf(server)), HoconAddMode.Prepend)
            .WithActors((system, _) => createsThem ? Cart.AddAsync(system, 0) : Task.CompletedTask);
        await host.StartAsync();
        await Cart.AddAsync(host.System, 5);
        await host.CauseTrimAsync();
        await AwaitTrimAsync(server);

        await host.StartAsync();

        Assert.Equal(5, await Cart.AddAsync(host.System, 0));
        Assert.Equal(5, await host.AddAsync(1));
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task Another_table_of_the_same_name_is_refused_and_a_schema_avoids_it()
    {
        await using var server = await StartServerAsync();
        await server.ExecuteAsync("CREATE TABLE tags (name text); CREATE SCHEMA own AUTHORIZATION raft");
        await using var refused = HostOn(server);
        Assert.Contains("Search Path", await refused.RefusalAsync());

        await using var host = HostOn(server, "Search Path=own");
        await host.StartAsync();

        Assert.Equal(1, await host.AddAsync(1));
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task A_server_that_reconnects_to_an_older_copy_writes_nothing_to_it()
    {
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        await host.StartAsync();
        await host.AddAsync(100);

        // The lock waits for a write that is in progress.
        await server.ExecuteAsync(
            """
            BEGIN;
            LOCK journal;
            DELETE FROM journal WHERE sequence_number > 2;
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'raft';
            COMMIT
            """);
        var adding = host.AddAsync(1);

        await host.AwaitHealthAsync(HealthStatus.Unhealthy, "has lost records while in use");
        Assert.False(adding.IsCompletedSuccessfully);
        Assert.Equal(2L, await server.ExecuteAsync("SELECT count(*) FROM journal"));
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task One_connection_is_enough_for_writes_and_trims()
    {
        await using var server = await StartServerAsync();
        await using var host = HostOn(server);
        host.Before = akka => akka.AddHocon("akka-raft.snapshot-entries = 20", HoconAddMode.Prepend);
        await host.StartAsync();
        await host.AddAsync(0);
        var term = (await host.StatusAsync()).Term;
        await server.ExecuteAsync("ALTER ROLE raft CONNECTION LIMIT 1");

        for (var sum = 1; sum <= 300; sum++)
        {
            Assert.Equal(sum, await host.AddAsync(1));
        }

        await AwaitTrimAsync(server);
        var status = await host.StatusAsync();
        Assert.Equal(term, status.Term);
        Assert.Empty(status.Problems);
    }

    private static async Task<PostgresServer> StartServerAsync()
    {
        var server = await PostgresServer.StartNewAsync();
        await server.ExecuteAsync("CREATE USER raft; GRANT CREATE ON SCHEMA public TO raft");
        return server;
    }

    private static string JournalOf(PostgresServer server) => $"{server.ConnectionString};Username=raft;Database=postgres";

    private static CountingHost HostOn(PostgresServer server, string more = "") =>
        new((raft, directory) => raft.UsePostgreSql($"{JournalOf(server)};{more}", directory));

    private static Task AwaitTrimAsync(PostgresServer server) =>
        Eventually.IsTrueAsync("a trim", async () => await server.ExecuteAsync("SELECT bool_or(deleted) FROM journal") is true);
}
