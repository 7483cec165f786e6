using AkkaRaft.Journal.Sqlite;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Node.Inspection;

internal sealed class SqliteJournalSource : IJournalSource
{
    private const int WriteVersionOffset = 18;
    private const int WriteVersionOfWal = 2;
    private readonly SqliteConnection _connection;
    private readonly string _path;
    private readonly JournalCopy? _copy;

    private SqliteJournalSource(SqliteConnection connection, string path, JournalCopy? copy) =>
        (_connection, _path, _copy) = (connection, path, copy);

    public string Name => Path.GetFileName(_path);

    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "raft.db");

    public static SqliteJournalSource Open(string path, bool isInUse = false)
    {
        JournalCopy? copy = null;
        SqliteConnection? connection = null;
        try
        {
            // SQLite creates no side files for an immutable database, but also ignores its WAL. So if there is a WAL, read a copy. A
            // journal in use is read directly, because a copy could be inconsistent.
            copy = isInUse || JournalCopy.IsSettled(path) ? null : JournalCopy.Of(path);
            var source = copy?.Path ?? (isInUse ? path : new Uri(Path.GetFullPath(path)).AbsoluteUri + "?immutable=1");
            connection = new SqliteConnection(new SqliteConnectionStringBuilder
            {
                DataSource = source,
                Mode = copy is null ? SqliteOpenMode.ReadOnly : SqliteOpenMode.ReadWrite,
                Pooling = false,
            }.ConnectionString);
            connection.Open();
            SqliteFile.MakeSafe(connection);
            return new SqliteJournalSource(connection, path, copy);
        }
        catch (Exception failure) when (failure is SqliteException or IOException or UnauthorizedAccessException)
        {
            connection?.Dispose();
            copy?.Dispose();
            throw new NodeException($"The journal {path} cannot be opened: {failure.Message}", ExitCodes.Failure, failure);
        }
    }

    public JournalFacts? Facts()
    {
        try
        {
            var schema = new List<string>();
            using var command = _connection.CreateCommand();
            command.CommandText = "SELECT type, name FROM sqlite_master WHERE name NOT LIKE 'sqlite_%' ORDER BY type DESC, name";
            using (var reader = command.ExecuteReader())
            {
                while (reader.Read())
                {
                    schema.Add($"{reader.GetValue(0)} {reader.GetValue(1)}");
                }
            }

            return new SqliteFacts(
                new FileInfo(_path).Length,
                JournalCopy.SizeOfLog(_path),
                Number("PRAGMA page_size"),
                IsInWalMode(_path) ? "wal" : "rollback",
                SqliteFacts.LevelOf(Number("PRAGMA synchronous")),
                schema);
        }
        catch (Exception failure) when (failure is SqliteException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public IReadOnlyList<string> FaultsOfFile()
    {
        try
        {
            using var command = _connection.CreateCommand();
            command.CommandText = "PRAGMA integrity_check(20)";
            using var reader = command.ExecuteReader();
            var faults = new List<string>();
            while (reader.Read())
            {
                faults.AddRange(reader.GetString(0).Split('\n').Where(line => line != "ok"));
            }

            return faults;
        }
        catch (SqliteException failure)
        {
            return [failure.Message];
        }
    }

    /// <summary>Bypasses the index, which could hide damaged rows.</summary>
    public IEnumerable<JournalRow> Rows(string serverId) => JournalTable.Rows(_connection, "NOT INDEXED ORDER BY ordering", serverId);

    public string? FaultOfTail(string serverId)
    {
        try
        {
            return JournalTail.Of(_connection, serverId).Fault(serverId);
        }
        catch (SqliteException failure)
        {
            return failure.Message;
        }
    }

    public void Dispose()
    {
        _connection.Dispose();
        _copy?.Dispose();
    }

    /// <summary>Reads the file header, because an immutable connection does not report WAL mode.</summary>
    private static bool IsInWalMode(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        file.Position = WriteVersionOffset;
        return file.ReadByte() == WriteVersionOfWal;
    }

    private long Number(string statement)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = statement;
        return command.ExecuteScalar() is long number ? number : 0;
    }
}
