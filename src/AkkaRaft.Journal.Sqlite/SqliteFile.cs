using System.Data.Common;
using AkkaRaft.Storage;
using AkkaRaft.Wire;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Sets up and checks a SQLite journal.</summary>
internal static class SqliteFile
{
    public const string Provider = "SQLite.MS";
    private const long FullSynchronous = 2;

    /// <summary>SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE.</summary>
    private const int NoCheckpointOnClose = 1006;

    /// <summary>SQLite's result codes for a schema that lacks a column, a damaged file, and a file that is not a database.</summary>
    private static readonly int[] DamageCodes = [1, 11, 26];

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
        """;

    public static string PathIn(string directory) => Path.Combine(directory, "raft.db");

    public static string NameOf(string connectionString) => new SqliteConnectionStringBuilder(connectionString).DataSource;

    /// <summary>Returns the path of a journal's <see cref="EndMark"/>, which holds the <c>ordering</c> of the last synced row.</summary>
    public static string EndMarkOf(string file) => $"{file}-end";

    /// <summary>Creates the journal if necessary. Refuses one that is not durable, is damaged, or belongs to another server.</summary>
    public static void Prepare(string connectionString, string serverId)
    {
        var file = NameOf(connectionString);
        if (file.StartsWith("file:", StringComparison.OrdinalIgnoreCase))
        {
            throw new RaftJournalException(
                $"The journal {file} is a URI, whose parameters can turn off locks and syncs. Set Data Source to a plain path.");
        }

        try
        {
            if (new FileInfo(file) is { Exists: true, Length: > 0 })
            {
                Check(connectionString, serverId);
            }
            else
            {
                Create(file);
            }

            var log = WriteAheadLog.PathOf(file);
            PrivateFiles.Restrict([file, log, $"{file}-shm", EndMarkOf(file)]);
            using var connection = new SqliteConnection(connectionString);
            connection.Open();
            Initialize(connection, file);
            WriteAheadLog.Sync(log);
        }
        catch (Exception failure) when (failure is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException($"The journal {file} cannot be opened: {failure.Message}", failure);
        }
    }

    /// <summary>Checks that the journal reaches the row that its <see cref="EndMark"/> names. Returns the problem, or null.</summary>
    public static string? FaultOfEnd(SqliteConnection connection, string file, long synced)
    {
        var last = HasTable(connection) ? LastRow(connection, "ordering") as long? ?? 0 : 0;
        return last < synced
            ? $"it ends at row {last}, but rows up to {synced} were written: {Path.GetFileName(file)}-wal is damaged or missing"
            : null;
    }

    /// <summary>Checks for a lost or damaged last row, which a replay would not notice. Returns the problem, or null.</summary>
    public static string? FaultOfTail(SqliteConnection connection, string serverId)
    {
        var written = Scalar(connection, "SELECT seq FROM sqlite_sequence WHERE name = 'journal'");
        var number = LastRow(connection, "sequence_number");
        var owner = LastRow(connection, "persistence_id");
        var indexed = LastIndexed(connection, serverId);
        var row = LastRow(connection, "ordering");
        if (row is null)
        {
            return written is > 0L ? $"{written} rows were written to it, but it has none" : null;
        }

        if (!Equals(owner, serverId))
        {
            return $"its last row is record {number} of '{owner}', not of '{serverId}'";
        }

        if (written is long && !Equals(written, row))
        {
            return $"{written} rows were written to it, but it ends at row {row} (record {number})";
        }

        if (number is null || !number.Equals(indexed))
        {
            return $"its last row is record {number}, but its index ends with record {indexed ?? "none"}";
        }

        return LastRow(connection, "deleted") is 0L ? null : $"its last record, {number}, is marked as deleted";
    }

    public static object? Scalar(DbConnection connection, string statement, params SqliteParameter[] parameters)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        command.Parameters.AddRange(parameters);
        var value = command.ExecuteScalar();
        return value is DBNull ? null : value;
    }

    private static void Create(string file)
    {
        // SQLite would delete the write-ahead log of an empty database.
        if (WriteAheadLog.HasFrames(WriteAheadLog.PathOf(file)) || EndMark.Read(EndMarkOf(file)) > 0)
        {
            throw new DataDamagedException($"The journal {file} is missing or empty, but its other files show that it had records.");
        }

        // SQLite gives the -wal and -shm files the mode of the database.
        if (!File.Exists(file))
        {
            PrivateFiles.Open(file, FileMode.CreateNew, FileShare.ReadWrite).Dispose();
        }
    }

    /// <summary>Checks an existing journal without changing the database or its write-ahead log.</summary>
    private static void Check(string connectionString, string serverId)
    {
        var file = NameOf(connectionString);
        var synced = EndMark.Read(EndMarkOf(file));
        try
        {
            var fault = WriteAheadLog.FaultOf(WriteAheadLog.PathOf(file)) ?? FaultOfDatabase(connectionString, serverId, synced);
            if (fault is not null)
            {
                throw new DataDamagedException($"The journal {file} is damaged: {fault}.");
            }
        }
        catch (SqliteException failure) when (DamageCodes.Contains(failure.SqliteErrorCode))
        {
            throw new DataDamagedException($"The journal {file} is damaged: {failure.Message}.", failure);
        }
    }

    private static string? FaultOfDatabase(string connectionString, string serverId, long synced)
    {
        var file = NameOf(connectionString);
        using var connection = new SqliteConnection($"{connectionString};Pooling=False");
        connection.Open();

        // By default, closing the connection would merge the readable part of the write-ahead log and delete the rest.
        var result = SQLitePCL.raw.sqlite3_db_config(connection.Handle, NoCheckpointOnClose, 1, out _);
        SqliteException.ThrowExceptionForRC(result, connection.Handle);
        if (!HasTable(connection))
        {
            return FaultOfEnd(connection, file, synced);
        }

        // Unlike quick_check, this also compares each row with the index, which the replay uses.
        var structure = Scalar(connection, "PRAGMA integrity_check(1)");
        if (structure is not "ok")
        {
            return $"{structure}";
        }

        if (LastIndexed(connection, serverId) is null && LastRow(connection, "persistence_id") is string owner && owner != serverId)
        {
            throw new RaftJournalException(
                $"The journal {file} belongs to the server '{owner}'{OfCluster(connection)}, not to '{serverId}'."
                + " Check connection-string and akka-raft.server-id.");
        }

        return FaultOfTail(connection, serverId) ?? FaultOfEnd(connection, file, synced) ?? FaultOfColumns(connection, serverId);
    }

    /// <summary>Checks the columns that a record's checksum does not cover. A replay would blame the serializer's settings.</summary>
    private static string? FaultOfColumns(SqliteConnection connection, string serverId)
    {
        // The replay reports a journal without any record of AkkaRaft, and an unknown manifest that may come from a newer version.
        // One serializer has written all records: that of a single server, or that of a region.
        var query = $"""
            WITH own (serializer) AS (
              SELECT identifier FROM journal WHERE identifier IN ({RaftMessageSerializer.Id}, {JournalRecord.RegionSerializerId}) LIMIT 1)
            SELECT sequence_number FROM own, journal NOT INDEXED
            WHERE persistence_id = @id
              AND (identifier IS NOT serializer OR typeof(manifest) <> 'text' OR manifest NOT GLOB 'j[a-z]'
                OR typeof(message) <> 'blob' OR typeof(created) <> 'integer' OR typeof(writer_uuid) = 'blob')
            LIMIT 1
            """;
        var number = Scalar(connection, query, new SqliteParameter("@id", serverId));
        return number is null ? null : $"record {number} has an invalid column";
    }

    private static bool HasTable(SqliteConnection connection) =>
        Scalar(connection, "SELECT count(*) FROM sqlite_master WHERE name = 'journal'") is 1L;

    private static void Initialize(SqliteConnection connection, string file)
    {
        if (SQLitePCL.raw.sqlite3_db_readonly(connection.Handle, "main") == 1)
        {
            // SQLite opens a read-only file without an error, and fails at the first write.
            throw new RaftJournalException(
                $"The journal {file} is read-only for this user. Give the user write access to the file and its folder.");
        }

        MakeSafe(connection);
        var mode = Scalar(connection, "PRAGMA journal_mode=WAL");

        // Creating the tables takes the write lock, so skip this step if they already exist.
        if (Scalar(connection, "SELECT count(*) FROM sqlite_master WHERE name IN ('journal', 'journal_uq', 'tags')") is not 3L)
        {
            Scalar(connection, $"BEGIN IMMEDIATE; {Tables} COMMIT");
        }

        var synchronous = Scalar(connection, "PRAGMA synchronous");
        if (mode is not "wal" || synchronous is not FullSynchronous)
        {
            throw new RaftJournalException(
                $"The journal {file} would lose writes: it has journal_mode={mode} and synchronous={synchronous}, not wal and 2 (FULL).");
        }
    }

    private static string OfCluster(SqliteConnection connection)
    {
        try
        {
            return Scalar(connection, "SELECT message FROM journal WHERE manifest = 'jo' LIMIT 1") is byte[] record
                ? $" of cluster '{JournalRecord.ClusterOf(record)}'"
                : "";
        }
        catch (Exception failure) when (failure is DataDamagedException or SqliteException)
        {
            // The file belongs to another server. Do not report it as damaged, or this server would try to repair it.
            return "";
        }
    }

    /// <summary>Makes SQLite sync the write-ahead log in each commit on this connection. A pooled one may have any setting.</summary>
    /// <remarks>On macOS, only <c>fullfsync</c> flushes the drive's cache. Other systems ignore it.</remarks>
    public static void MakeSafe(DbConnection connection) => Scalar(connection, "PRAGMA synchronous=FULL; PRAGMA fullfsync=ON");

    private static object? LastRow(SqliteConnection connection, string column) =>
        Scalar(connection, $"SELECT {column} FROM journal NOT INDEXED ORDER BY ordering DESC LIMIT 1");

    private static object? LastIndexed(SqliteConnection connection, string serverId) =>
        Scalar(connection, "SELECT max(sequence_number) FROM journal WHERE persistence_id = @id", new SqliteParameter("@id", serverId));
}
