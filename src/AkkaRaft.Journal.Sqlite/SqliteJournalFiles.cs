using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.FileSystem;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>The database of a SQLite journal, with its write-ahead log and its end mark.</summary>
#pragma warning disable CA1001 // ClosePool closes the mark, and the files can be prepared again.
internal sealed class SqliteJournalFiles(string connectionString) : IJournalFiles, ISharedJournalFile
#pragma warning restore CA1001
{
    private readonly Lock _gate = new();

    /// <summary>A second lock, so that a long checkpoint does not block <see cref="MarkEnd"/>.</summary>
    private readonly Lock _maintenance = new();

    /// <summary>The journal's end mark. It stays open, so that a write needs no free file descriptor.</summary>
    private EndMark? _mark;
    private long _marked;

    /// <summary>Keeps the database open. Null until the first transaction after the check has ended.</summary>
    private OpenDatabase? _open;

    /// <summary>
    /// The server's id; null until the journal has been checked. An earlier write must not change the mark, which may prove damage.
    /// </summary>
    private string? _serverId;

    public string Location => SqliteFile.NameOf(connectionString);

    /// <summary>
    /// The plugin's connection string. It never creates a missing file. Each text has its own pool, so the application's connections to the
    /// same file cannot leave their pragmas here. Without a pool, each write would end with a checkpoint.
    /// </summary>
    public string PooledConnectionString { get; } = $"{connectionString};Mode=ReadWrite;Cache=Private;Pooling=True";

    public PreparedStatements Statements { get; } = new();

    public static SqliteJournalFiles At(string file) => new(new SqliteConnectionStringBuilder { DataSource = file }.ConnectionString);

    public bool Is(string path) => SharedFileCheck.IsOn(path, connectionString);

    public bool HasLog() => SharedFileCheck.HasLog(connectionString);

    /// <summary>Calls <see cref="SqliteFile.Prepare"/>. From then on, each write updates the end mark.</summary>
    public void Prepare(string serverId)
    {
        SqliteFile.Prepare(connectionString, serverId);
        lock (_gate)
        {
            _serverId = serverId;
        }
    }

    /// <summary>Throws if the open database or its log is gone. Call this before a connection is opened.</summary>
    /// <remarks>A new connection would combine the index of a deleted log with a new log, and could damage the database.</remarks>
    /// <exception cref="FileGoneException">The database or its log is gone.</exception>
    public void RequireInPlace()
    {
        lock (_gate)
        {
            _open?.RequireInPlace();
        }
    }

    /// <summary>Marks the server's last row.</summary>
    /// <exception cref="FileGoneException">The transaction may have gone into a deleted file. The mark does not count it.</exception>
    public void MarkEnd(SqliteConnection connection)
    {
        lock (_gate)
        {
            if (_serverId is not null)
            {
                _open ??= new OpenDatabase(connectionString);
                _open.RequireInPlace();
            }

            var last = _serverId is null ? 0 : new JournalRows(connection, _serverId).LastOrdering(Statements);
            if (last < _marked)
            {
                throw new DataDamagedException(
                    $"The journal {Location} has lost records while in use: it ends at row {last}, but rows up to {_marked} were written.");
            }

            if (last > _marked)
            {
                _mark ??= new EndMark(SqliteFile.EndMarkOf(Location));
                _mark.Write(last);
                _marked = last;
            }
        }
    }

    public IJournalFiles In(string dataDirectory) => At(SqliteFile.PathIn(dataDirectory));

    public bool Exists(string serverId) => JournalCopy.SizeOf(Location) > 0;

    /// <summary>Returns null. A missing file has no owner, and the check of an existing one names its owner.</summary>
    public string? OtherOwner(string serverId) => null;

    public void RefuseShared(string serverId, string plugin, Config config)
    {
        SharedFileCheck.CheckSettings(Location, plugin, config);
        SharedFileCheck.CheckContent(connectionString, serverId);
    }

    public string? FindBrokenWrite(string serverId)
    {
        var log = WriteAheadLog.PathOf(Location);
        return WriteAheadLog.BrokenWriteOf(log) is { } offset ? $"at byte {offset} of {log}" : null;
    }

    public IEnumerable<string> PathsOf(string serverId) => [SqliteFile.EndMarkOf(Location), $"{Location}-wal", $"{Location}-shm", Location];

    public JournalCopy Copy(string serverId, string temporary, bool isInUse) => SqliteCopy.Make(Location, serverId, temporary, isInUse);

    public string? Maintain()
    {
        using var scope = _maintenance.EnterScope();
        if (_serverId is null)
        {
            // After ClosePool, the files may be renamed or have another owner.
            return null;
        }

        try
        {
            RequireInPlace();
            return ReclaimSpace();
        }
        catch (Exception failure) when (failure is RaftJournalException or SqliteException or IOException or UnauthorizedAccessException)
        {
            return $"the maintenance of {Location} has failed: {failure.Message}";
        }
    }

    /// <summary>Does nothing, because the plugin returns each connection to the pool.</summary>
    public Task ClosePluginAsync(ActorSystem system, string plugin, string serverId) => Task.CompletedTask;

    public void ClosePool()
    {
        using var scope = _maintenance.EnterScope();
        lock (_gate)
        {
            Statements.Clear();

            // The pool's connections close after this one, so that the last of them merges the log, even a deleted one.
            _open?.Dispose();
            _open = null;
            _mark?.Dispose();
            _mark = null;
            _marked = 0;
            _serverId = null;
        }

        using var connection = new SqliteConnection(PooledConnectionString);
        SqliteConnection.ClearPool(connection);
    }

    /// <summary>Tries to shrink a large write-ahead log. Returns a problem if it stays far too large, or null.</summary>
    /// <remarks>SQLite shrinks its write-ahead log only in a write, and a server with a full disk writes nothing.</remarks>
    private string? ReclaimSpace()
    {
        const long unusual = 2 * WriteAheadLog.KeptBytes;
        var log = WriteAheadLog.PathOf(Location);
        if (JournalCopy.SizeOf(log) > WriteAheadLog.KeptBytes)
        {
            TryCheckpoint();
        }

        return JournalCopy.SizeOf(log) > unusual
            ? $"{log} has grown beyond {unusual >> 20} MiB. It shrinks once no other connection keeps a transaction open on the journal"
            : null;
    }

    /// <summary>Copies the write-ahead log into the database and truncates it, unless a reader is in the way.</summary>
    /// <remarks>The connection has no busy timeout. If it waited for a reader, it would block all writes meanwhile.</remarks>
    private void TryCheckpoint()
    {
        using var connection = SqliteFile.OpenExisting(connectionString);
        SqliteFile.Scalar(connection, SqliteFile.SyncPragmas);

        // The first checkpoint does the copying, because it takes no write lock.
        SqliteFile.Scalar(connection, "PRAGMA wal_checkpoint(PASSIVE)");
        SqliteFile.Scalar(connection, "PRAGMA wal_checkpoint(TRUNCATE)");
    }
}
