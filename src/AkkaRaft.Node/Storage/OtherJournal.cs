using Akka.Configuration;
using AkkaRaft.Journal;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Node.Storage;

/// <summary>Refuses to start a server that has a journal of another kind, because it would forget its votes and entries.</summary>
internal static class OtherJournal
{
    private const string SqlSection = "akka.persistence.journal.sql";

    public static void Refuse(Config config, string serverId, string dataDirectory, string plugin)
    {
        var (kind, other, found) = plugin == RaftLogJournalSettings.Plugin
            ? ("SQLite", SqlSection, SqliteFilesOf(config, dataDirectory).FirstOrDefault(IsJournal))
            : ("a raft-log", RaftLogJournalSettings.Plugin, LogFoldersOf(config, dataDirectory).FirstOrDefault(IsLog));
        if (found is not null)
        {
            throw new NodeException(
                $"{found} is this server's journal, in {kind}, but the configuration selects {plugin}. A server must not start a second"
                    + $" journal. Set akka.persistence.journal.plugin to {other}. To switch, add a node with an empty data directory"
                    + " and remove this one.",
                ExitCodes.WrongUse);
        }

        bool IsLog(string folder) => RaftLogSource.HasLog(folder, serverId);
    }

    private static bool IsJournal(string file) => new FileInfo(file) is { Exists: true, Length: > 0 };

    private static IEnumerable<string> SqliteFilesOf(Config config, string dataDirectory)
    {
        yield return SqliteJournalSource.PathIn(dataDirectory);
        if (config.GetString($"{SqlSection}.provider-name", "")?.StartsWith("SQLite", StringComparison.Ordinal) == true)
        {
            yield return FileIn(config.GetString($"{SqlSection}.connection-string", "") ?? "");
        }
    }

    private static IEnumerable<string> LogFoldersOf(Config config, string dataDirectory)
    {
        yield return RaftLogSource.PathIn(dataDirectory);
        if (config.GetString($"{RaftLogJournalSettings.Plugin}.directory", "") is { Length: > 0 } directory)
        {
            yield return Path.GetFullPath(directory);
        }
    }

    private static string FileIn(string connectionString)
    {
        try
        {
            return new SqliteConnectionStringBuilder(connectionString).DataSource is { Length: > 0 } file ? file : ":memory:";
        }
        catch (ArgumentException)
        {
            // This connection string is unused, so ignore its errors.
            return ":memory:";
        }
    }
}
