using Akka.Configuration;
using AkkaRaft.Journal.Files;
using AkkaRaft.Journal.PostgreSql;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Settings;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Storage;

/// <summary>Opens the journal that a node's configuration selects.</summary>
internal static class NodeStorage
{
    public const string SqlPlugin = "akka.persistence.journal.sql";
    private const string LogPlugin = RaftLogJournalSettings.Plugin;

    /// <summary>Locks the node's data directory, and creates or checks its journal.</summary>
    public static DataDirectory Open(Config config, RaftSettings settings) => DataDirectory.Open(
        config.GetString("akkaraft.data-directory"),
        settings.ClusterId,
        settings.ServerId.Value,
        (path, isNew) => PrepareJournal(config, settings.ServerId.Value, path, isNew));

    public static string PluginOf(Config config) =>
        config.GetString("akka-raft.journal-plugin-id", "") is { Length: > 0 } own
            ? own
            : config.GetString("akka.persistence.journal.plugin");

    /// <summary>Returns null if the journal is not in local files.</summary>
    public static IJournalFiles? FilesOf(Config config)
    {
        if (SqliteJournal.IsUsedBy(config))
        {
            return new SqliteJournalFiles(config.GetString($"{SqlPlugin}.connection-string"));
        }

        return PluginOf(config) == LogPlugin ? new RaftLogFiles(RaftLogStorage.SettingsOf(config).Directory) : null;
    }

    /// <summary>Overrides journal settings that could lose acknowledged writes.</summary>
    public static Config WithDurableCommits(Config config)
    {
        if (PluginOf(config) != SqlPlugin || !IsPostgreSql(config))
        {
            return config;
        }

        const string key = $"{SqlPlugin}.connection-string";
        var durable = PostgreSqlRaftJournal.WithSynchronousCommit(config.GetString(key));
        return new HoconLines().Add(key, durable).ToConfig().WithFallback(config);
    }

    private static bool IsPostgreSql(Config config) =>
        config.GetString($"{SqlPlugin}.provider-name")?.StartsWith("PostgreSQL", StringComparison.Ordinal) == true;

    private static void PrepareJournal(Config config, string serverId, string path, bool isNew)
    {
        var plugin = PluginOf(config);
        if (plugin == LogPlugin)
        {
            string?[] files = [SqliteFile.PathIn(path), SqliteJournal.FileOf(config)];
            RefuseOtherJournal(files.FirstOrDefault(SqliteJournal.Exists), "SQLite", SqlPlugin);
            RaftLogStorage.Open(config, serverId, isNew);
        }
        else if (plugin == SqlPlugin)
        {
            string?[] logs = [RaftLogStorage.PathIn(path), config.GetString($"{LogPlugin}.directory")];
            RefuseOtherJournal(logs.FirstOrDefault(log => RaftLogStorage.Exists(log, serverId)), "a raft-log", LogPlugin);
            var provider = config.GetString($"{SqlPlugin}.provider-name") ?? "";
            if (SqliteJournal.IsUsedBy(config))
            {
                SqliteJournal.Open(config, serverId, isNew);
            }
            else if (IsPostgreSql(config))
            {
                PostgreSqlRaftJournal.CheckConnection(config.GetString($"{SqlPlugin}.connection-string"));
            }
            else
            {
                throw new RaftConfigurationException(
                    $"{SqlPlugin}.provider-name", $"'{provider}'", "SQLite.MS or PostgreSQL.15 is expected");
            }
        }

        // Throws if the server already has a journal of another kind.
        void RefuseOtherJournal(string? found, string kind, string itsPlugin)
        {
            if (found is not null)
            {
                var hasOwnKey = config.GetString("akka-raft.journal-plugin-id", "") is { Length: > 0 };
                var key = hasOwnKey ? "akka-raft.journal-plugin-id" : "akka.persistence.journal.plugin";
                throw new NodeException(
                    $"This server's journal {found} is stored in {kind}, but the configuration selects {plugin}. With a second"
                        + $" journal, the server would forget its votes and entries. Set {key} to {itsPlugin}."
                        + " To switch journals, add a node with an empty data directory and remove this one.",
                    ExitCodes.WrongUse);
            }
        }
    }
}
