using AkkaRaft.FileSystem;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Keeps a database and its write-ahead log open, and notices when either is gone. SQLite would go on writing to it.</summary>
/// <remarks>
/// On Unix, a process loses its locks on a file when it closes any handle to that file, for example after copying it. The next tool that
/// reads the database may then take itself for the last user, merge the log, and delete it.
/// <para>
/// A lock on an open file description would prevent that, but exists only on Linux. Noticing the loss also covers files that an operator
/// deletes or moves.
/// </para>
/// </remarks>
internal sealed class OpenDatabase : IDisposable
{
    /// <summary>
    /// A connection that stays open. The pool closes idle connections, and without this one, SQLite would then be right to delete the log.
    /// </summary>
    private readonly SqliteConnection _connection;
    private readonly FileInUse _database;
    private readonly FileInUse _log;

    public OpenDatabase(string connectionString)
    {
        var file = SqliteFile.NameOf(connectionString);
        _connection = SqliteFile.OpenExisting(connectionString);
        try
        {
            SqliteFile.Scalar(_connection, SqliteFile.SyncPragmas);

            // SQLite opens the log at the first read.
            SqliteFile.Scalar(_connection, "PRAGMA schema_version");
            _database = new FileInUse(file);
            _log = new FileInUse(WriteAheadLog.PathOf(file));
        }
        catch
        {
            _connection.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="FileInUse.RequireInPlace" />
    public void RequireInPlace()
    {
        _database.RequireInPlace();
        try
        {
            _log.RequireInPlace();
        }
        catch (FileGoneException)
        {
            // Writes that were acknowledged between the tool's merge and its deletion exist only while this process has the log open.
            SqliteFile.Scalar(_connection, "PRAGMA wal_checkpoint(PASSIVE)");
            throw;
        }
    }

    public void Dispose() => _connection.Dispose();
}
