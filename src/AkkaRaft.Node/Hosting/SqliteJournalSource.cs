using AkkaRaft.Journal.Sqlite;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Node.Hosting;

/// <summary>Reads a node's journal in its SQLite file.</summary>
internal sealed class SqliteJournalSource : IJournalSource
{
    private const int WriteVersionOffset = 18;
    private const int WriteVersionOfWal = 2;
    private readonly SqliteConnection _connection;
    private readonly string _path;

    /// <summary>The copy that is read in the place of the file, or null.</summary>
    private readonly JournalCopy? _copy;

    private SqliteJournalSource(SqliteConnection connection, string path, JournalCopy? copy) =>
        (_connection, _path, _copy) = (connection, path, copy);

    /// <inheritdoc />
    public string Name => Path.GetFileName(_path);

    /// <summary>The journal's path within a data directory.</summary>
    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "raft.db");

    /// <summary>Opens a journal, and leaves nothing behind beside it.</summary>
    /// <param name="path">The file.</param>
    /// <param name="isInUse">Whether a node has it open; SQLite's own files are there then, and a copy might mix two states.</param>
    /// <exception cref="NodeException">It is no SQLite file.</exception>
    public static SqliteJournalSource Open(string path, bool isInUse = false)
    {
        JournalCopy? copy = null;
        SqliteConnection? connection = null;
        try
        {
            // SQLite makes no files beside one that it takes for immutable. It does not read a write-ahead log then, and to read one it
            // makes files: of a journal with a log, a copy is read.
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

    /// <inheritdoc />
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

    /// <summary>What SQLite finds wrong with the file itself.</summary>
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

    /// <summary>
    /// All records that the table itself has, in the order in which they were written: its index leads past what was damaged in it.
    /// </summary>
    /// <exception cref="SqliteException">The journal is so damaged that it cannot be read further.</exception>
    public IEnumerable<JournalRow> Rows(string serverId) => JournalTable.Rows(_connection, "NOT INDEXED ORDER BY ordering", serverId);

    /// <summary>What the table's end says against the last record of a server; see <see cref="JournalTail"/>.</summary>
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

    /// <inheritdoc />
    public void Dispose()
    {
        _connection.Dispose();
        _copy?.Dispose();
    }

    /// <summary>Read from the file's head, as a connection to a file that is taken for immutable knows of no log.</summary>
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
