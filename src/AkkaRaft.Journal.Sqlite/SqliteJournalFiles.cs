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

    public IEnumerable<string> PathsOf(string serverId) => [SqliteFile.EndMarkOf(Location), $"{Location}-wal", $"{Location}-shm", Location];

    public JournalCopy Copy(string serverId, string temporary, bool isInUse) => SqliteCopy.Make(Location, serverId, temporary, isInUse);

    public Task ClosePluginAsync(ActorSystem system, RaftSettings server)
    {
        // Without direct writes, only Akka's plugin has connections, and it returns them to the pool.
        var writer = RaftJournal.WriterOf(system, server);
        return writer == server.JournalPluginId ? Task.CompletedTask : new CloseFiles(server.ServerId.Value).SendAsync(system, writer);
    }

    public void ClosePool()
    {
        using var connection = new SqliteConnection(connectionString);
        SqliteConnection.ClearPool(connection);
    }
}
