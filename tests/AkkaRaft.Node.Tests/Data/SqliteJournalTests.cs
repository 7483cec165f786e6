using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Node.Tests.Data;

/// <summary>The connections and the tables of a SQLite journal.</summary>
public sealed class SqliteJournalTests
{
    private static readonly string[] OwnSchema =
        ["table journal", "table tags", "index journal_uq", "index tags_persistence_id_sequence_nr_idx"];

    [Fact]
    public async Task A_pooled_connection_that_was_left_unsafe_syncs_when_the_journal_uses_it()
    {
        using var folder = new TemporaryFolder();
        var (config, configured) = ConfigFor(folder);
        SqliteFile.Prepare(configured, "writer");
        var connectionString = new SqliteJournalFiles(configured).PooledConnectionString;
        Assert.Equal(0L, Execute(connectionString, "PRAGMA synchronous=OFF; PRAGMA synchronous"));
        Assert.Equal(0L, Execute(connectionString, "PRAGMA synchronous"));

        await WriteOneEventAsync(config, then: () => Assert.Equal(2L, Execute(connectionString, "PRAGMA synchronous")));

        Assert.Equal(1L, ExecuteAndClose(connectionString, "SELECT count(*) FROM journal"));
        Assert.Equal(OwnSchema, FactsOf(folder).Schema);
    }

    [Fact]
    public async Task The_end_mark_is_written_before_a_write_is_confirmed()
    {
        using var folder = new TemporaryFolder();
        var (config, connectionString) = ConfigFor(folder);
        SqliteFile.Prepare(connectionString, "writer");

        await WriteOneEventAsync(config, then: () => Assert.Equal(1, EndMark.Read(SqliteFile.EndMarkOf(SqliteFile.PathIn(folder.Path)))));
    }

    [Fact]
    public async Task The_tables_have_the_columns_that_the_plugin_would_create()
    {
        const string columns = "SELECT group_concat(t.name || '.' || c.name || ' ' || c.\"notnull\", ', ' ORDER BY t.name, c.name)"
            + " FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.name IN ('journal', 'tags')";
        using var ours = new TemporaryFolder();
        using var plugins = new TemporaryFolder();
        SqliteFile.Prepare(ConfigFor(ours).ConnectionString, "writer");

        await WriteOneEventAsync(ConfigFor(plugins).Config, then: () => { }, pluginCreatesTables: true);

        Assert.Equal(
            ExecuteAndClose(ConfigFor(plugins).ConnectionString, columns), ExecuteAndClose(ConfigFor(ours).ConnectionString, columns));
    }

    [Fact]
    public void A_file_that_cannot_be_written_is_refused_at_the_start()
    {
        using var folder = new TemporaryFolder();
        var (_, connectionString) = ConfigFor(folder);
        SqliteFile.Prepare(connectionString, "writer");
        Assert.Equal(("wal", 2L), (FactsOf(folder).JournalMode, (long)ExecuteAndClose(connectionString, "PRAGMA synchronous")!));

        var refusal = Assert.Throws<RaftJournalException>(() => SqliteFile.Prepare($"{connectionString};Mode=ReadOnly", "writer"));

        Assert.Contains("is read-only for this user", refusal.Message);
    }

    [Fact]
    public void A_journal_that_only_journal_plugin_id_names_gets_safe_connections()
    {
        using var folder = new TemporaryFolder();
        var config = ConfigurationFactory.ParseString(
            """
            akka.persistence.journal.plugin = "akka.persistence.journal.inmem"
            akka-raft.journal-plugin-id = "akka.persistence.journal.sql"
            """);

        Assert.NotNull(NodeJournal.Of(config.WithFallback(ConfigFor(folder).Config)).SetupFor([]));
    }

    private static async Task WriteOneEventAsync(Config config, Action then, bool pluginCreatesTables = false)
    {
        var journal = NodeJournal.Of(config);
        journal.Prepare(new ServerId("writer"));
        if (pluginCreatesTables)
        {
            ExecuteAndClose($"Data Source={journal.Files!.Location}", "DROP TABLE journal; DROP TABLE tags");
        }

        // The first write of a process compiles the plugin. Next to other tests, that can exceed the breaker's usual timeout.
        var whole = ConfigurationFactory.ParseString(pluginCreatesTables ? $"{NodeJournal.SqlPlugin}.auto-initialize = on" : "")
            .WithFallback($"{NodeJournal.SqlPlugin}.circuit-breaker.call-timeout = 1m")
            .WithFallback(journal.Settings).WithFallback(config).WithFallback(journal.Defaults);
        var system = ActorSystem.Create("test", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(whole), journal.SetupFor([])));
        try
        {
            var written = new TaskCompletionSource();
            system.ActorOf(Props.Create(() => new Writer(written)));
            await written.Task.WaitAsync(TimeSpan.FromMinutes(1));
            then();
        }
        finally
        {
            await system.Terminate();
            journal.Files!.ClosePool();
        }
    }

    private static (Config Config, string ConnectionString) ConfigFor(TemporaryFolder folder)
    {
        var connectionString = $"Data Source={SqliteFile.PathIn(folder.Path)}";
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka.loglevel = WARNING
            akka.persistence.journal {
              plugin = "akka.persistence.journal.sql"
              sql { provider-name = "SQLite.MS", connection-string = {{HoconText.Quote(connectionString)}} }
            }
            """);
        return (config.WithFallback(Raft.DefaultConfig), connectionString);
    }

    private static SqliteFacts FactsOf(TemporaryFolder folder)
    {
        using var copy = new TemporaryFolder();
        return (SqliteFacts)SqliteCopy.Make(SqliteFile.PathIn(folder.Path), "writer", copy.Path, isInUse: false).Facts!;
    }

    /// <summary>A pool would keep the file open, and Windows could not delete its folder.</summary>
    private static object? ExecuteAndClose(string connectionString, string statement) =>
        Execute($"{connectionString};Pooling=False", statement);

    private static object? Execute(string connectionString, string statement)
    {
        using var connection = new SqliteConnection(connectionString);
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        return command.ExecuteScalar();
    }

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer(TaskCompletionSource written)
        {
            SnapshotPluginId = "akka-raft.no-snapshot-store";
            RecoverAny(_ => { });
            Command<string>(_ => Persist(new TermAndVote(new Term(1), null), _ => written.SetResult()));
            Self.Tell("event");
        }

        public override string PersistenceId => "writer";
    }
}
