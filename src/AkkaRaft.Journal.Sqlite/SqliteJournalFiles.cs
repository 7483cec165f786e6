using Akka.Actor;
using AkkaRaft.Storage;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>The database of a SQLite journal, with its write-ahead log and its end mark.</summary>
internal sealed class SqliteJournalFiles(string connectionString) : IJournalFiles
{
    public string Location => SqliteFile.NameOf(connectionString);

    public static SqliteJournalFiles At(string file) => new(new SqliteConnectionStringBuilder { DataSource = file }.ConnectionString);

    public IJournalFiles In(string dataDirectory) => At(SqliteFile.PathIn(dataDirectory));

    public bool Exists(string serverId) => JournalCopy.SizeOf(Location) > 0;

    /// <summary>A missing file has no owner. The check of an existing one names it.</summary>
    public string? OtherOwner(string serverId) => null;

    public IEnumerable<string> PathsOf(string serverId) => [SqliteFile.EndMarkOf(Location), $"{Location}-wal", $"{Location}-shm", Location];

    public JournalCopy Copy(string serverId, string temporary, bool isInUse) => SqliteCopy.Make(Location, serverId, temporary, isInUse);

    /// <summary>The plugin returns each connection to the pool.</summary>
    public Task ClosePluginAsync(ActorSystem system, string plugin, string serverId) => Task.CompletedTask;

    public void ClosePool()
    {
        using var connection = new SqliteConnection(connectionString);
        SqliteConnection.ClearPool(connection);
    }
}
