using System.Data.Common;
using System.Text;
using AkkaRaft.FileSystem;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Sets up and checks a SQLite journal.</summary>
internal static class SqliteFile
{
    public const string Provider = "SQLite.MS";

    /// <summary>
    /// The pragmas that make SQLite sync the write-ahead log in each commit. On macOS, only <c>fullfsync</c> flushes the drive's cache.
    /// </summary>
    public const string SyncPragmas = "PRAGMA synchronous=FULL; PRAGMA fullfsync=ON";

    private const long FullSynchronous = 2;

    /// <summary>
    /// SQLite makes four system calls for each page that passes through its log, so its default of 4 KiB is slow for large records. With
    /// 16 KiB, small writes are slower: each commit writes at least three pages.
    /// </summary>
    private const int PageBytes = 8 * 1024;

    /// <summary>The longest path that SQLite opens on Linux and macOS.</summary>
    private const int MaxUnixPathBytes = 512;

    /// <summary>SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE.</summary>
    private const int NoCheckpointOnClose = 1006;

    private const string Columns =
        "ordering, created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid";

    /// <summary>
    /// The plugin's tables, as its documentation gives them for <c>auto-initialize = off</c>. The plugin itself would take the write lock
    /// at each start. It would also add two indexes that only queries use, and each costs a page write per transaction.
    /// </summary>
    private const string Tables =
        """
        CREATE TABLE IF NOT EXISTS journal (
          ordering INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
          created INTEGER NOT NULL,
          deleted Bit NOT NULL,
          persistence_id NVarChar(255) NOT NULL,
          sequence_number INTEGER NOT NULL,
          message VarBinary NOT NULL,
          manifest NVarChar(500) NULL,
          identifier INTEGER NULL,
          writer_uuid NVarChar(128) NULL);
        CREATE UNIQUE INDEX IF NOT EXISTS journal_uq ON journal (persistence_id, sequence_number);
        CREATE TABLE IF NOT EXISTS tags (
          ordering_id INTEGER NOT NULL,
          tag NVarChar(64) NOT NULL,
          sequence_nr INTEGER NOT NULL,
          persistence_id NVarChar(255) NOT NULL,
          CONSTRAINT PK_tags PRIMARY KEY (ordering_id, tag));
        -- Each trim deletes from this table.
        CREATE INDEX IF NOT EXISTS tags_persistence_id_sequence_nr_idx ON tags (persistence_id, sequence_nr);
        """;

    public static string PathIn(string directory) => RaftJournal.SqliteFileIn(directory);

    public static string NameOf(string connectionString) => new SqliteConnectionStringBuilder(connectionString).DataSource;

    /// <exception cref="RaftConfigurationException">SQLite's driver cannot read the connection string.</exception>
    public static void CheckSyntax(string connectionString)
    {
        try
        {
            _ = NameOf(connectionString);
        }
        catch (Exception cause) when (cause is ArgumentException or FormatException or OverflowException)
        {
            throw new RaftConfigurationException(
                $"The journal's connection-string is not valid for SQLite: {cause.Message} If its path has a semicolon, enclose the path in"
                + " single quotes. For raft.db in the data directory, remove the setting.",
                cause);
        }
    }

    /// <summary>Returns the path of a journal's <see cref="EndMark"/>, which holds the <c>ordering</c> of its last synced record.</summary>
    public static string EndMarkOf(string file) => $"{file}-end";

    /// <summary>Creates the journal if necessary. Refuses one that is not durable, is damaged, or has the data of others.</summary>
    public static void Prepare(string connectionString, string serverId)
    {
        var file = NameOf(connectionString);
        if (file.StartsWith("file:", StringComparison.OrdinalIgnoreCase))
        {
            throw new RaftJournalException(
                $"The journal {file} is a URI, whose parameters can turn off locks and syncs. Set Data Source to a plain path.");
        }

        RequireShortPath(Path.GetFullPath(file));
        try
        {
            // This comes first, so that the checks and SQLite read only what is on disk.
            WriteAheadLog.Sync(WriteAheadLog.PathOf(file));
            if (new FileInfo(file) is { Exists: true, Length: > 0 })
            {
                Check(connectionString, serverId);
                SharedFileCheck.CheckContent(connectionString, serverId);
            }
            else
            {
                Create(connectionString);
            }

            // SQLite gives new -wal and -shm files the mode of the database.
            var log = WriteAheadLog.PathOf(file);
            PrivateFiles.Restrict([file, log, $"{file}-shm", EndMarkOf(file)]);
            using var connection = Open(connectionString);
            Initialize(connection, file);

            // SQLite ignores a failed sync of its directory, which need not be the data directory.
            DiskSync.SyncDirectory(DiskSync.ParentOf(log));
        }
        catch (Exception failure) when (failure is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw CannotOpen(file, failure);
        }
    }

    /// <summary>Returns the error for a journal that cannot be opened. It is transient if the file is locked.</summary>
    /// <remarks>A server waits while another program has locked the file, as it does for a database that is down.</remarks>
    public static RaftJournalException CannotOpen(string file, Exception failure) =>
        new($"The journal {file} cannot be opened: {failure.Message}", failure)
        {
            IsTransient = failure is SqliteException { SqliteErrorCode: raw.SQLITE_BUSY },
        };

    /// <summary>Whether the schema lacks a column, the file is damaged, or it is not a database.</summary>
    public static bool IsDamage(SqliteException failure) =>
        failure.SqliteErrorCode is raw.SQLITE_ERROR or raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB;

    public static SqliteConnection OpenExisting(string connectionString) => Open($"{connectionString};Mode=ReadWrite");

