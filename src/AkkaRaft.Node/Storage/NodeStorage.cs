using Akka.Configuration;
using AkkaRaft.Journal;
using AkkaRaft.Journal.PostgreSql;

namespace AkkaRaft.Node.Storage;

/// <summary>Holds exclusive access to a node's data directory and journal.</summary>
internal sealed class NodeStorage : IAsyncDisposable
{
    private const string SqlJournal = "akka.persistence.journal.sql";
    private readonly PostgresDatabase? _database;

    private NodeStorage(DataDirectory directory, PostgresDatabase? database)
    {
        Directory = directory;
        _database = database;
        Refusal = database is null ? Task.Delay(Timeout.Infinite) : WithErrorTextAsync(database.Refusal);
    }

    public DataDirectory Directory { get; }

    /// <summary>Fails with a <see cref="NodeException"/> when the journal is no longer safe to write.</summary>
    public Task Refusal { get; }

    public static async Task<NodeStorage> OpenAsync(
        Config config, RaftSettings settings, bool waits, CancellationToken cancellation = default)
    {
        var directory = DataDirectory.Open(
            config.GetString("akkaraft.data-directory"), settings.ClusterId, settings.ServerId.Value);
        try
        {
            var database = await WithErrorTextAsync(OpenJournalAsync(config, settings, directory, waits, cancellation));
            var storage = new NodeStorage(directory, database);
            directory.Name();
            return storage;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    public static string PluginOf(Config config) =>
        config.GetString("akka-raft.journal-plugin-id", "") is { Length: > 0 } own
            ? own
            : config.GetString("akka.persistence.journal.plugin");

    public async ValueTask DisposeAsync()
    {
        if (_database is { } database)
        {
            await database.DisposeAsync();
        }

        Directory.Dispose();
    }

    private static async Task<T> WithErrorTextAsync<T>(Task<T> task)
    {
        await WithErrorTextAsync((Task)task);
        return await task;
    }

    private static async Task WithErrorTextAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (RaftJournalException refusal)
        {
            throw new NodeException(refusal.Message, ExitCodes.Failure, refusal);
        }
    }

    private static async Task<PostgresDatabase?> OpenJournalAsync(
        Config config, RaftSettings settings, DataDirectory directory, bool waits, CancellationToken cancellation)
    {
        var plugin = PluginOf(config);
        switch (plugin)
        {
            case SqlJournal:
                OtherJournal.Refuse(config, settings.ServerId.Value, directory.Path, plugin);
                return await OpenSqlAsync(config, settings, directory, waits, cancellation);
            case RaftLogJournalSettings.Plugin:
                OtherJournal.Refuse(config, settings.ServerId.Value, directory.Path, plugin);
                RaftLogStorage.Open(config, settings.ServerId.Value, isNew: directory.IsNew);
                return null;
            default:
                return null;
        }
    }

    private static async Task<PostgresDatabase?> OpenSqlAsync(
        Config config, RaftSettings settings, DataDirectory directory, bool waits, CancellationToken cancellation)
    {
        var connectionString = config.GetString($"{SqlJournal}.connection-string");
        switch (config.GetString($"{SqlJournal}.provider-name"))
        {
            case "SQLite" or "SQLite.MS":
                SqliteJournal.Open(config, settings.ServerId.Value, isNew: directory.IsNew);
                return null;
            case { } name when name.StartsWith("PostgreSQL", StringComparison.Ordinal):
                return await PostgresDatabase.OpenAsync(
                    new PostgresJournal(SqlJournal, connectionString, settings.ServerId.Value),
                    waits, Console.Error.WriteLine, cancellation);
            case var other:
                throw new NodeException(
                    $"{SqlJournal}.provider-name is '{other}': a node keeps its journal in SQLite (SQLite.MS)"
                        + " or in PostgreSQL (PostgreSQL.15).",
                    ExitCodes.WrongUse);
        }
    }
}
