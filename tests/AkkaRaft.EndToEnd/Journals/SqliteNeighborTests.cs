using Akka.Hosting;
using Akka.Persistence.Sql.Config;
using AkkaRaft.EndToEnd.Disks;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Testing;
using LinqToDB;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>A SQLite journal shares its file or its plugin with others.</summary>
public sealed class SqliteNeighborTests
{
    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_repair_does_not_rename_a_file_with_the_applications_table()
    {
        await using var cluster = new HostCluster(HostCluster.Typed, HostCluster.Sqlite, size: 3);
        var directory = cluster.DirectoryOf(0);
        await cluster.StartAllAsync();
        await cluster.AddAsync(0, "ann");
        NodeData.Execute(directory, "CREATE TABLE orders (amount)");
        await cluster.StopAsync(0);

        NodeData.Execute(directory, "DELETE FROM journal WHERE ordering = (SELECT max(ordering) FROM journal)");

        Assert.Contains("the table 'orders'", await cluster.RefusalAsync(0));
        Assert.Empty(Directory.GetFileSystemEntries(directory, "*.damaged-*"));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_plugin_on_the_journals_file_is_refused_at_the_first_start()
    {
        await using var host = OnSqlite();
        host.After = akka => akka.AddHocon(CartsIn(SqliteFile.PathIn(host.Directory)), HoconAddMode.Append);
        Assert.Contains("raft.db with the plugin akka.persistence.journal.sql", await host.RefusalAsync());

        // This is what the error advises. The settings come last, so the server's defaults must not hide them.
        host.After = akka => akka.AddHocon(CartsIn(Path.Combine(host.Directory, "carts.db")), HoconAddMode.Append);
        await host.StartAsync();

        Assert.Equal(1, await host.AddAsync(1));
        Assert.Equal(2, await Cart.AddAsync(host.System, 2));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_applications_options_and_table_names_never_move_the_log()
    {
        await using var host = OnSqlite();
        await host.StartAsync();
        await host.AddAsync(100);

        host.After = akka => akka.AddSetup(new MultiDataOptionsSetup());
        Assert.Contains("Add that setup before WithRaft", await host.RefusalAsync());
        host.Before = host.After;
        host.After = akka => akka.AddHocon($"{RaftJournal.SqlPlugin}.default.journal.table-name = events", HoconAddMode.Prepend);
        Assert.Contains($"{RaftJournal.SqlPlugin}.default.journal.table-name", await host.RefusalAsync());

        var other = new DataOptions().UseConnectionString(SqliteFile.Provider, $"Data Source={host.Directory}/app.db");
        host.After = akka => akka.AddSetup(new DataOptionsSetup(other));
        await host.StartAsync();
        Assert.Equal(101, await host.AddAsync(1));
    }

    [Fact]
    [Trait("Lane", "nightly-hosts")]
    public async Task A_host_waits_for_a_file_that_a_tool_has_locked_and_its_probe_says_so()
    {
        await using var host = OnSqlite();
        await host.StartAsync();
        await host.AddAsync(100);
        await host.StopAsync();

        using (Hold(host.Directory, "PRAGMA locking_mode=EXCLUSIVE; BEGIN EXCLUSIVE"))
        {
            await host.StartAsync();
            await host.AwaitHealthAsync(HealthStatus.Unhealthy, "database is locked");
        }

        await host.AwaitHealthAsync(HealthStatus.Healthy);
        Assert.Equal(101, await host.AddAsync(1));
    }

    [Fact]
    [Trait("Lane", "nightly-hosts")]
    public async Task A_restarted_server_names_the_write_lock_until_a_write_succeeds()
    {
        await using var host = OnSqlite();
        await host.StartAsync();
        await host.AddAsync(100);

        using var writer = Hold(host.Directory, "BEGIN IMMEDIATE");
        var adding = host.AddAsync(1);
        await host.AwaitHealthAsync(HealthStatus.Unhealthy, "has written nothing since a write to the journal failed: SQLite Error 5");
        Assert.Contains((await host.StatusAsync()).Problems, problem => problem.Kind == ProblemKind.JournalFails);
        await writer.CloseAsync();

        Assert.Equal(101, await adding);
        await host.AwaitHealthAsync(HealthStatus.Healthy);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_long_reader_is_reported_and_the_space_comes_back_without_a_write()
    {
        await using var cluster = TestCluster.Start(nodes: 1);
        await cluster.SetAsync("colour", "blue");

        using (Hold(cluster.DataFolder(0), "BEGIN; SELECT count(*) FROM journal"))
        {
            for (var i = 0; i < 40; i++)
            {
                await cluster.SetAsync("large", new string('v', 1_000_000));
            }

            await Eventually.IsTrueAsync("the warning", async () => (await ProblemsAsync()).Contains(ProblemKind.JournalHoldsSpace));
        }

        await Eventually.IsTrueAsync("the warning to end", async () => !(await ProblemsAsync()).Contains(ProblemKind.JournalHoldsSpace));
        Assert.InRange(new FileInfo($"{cluster.JournalFile(0)}-wal").Length, 0, WriteAheadLog.KeptBytes);

        async Task<IEnumerable<ProblemKind>> ProblemsAsync() =>
            (await cluster.Client.StatusAsync(cluster.Contacts[0])).Problems.Select(problem => problem.Kind);
    }

    [Fact]
    [Trait("Lane", "nightly-hosts")]
    public async Task A_host_has_closed_its_journal_when_its_stop_returns()
    {
        await using var host = OnSqlite();
        await host.StartAsync();
        await host.AddAsync(100);
        var writeAheadLog = $"{SqliteFile.PathIn(host.Directory)}-wal";
        Assert.True(File.Exists(writeAheadLog));

        // Akka 1.5.75 runs these callbacks in reverse order, and WhenTerminated completes after the first.
        host.System.RegisterOnTermination(() => { });
        await host.StopAsync();

        Assert.False(File.Exists(writeAheadLog));
    }

    [Fact]
    [Trait("Lane", "nightly-hosts")]
    public async Task Nothing_is_acknowledged_into_a_log_that_a_tool_has_merged_and_deleted()
    {
        await using var host = OnSqlite();
        var file = SqliteFile.PathIn(host.Directory);
        await host.StartAsync();
        await host.AddAsync(100);

        // Debian 12's sqlite3 does this when it exits, if the host has lost its locks by copying the file.
        Hold(host.Directory, "PRAGMA wal_checkpoint(FULL)").Dispose();
        File.Delete($"{file}-shm");
        File.Delete($"{file}-wal");

        await host.AssertNextWriteStopsAsync("raft.db-wal was deleted");
        await host.StartAsync();
        Assert.Equal(100, await host.AddAsync(0));
    }

    private static CountingHost OnSqlite() => new((raft, directory) => raft.UseSqlite(directory));

    private static string CartsIn(string file) => Cart.JournalOn(SqliteFile.Provider, $"Data Source={file}");

    /// <summary>Runs statements, and keeps their locks until the connection is disposed.</summary>
    private static SqliteConnection Hold(string directory, string statements)
    {
        var connection = new SqliteConnection($"Data Source={SqliteFile.PathIn(directory)};Pooling=False");
        connection.Open();
        SqliteFile.Scalar(connection, statements);
        return connection;
    }
}