    public static object? Scalar(DbConnection connection, string statement, params SqliteParameter[] parameters)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        command.Parameters.AddRange(parameters);
        var value = command.ExecuteScalar();
        return value is DBNull ? null : value;
    }

    /// <summary>SQLite itself would only say that it is unable to open the file.</summary>
    private static void RequireShortPath(string file)
    {
        var longest = $"{file}-journal";
        var excess = OperatingSystem.IsWindows()
            ? longest.Length - WindowsPath.MaxLength
            : Encoding.UTF8.GetByteCount(longest) - MaxUnixPathBytes;
        if (excess > 0)
        {
            throw new RaftJournalException($"The journal {file} has a path which SQLite cannot open. Make it {excess} characters shorter.");
        }
    }

    private static SqliteConnection Open(string connectionString)
    {
        var connection = new SqliteConnection($"{connectionString};Pooling=False");
        connection.Open();

        // By default, closing the connection would merge the readable part of the write-ahead log and delete the rest.
        SqliteException.ThrowExceptionForRC(raw.sqlite3_db_config(connection.Handle, NoCheckpointOnClose, 1, out _), connection.Handle);
        return connection;
    }

    private static void Create(string connectionString)
    {
        // SQLite would delete the write-ahead log of an empty database. The size comes last, because the application may be creating it.
        var file = NameOf(connectionString);
        var hasOrphanedLog = WriteAheadLog.HasFrames(WriteAheadLog.PathOf(file)) && JournalCopy.SizeOf(file) == 0;
        if (hasOrphanedLog || EndMark.Read(EndMarkOf(file)) > 0)
        {
            throw new DataDamagedException($"The journal {file} is missing or empty, but its other files show that it had records.");
        }

        // Only SQLite may open the file. On Unix, closing a FileStream would release the locks of the application's connections.
        Open($"{connectionString};Mode=ReadWriteCreate").Dispose();
    }

    /// <summary>Checks an existing journal without changing the database or its write-ahead log.</summary>
    private static void Check(string connectionString, string serverId)
    {
        var file = NameOf(connectionString);
        var synced = EndMark.Read(EndMarkOf(file));
        try
        {
            var error = WriteAheadLog.ErrorOf(WriteAheadLog.PathOf(file)) ?? ErrorOfDatabase(connectionString, serverId, synced);
            if (error is not null)
            {
                throw new DataDamagedException($"The journal {file} is damaged: {error}.");
            }
        }
        catch (SqliteException failure) when (IsDamage(failure))
        {
            throw new DataDamagedException($"The journal {file} is damaged: {failure.Message.TrimEnd('.')}.", failure);
        }
    }

    private static string? ErrorOfDatabase(string connectionString, string serverId, long synced)
    {
        var file = NameOf(connectionString);
        using var connection = Open(connectionString);

        // One transaction shows all checks the same rows.
        Scalar(connection, "BEGIN DEFERRED");
        var rows = new JournalRows(connection, serverId);
        if (!rows.HasTable())
        {
            return rows.ErrorOfEnd(file, synced);
        }

        // Unlike quick_check, this also compares each row with the index, which the replay uses.
        var structure = Scalar(connection, "PRAGMA integrity_check(1)");
        if (structure is not "ok")
        {
            return $"{structure}";
        }

        if (synced == 0)
        {
            RequireColumns(connection, file, "journal", Columns);
        }

        if (rows.OtherServer() is { } owner)
        {
            throw new RaftJournalException(
                $"The journal {file} belongs to the server {owner}, not to '{serverId}'. Check connection-string and akka-raft.server-id.");
        }

        return rows.ErrorOfEnd(file, synced) ?? rows.ErrorOfColumns();
    }

    /// <summary>Throws if a table lacks one of the columns.</summary>
    /// <remarks>Until this server has written to it, a table with other columns is not damaged. It belongs to the application.</remarks>
    private static void RequireColumns(SqliteConnection connection, string file, string table, string columns)
    {
        try
        {
            Scalar(connection, $"SELECT {columns} FROM {table} LIMIT 0");
        }
        catch (SqliteException failure) when (failure.SqliteErrorCode == raw.SQLITE_ERROR)
        {
            throw new RaftJournalException(
                $"{file} has a table '{table}' with other columns: {failure.Message} Give this server a directory of its own.", failure);
        }
    }

    private static void Initialize(SqliteConnection connection, string file)
    {
        if (raw.sqlite3_db_readonly(connection.Handle, "main") == 1)
        {
            // SQLite opens a read-only file without an error, and fails at the first write.
            throw new RaftJournalException(
                $"The journal {file} is read-only for this user. Give the user write access to the file and its folder.");
        }

        Scalar(connection, SyncPragmas);

        // This affects only a new file, and must come before its first write.
        Scalar(connection, $"PRAGMA page_size={PageBytes}");
        var mode = Scalar(connection, "PRAGMA journal_mode=WAL");

        // Creating the tables takes the write lock, so skip this step if they already exist.
        if (Scalar(connection, "SELECT count(*) FROM sqlite_master WHERE name IN ('journal', 'journal_uq', 'tags')") is not 3L)
        {
            if (Scalar(connection, "SELECT count(*) FROM pragma_table_info('tags')") is > 0L)
            {
                RequireColumns(connection, file, "tags", "persistence_id, sequence_nr");
            }

            Scalar(connection, $"BEGIN IMMEDIATE; {Tables} COMMIT");
        }

        var synchronous = Scalar(connection, "PRAGMA synchronous");
        if (mode is not "wal" || synchronous is not FullSynchronous)
        {
            throw new RaftJournalException(
                $"The journal {file} would lose writes: it has journal_mode={mode} and synchronous={synchronous}, not wal and 2 (FULL).");
        }
    }
}
