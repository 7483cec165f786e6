using System.Text;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using AkkaRaft.Storage;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Finds out who else keeps data in a journal's file. A repair must not rename such a file.</summary>
internal static class OtherUsers
{
    /// <summary>The query for a table of another user.</summary>
    /// <remarks>Litestream adds tables to the databases that it copies. They hold none of the application's data.</remarks>
    private const string OtherTable =
        """
        SELECT name FROM sqlite_master
        WHERE type = 'table' AND name NOT IN ('journal', 'tags') AND name NOT GLOB 'sqlite_*' AND name NOT GLOB '_litestream_*'
        """;

    /// <summary>Returns the path of the file that names another user. It stays readable when the database no longer is.</summary>
    public static string NoteOf(string file) => $"{file}-shared";

    /// <summary>Writes that note if the database is shared. Returns whether it is.</summary>
    public static bool Note(string connectionString, string serverId)
    {
        var note = NoteOf(SqliteFile.NameOf(connectionString));
        var other = InFile(connectionString, serverId);
        if (other is not null && JournalCopy.SizeOf(note) == 0)
        {
            using var file = new DurableFile($"{note}.tmp");
            file.Write(Encoding.UTF8.GetBytes(other));
            file.Keep(note);
        }

        return other is not null;
    }

    public static string? InNote(string file) => JournalCopy.SizeOf(NoteOf(file)) > 0 ? File.ReadAllText(NoteOf(file)) : null;

    /// <summary>
    /// Describes another user of the file, or returns null. It looks at the readable part of the file, and changes nothing.
    /// </summary>
    /// <exception cref="RaftJournalException">The file cannot be read for another reason than damage.</exception>
    public static string? InFile(string connectionString, string serverId)
    {
        // SQLite would delete the write-ahead log of an empty database.
        if (JournalCopy.SizeOf(SqliteFile.NameOf(connectionString)) == 0)
        {
            return null;
        }

        var actor = TryRead(connectionString, connection => new JournalRows(connection, serverId).OtherActor(sortsBefore: true))
            ?? TryRead(connectionString, connection => new JournalRows(connection, serverId).OtherActor(sortsBefore: false));
        if (actor is not null)
        {
            return $"the persistent actor '{actor}'";
        }

        var table = TryRead(connectionString, connection => SqliteFile.Scalar(connection, OtherTable) as string);
        return table is null ? null : $"the owner of the table '{table}'";
    }

    /// <summary>Looks for another plugin on the same file. It may have written nothing yet, or only to the damaged part.</summary>
    public static string? InSettings(string file, string plugin, Config config)
    {
        var other = SectionsOn(Path.GetFullPath(file), config.Root, "").FirstOrDefault(section => section != plugin);
        return other is null ? null : $"the plugin {other}";
    }

    private static IEnumerable<string> SectionsOn(string file, HoconValue? section, string path)
    {
        foreach (var (key, value) in section?.GetObject()?.Items ?? [])
        {
            if (key == "connection-string" && IsOn(file, value.GetString()))
            {
                yield return path;
            }

            foreach (var inner in SectionsOn(file, value, path.Length == 0 ? key : $"{path}.{key}"))
            {
                yield return inner;
            }
        }
    }

    private static bool IsOn(string file, string connectionString)
    {
        try
        {
            return Path.GetFullPath(SqliteFile.NameOf(connectionString)) == file;
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException)
        {
            // The connection string is empty, or for another database.
            return false;
        }
    }

    private static string? TryRead(string connectionString, Func<SqliteConnection, string?> read)
    {
        try
        {
            using var connection = SqliteFile.OpenExisting(connectionString);
            return read(connection);
        }
        catch (SqliteException failure) when (SqliteFile.IsDamage(failure))
        {
            // The caller reports the damage.
            return null;
        }
        catch (SqliteException failure)
        {
            throw SqliteFile.CannotOpen(SqliteFile.NameOf(connectionString), failure);
        }
    }
}
