using System.Data.Common;
using LinqToDB;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Makes a SQLite file durable. Pooled connections keep earlier settings, so each is configured when it opens.</summary>
internal static class SqliteFile
{
    private const long FullSynchronous = 2;
    private const string Healthy = "ok";

    /// <summary>SQLite's result codes for a file that is damaged, or is not a database.</summary>
    private static readonly int[] DamageCodes = [11, 26];

    /// <summary>The plugin's tables without two unused indexes, each of which would cost a page write per transaction.</summary>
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

    public static void Prepare(string connectionString)
    {
        var file = NameOf(connectionString);
        try
        {
            using var connection = new SqliteConnection(connectionString);
            connection.Open();
            if (SQLitePCL.raw.sqlite3_db_readonly(connection.Handle, "main") == 1)
            {
                // SQLite opens such a file without an error, and fails at the first write.
                throw new RaftJournalException(
                    $"The journal {file} is read-only for this user. Give the user write access to the file and its folder.");
            }

            MakeSafe(connection);
            var mode = (string?)Scalar(connection, "PRAGMA journal_mode=WAL");
            if (NeedsTables(connection))
            {
                Scalar(connection, $"BEGIN IMMEDIATE; {Tables} COMMIT");
            }

            var synchronous = (long?)Scalar(connection, "PRAGMA synchronous");
            if (mode != "wal" || synchronous != FullSynchronous)
            {
                throw new RaftJournalException(
                    $"The journal {file} would lose writes: SQLite gives journal_mode={mode} and synchronous={synchronous},"
                    + " not wal and 2 (FULL).");
            }
        }
        catch (SqliteException failure)
        {
            throw FailureOf(file, failure);
        }
    }

    public static void Check(string connectionString, string serverId)
    {
        var file = NameOf(connectionString);
        try
        {
            using var connection = new SqliteConnection(connectionString);
            connection.Open();
            var tail = JournalTail.Of(connection, serverId);
            if (tail.OtherOwner is { } owner && owner != serverId)
            {
                throw new RaftJournalException(
                    $"The journal {file} belongs to the server '{owner}'{OfCluster(connection)}, not to '{serverId}'."
                    + " Check connection-string and akka-raft.server-id.");
            }

            var fault = tail.Fault(serverId) ?? Scalar(connection, "PRAGMA quick_check(1)") as string;
            if (fault != Healthy)
            {
                throw new DataDamagedException($"The journal {file} is damaged: {fault}.");
            }
        }
        catch (SqliteException failure)
        {
            throw FailureOf(file, failure);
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
            // Reporting damage would make this node repair another node's file.
            return "";
        }
    }

    private static Exception FailureOf(string file, SqliteException failure) => DamageCodes.Contains(failure.SqliteErrorCode)
        ? new DataDamagedException($"The journal {file} is damaged: {failure.Message}.", failure)
        : new RaftJournalException($"The journal {file} cannot be opened: {failure.Message}", failure);

    public static DataOptions OptionsOf(string provider, string connectionString) =>
        new DataOptions().UseConnectionString(provider, connectionString).UseAfterConnectionOpened(MakeSafe, MakeSafeAsync);

    /// <summary>Makes SQLite sync the write-ahead log in each commit on this connection.</summary>
    public static void MakeSafe(DbConnection connection) => Scalar(connection, "PRAGMA synchronous=FULL");

    public static string NameOf(string connectionString) => new SqliteConnectionStringBuilder(connectionString).DataSource;

    private static Task MakeSafeAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        MakeSafe(connection);
        return Task.CompletedTask;
    }

    /// <summary>Checked first because creating the tables takes the write lock.</summary>
    private static bool NeedsTables(SqliteConnection connection) =>
        (long?)Scalar(connection, "SELECT count(*) FROM sqlite_master WHERE name IN ('journal', 'journal_uq', 'tags')") != 3;

    private static object? Scalar(DbConnection connection, string statement)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        return command.ExecuteScalar();
    }
}
