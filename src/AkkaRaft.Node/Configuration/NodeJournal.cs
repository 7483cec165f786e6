using Akka.Configuration;
using AkkaRaft.Data;
using AkkaRaft.Journal.Files;
using AkkaRaft.Journal.PostgreSql;
using AkkaRaft.Journal.Sqlite;

namespace AkkaRaft.Node.Configuration;

/// <summary>Translates a node's file into the <see cref="RaftJournal"/> that a host would select in code.</summary>
internal static class NodeJournal
{
    public const string SqlPlugin = "akka.persistence.journal.sql";

    private const string LogPlugin = RaftLogJournalSettings.Plugin;
    private const string OwnKey = "akka-raft.journal-plugin-id";

    /// <exception cref="RaftConfigurationException">The database is neither SQLite nor PostgreSQL.</exception>
    /// <exception cref="ConfigurationException">A setting of the raft-log is invalid.</exception>
    public static RaftJournal Of(Config config) => (config.GetString(KeyOfPlugin(config)) ?? "") switch
    {
        LogPlugin => new FilesRaftJournal(new RaftLogFiles(RaftLogJournalSettings.Of(config.GetConfig(LogPlugin)).Directory)),
        SqlPlugin => InDatabase(config).Under(SqlPlugin),
        var other => new RaftJournal(other, Config.Empty, Config.Empty),
    };

    /// <summary>The usual places of a journal, and those that the sections of the other plugins name.</summary>
    public static IReadOnlyList<OtherJournal> OthersOf(Config config, DataDirectory directory)
    {
        // Another plugin may keep its files under any name.
        if (directory.Journal.Plugin is not (SqlPlugin or LogPlugin))
        {
            return [];
        }

        var forSqlite = $"Set {KeyOfPlugin(config)} to {SqlPlugin}, and name that file in its connection-string";
        var forRaftLog = $"Set {KeyOfPlugin(config)} to {LogPlugin}, and its directory to the parent of that folder";
        List<OtherJournal> others = [.. directory.KnownJournals(forSqlite, forRaftLog)];
        if (SqliteFileOf(config) is { Length: > 0 } file)
        {
            others.Add(new OtherJournal(file, forSqlite));
        }

        if (config.GetString($"{LogPlugin}.directory") is { Length: > 0 } folder)
        {
            others.Add(new OtherJournal(LogFolder.Of(folder, directory.Owner.Server), forRaftLog));
        }

        return others;
    }

    private static string KeyOfPlugin(Config config) =>
        config.GetString(OwnKey, "") is { Length: > 0 } ? OwnKey : "akka.persistence.journal.plugin";

    private static string ConnectionStringOf(Config config) => config.GetString($"{SqlPlugin}.connection-string") ?? "";

    private static RaftJournal InDatabase(Config config) => (config.GetString($"{SqlPlugin}.provider-name") ?? "") switch
    {
        "SQLite" or SqliteFile.Provider => new SqliteRaftJournal(ConnectionStringOf(config)),
        var name when name.StartsWith("PostgreSQL", StringComparison.Ordinal) => new PostgreSqlRaftJournal(ConnectionStringOf(config)),
        var name => throw new RaftConfigurationException(
            $"{SqlPlugin}.provider-name", $"'{name}'", "SQLite.MS or PostgreSQL.15 is expected"),
    };

    private static string? SqliteFileOf(Config config)
    {
        try
        {
            return SqliteFile.NameOf(ConnectionStringOf(config));
        }
        catch (ArgumentException)
        {
            // The connection string is for another database.
            return null;
        }
    }
}
