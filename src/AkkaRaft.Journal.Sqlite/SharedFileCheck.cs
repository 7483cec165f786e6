using Akka.Configuration;
using Akka.Configuration.Hocon;
using AkkaRaft.FileSystem;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Refuses a SQLite file that the application uses too. A repair renames the journal, and no other node has the application's data.
/// </summary>
internal static class SharedFileCheck
{
    private const string UriScheme = "file:";

    /// <summary>The query for a table of another user.</summary>
    /// <remarks>Litestream adds tables to the databases that it copies. They hold none of the application's data.</remarks>
    private const string OtherTable =
        """
        SELECT name FROM sqlite_master
        WHERE type = 'table' AND name NOT IN ('journal', 'tags') AND name NOT GLOB 'sqlite_*' AND name NOT GLOB '_litestream_*'
        """;

    /// <summary>Looks for other events and tables in the readable part of the file, and changes nothing.</summary>
    /// <exception cref="RaftJournalException">The file is shared, or cannot be read for another reason than damage.</exception>
    public static void CheckContent(string connectionString, string serverId)
    {
        var file = SqliteFile.NameOf(connectionString);
        if (JournalCopy.SizeOf(file) == 0)
        {
            // SQLite would delete the write-ahead log of an empty database.
            return;
        }

        var actor = TryRead(connectionString, connection => new JournalRows(connection, serverId).OtherActor(sortsBefore: true))
            ?? TryRead(connectionString, connection => new JournalRows(connection, serverId).OtherActor(sortsBefore: false));
        if (actor is not null)
        {
            throw SharedWith(file, $"the persistent actor '{actor}'");
        }

        if (TryRead(connectionString, connection => SqliteFile.Scalar(connection, OtherTable) as string) is { } table)
        {
            throw SharedWith(file, $"the table '{table}'");
        }
    }

    /// <summary>Looks for another plugin on the same file. It may have written nothing yet, or only to the damaged part.</summary>
    /// <exception cref="RaftJournalException">The file is shared.</exception>
    public static void CheckSettings(string file, string plugin, Config config)
    {
        // A named state machine uses a copy of the default section.
        var others = SectionsOn(Path.GetFullPath(file), config.Root, "").Except([plugin, RaftJournal.SqlPlugin]);
        if (others.FirstOrDefault() is { } other)
        {
            throw SharedWith(file, $"the plugin {other}");
        }

        // The application's own adapter would take its events past RaftOnlyAdapter.
        var adapters = config.GetConfig($"{plugin}.event-adapters")?.AsEnumerable().Select(adapter => adapter.Key) ?? [];
        if (adapters.FirstOrDefault(name => name is not ("serializing" or "raft-only")) is { } foreign)
        {
            throw SharedWith(file, $"the actors that use {plugin}.event-adapters.{foreign}");
        }
    }

    /// <inheritdoc cref="ISharedJournalFile.HasLog" />
    public static bool HasLog(string connectionString)
    {
        if (FileOf(connectionString) is not { } file)
        {
            return false;
        }

        // Only a server writes this mark, which also shows a log that is damaged or gone. Early formats had none.
        if (File.Exists(SqliteFile.EndMarkOf(file)))
        {
            return true;
        }

        if (JournalCopy.SizeOf(file) == 0)
        {
            return false;
        }

        try
        {
            using var connection = SqliteFile.OpenExisting(connectionString);
            return new JournalRows(connection, serverId: "").HasRecord();
        }
        catch (SqliteException failure)
        {
            throw SqliteFile.CannotOpen(file, failure);
        }
    }

    public static bool IsOn(string file, string connectionString) => FileNames.PathComparer.Equals(FileOf(connectionString), file);

    private static RaftJournalException SharedWith(string file, string other) => new(
        $"A server needs its SQLite file to itself, but this one shares {file} with {other}. Give the application another plugin on"
        + " another file, move its data there, and select the server's plugin with akka-raft.journal-plugin-id. Remove a section that"
        + " nothing uses.");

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

    private static string? FileOf(string connectionString)
    {
        try
        {
            // SQLite also takes a URI, such as file:raft.db?mode=rw.
            var name = SqliteFile.NameOf(connectionString);
            var path = name.StartsWith(UriScheme, StringComparison.Ordinal) ? name[UriScheme.Length..].Split('?')[0] : name;
            return Path.GetFullPath(path);
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or OverflowException)
        {
            // The connection string is empty, or for another database.
            return null;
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
