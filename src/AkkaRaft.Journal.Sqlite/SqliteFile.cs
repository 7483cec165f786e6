using System.Data.Common;
using LinqToDB;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Sets up and checks a SQLite journal. Reconfigures each connection on open, because a pooled one keeps old settings.</summary>
internal static class SqliteFile
{
    public const string Provider = "SQLite.MS";
    private const long FullSynchronous = 2;

    /// <summary>SQLite's result codes for a file that is damaged, or is not a database.</summary>
    private static readonly int[] DamageCodes = [11, 26];

    /// <summary>Creates the plugin's tables. It omits two unused indexes, which would each cost a page write per transaction.</summary>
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

    /// <summary>Creates the journal if necessary. Refuses one that is not durable, is damaged, or belongs to another server.</summary>
    public static void Prepare(string connectionString, string serverId)
    {
        var file = NameOf(connectionString);
        try
        {
            using var connection = new SqliteConnection(connectionString);
            connection.Open();
            Initialize(connection, file);
            if (LastIndexed(connection, serverId) is null && LastRow(connection, "persistence_id") is string owner && owner != serverId)
            {
                throw new RaftJournalException(
                    $"The journal {file} belongs to the server '{owner}'{OfCluster(connection)}, not to '{serverId}'."
                    + " Check connection-string and akka-raft.server-id.");
            }

            if ((FaultOfTail(connection, serverId) ?? Scalar(connection, "PRAGMA quick_check(1)")) is var fault and not "ok")
            {
                throw new DataDamagedException($"The journal {file} is damaged: {fault}.");
            }
        }
        catch (SqliteException failure)
        {
            throw DamageCodes.Contains(failure.SqliteErrorCode)
                ? new DataDamagedException($"The journal {file} is damaged: {failure.Message}.", failure)
                : new RaftJournalException($"The journal {file} cannot be opened: {failure.Message}", failure);
        }
    }

    /// <summary>Checks for a lost or damaged last row, which a replay would not notice. Returns the problem, or null.</summary>
    public static string? FaultOfTail(SqliteConnection connection, string serverId)
    {
        var written = Scalar(connection, "SELECT seq FROM sqlite_sequence WHERE name = 'journal'");
        var number = LastRow(connection, "sequence_number");
        var owner = LastRow(connection, "persistence_id");
        var indexed = LastIndexed(connection, serverId);
        return LastRow(connection, "ordering") switch
        {
            null => written is > 0L ? $"{written} rows were written to it, but it has none" : null,
            _ when !Equals(owner, serverId) => $"its last row is record {number} of '{owner}', not of '{serverId}'",
            var row when written is long && !Equals(written, row) =>
                $"{written} rows were written to it, but it ends at row {row} (record {number})",
            _ when number is null || !number.Equals(indexed) =>
                $"its last row is record {number}, but its index ends with record {indexed ?? "none"}",
            _ => LastRow(connection, "deleted") is 0L ? null : $"its last record, {number}, is marked as deleted",
        };
    }

    public static DataOptions OptionsOf(string provider, string connectionString) =>
        new DataOptions().UseConnectionString(provider, connectionString).UseAfterConnectionOpened(MakeSafe, (connection, _) =>
        {
            MakeSafe(connection);
            return Task.CompletedTask;
        });

    public static object? Scalar(DbConnection connection, string statement, params SqliteParameter[] parameters)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        command.Parameters.AddRange(parameters);
        return command.ExecuteScalar() is var value and not DBNull ? value : null;
    }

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
                ? $" of cluster '{Wire.JournalRecord.ClusterOf(record)}'"
                : "";
        }
        catch (Exception failure) when (failure is DataDamagedException or SqliteException)
        {
            // The file belongs to another server. Do not report it as damaged, or this server would try to repair it.
            return "";
        }
    }

    /// <summary>Makes SQLite sync the write-ahead log in each commit on this connection.</summary>
    private static void MakeSafe(DbConnection connection) => Scalar(connection, "PRAGMA synchronous=FULL");

    private static object? LastRow(SqliteConnection connection, string column) =>
        Scalar(connection, $"SELECT {column} FROM journal NOT INDEXED ORDER BY ordering DESC LIMIT 1");

    private static object? LastIndexed(SqliteConnection connection, string serverId) =>
        Scalar(connection, "SELECT max(sequence_number) FROM journal WHERE persistence_id = @id", new SqliteParameter("@id", serverId));
}
