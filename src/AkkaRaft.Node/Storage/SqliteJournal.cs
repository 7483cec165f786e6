using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence.Sql.Config;
using AkkaRaft.Journal.Sqlite;

namespace AkkaRaft.Node.Storage;

/// <summary>Sets up the SQLite journal that a node's HOCON describes. <see cref="SqliteFile"/> does the work on the file.</summary>
internal static class SqliteJournal
{
    private const string Plugin = NodeStorage.SqlPlugin;

    public static bool IsUsedBy(Config config) =>
        NodeStorage.PluginOf(config) == Plugin && config.GetString($"{Plugin}.provider-name") is "SQLite" or SqliteFile.Provider;

    public static bool Exists(string? file) => File.Exists(file) && new FileInfo(file).Length > 0;

    public static void Open(Config config, string serverId, bool isNew)
    {
        if (!isNew && FileOf(config) is { } file && !Exists(file))
        {
            throw new DataDamagedException($"The journal {file} is missing or empty, but the data directory is not new.");
        }

        SqliteFile.Prepare(ConnectionStringOf(config), serverId);
    }

    public static ActorSystemSetup SetupOf(Config config)
    {
        var (prepared, setups) = SystemOf(config);
        return ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(prepared), .. setups]);
    }

    public static (Config Config, IReadOnlyList<Setup> Setups) SystemOf(Config config)
    {
        if (!IsUsedBy(config))
        {
            return (config, []);
        }

        // Skip initialization, because the tables already exist. It would take the write lock and recreate the plugin's indexes.
        var prepared = ConfigurationFactory.ParseString($"{Plugin}.auto-initialize = off").WithFallback(config)
            .WithFallback(SqliteWriter.DefaultsFor(Plugin));
        var connections = new MultiDataOptionsSetup();
        connections.AddDataOptions(Plugin, SqliteFile.OptionsOf(config.GetString($"{Plugin}.provider-name"), ConnectionStringOf(config)));
        return (prepared, [connections]);
    }

    /// <summary>Returns the path of the database file, or null if the connection string is not for SQLite.</summary>
    public static string? FileOf(Config config)
    {
        try
        {
            return SqliteFile.NameOf(ConnectionStringOf(config));
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static string ConnectionStringOf(Config config) => config.GetString($"{Plugin}.connection-string");
}
