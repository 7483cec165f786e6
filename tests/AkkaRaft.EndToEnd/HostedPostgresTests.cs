using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Journals;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.EndToEnd;

/// <summary>A server in a generic host, with its journal in PostgreSQL.</summary>
[Trait("Lane", "nightly-postgresql")]
public sealed class HostedPostgresTests
{
    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_host_keeps_its_state_across_a_restart()
    {
        await using var database = await PostgresServer.StartNewAsync();
        await database.ExecuteAsync("CREATE DATABASE akkaraft_only");
        using var folder = new TemporaryFolder();
        await using (var first = HostOf(database, folder))
        {
            await first.StartAsync();
            Assert.Equal(5, (await first.Client.ProposeAsync<long>(5L)).Result);
        }

        await using var second = HostOf(database, folder);
        await second.StartAsync();
        Assert.Equal(5, await second.Client.QueryAsync<long>("sum"));
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task Commits_are_synchronous_whatever_the_database_says_and_a_host_waits_for_its_database()
    {
        await using var database = await PostgresServer.StartNewAsync();
        await database.ExecuteAsync("CREATE DATABASE akkaraft_only");
        await database.ExecuteAsync("CREATE DATABASE akkaraft_node1");
        await database.ExecuteAsync("ALTER SYSTEM SET synchronous_commit = off");
        await database.ExecuteAsync("SELECT pg_reload_conf()");
        using var folder = new TemporaryFolder();
        await using (var cluster = TestCluster.Start(nodes: 1, database.Overrides))
        {
            await AssertSynchronousAsync(database, "akkaraft_node1", () => cluster.SetAsync("colour", "blue"));
        }

        await using (var first = HostOf(database, folder))
        {
            await first.StartAsync();
            await AssertSynchronousAsync(database, "akkaraft_only", () => first.Client.ProposeAsync<long>(5L));
        }

        await database.KillAsync();
        Npgsql.NpgsqlConnection.ClearAllPools();
        await using var second = HostOf(database, folder);
        await second.StartAsync();
        await database.StartAsync();

        await second.Services.GetRequiredService<IRequiredActor<Raft>>().GetAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(10, await second.Client.QueryAsync<long>("sum"));
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_server_whose_directory_is_deleted_acknowledges_nothing_more()
    {
        await using var database = await PostgresServer.StartNewAsync();
        await database.ExecuteAsync("CREATE DATABASE akkaraft_only");
        await using var host = new CountingHost((raft, directory) => raft.UsePostgreSql(database.JournalOf("only"), directory));
        await host.StartAsync();
        await host.AddAsync(1);

        Directory.Delete(host.Directory, recursive: true);

        await host.AssertNextWriteStopsAsync($"{Path.Combine(host.Directory, "lock")} was deleted");
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_database_that_would_lose_writes_is_refused()
    {
        await using var database = await PostgresServer.StartNewAsync();
        await database.ExecuteAsync("CREATE DATABASE akkaraft_only");
        using var folder = new TemporaryFolder();

        await database.ExecuteAsync("CREATE UNLOGGED TABLE journal (ordering bigint)", "akkaraft_only");
        await AssertRefusedAsync("unlogged");
        await database.ExecuteAsync("DROP TABLE journal", "akkaraft_only");

        await database.ExecuteAsync("ALTER SYSTEM SET fsync = off");
        await database.KillAsync();
        await database.StartAsync();
        await AssertRefusedAsync("fsync = off");

        await database.KillAsync();
        database.MakeStandby();
        await database.StartAsync();
        await AssertRefusedAsync("standby");

        async Task AssertRefusedAsync(string why)
        {
            await using var host = HostOf(database, folder);
            Assert.Contains(why, (await Assert.ThrowsAsync<RaftStartException>(() => host.StartAsync())).Message);
        }
    }

    /// <summary>Lets the database record the setting that a write ran with. The first write only waits for the table.</summary>
    private static async Task AssertSynchronousAsync(PostgresServer server, string database, Func<Task> write)
    {
        await write();
        await server.ExecuteAsync(
            "ALTER TABLE journal ADD mode text; ALTER TABLE journal ALTER mode SET DEFAULT current_setting('synchronous_commit')",
            database);
        await write();
        await server.ExecuteAsync(
            "DO $$ BEGIN ASSERT (SELECT bool_and(mode = 'on') FROM journal), 'asynchronous commit'; END $$", database);
    }

    private static TestHost HostOf(PostgresServer database, TemporaryFolder folder) => new(akka => akka.WithRaft<Sum>(raft =>
    {
        raft.ClusterId = "hosted";
        raft.ServerId = "only";
        raft.Members["only"] = "akka://app";
        raft.UsePostgreSql(database.JournalOf("only"), folder.Path);
    }));

    private sealed class Sum() : StateMachine<long, long, string>(0)
    {
        public override (long, object?) Apply(long sum, long amount) => (sum + amount, sum + amount);

        public override object? Query(long sum, string query) => sum;
    }
}
