using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence.Sql.Config;
using AkkaRaft.Journal.Sqlite;

namespace AkkaRaft.Node.Hosting;

/// <summary>A node's journal in a SQLite file, as the node's configuration has it; <see cref="SqliteFile"/> makes the file safe.</summary>
internal static class SqliteJournal
{
    private const string Plugin = "akka.persistence.journal.sql";

    /// <summary>Whether a node's journal is a SQLite file.</summary>
    public static bool IsUsedBy(Config config) =>
        NodeStorage.PluginOf(config) == Plugin
        && config.GetString($"{Plugin}.provider-name") is { } provider
        && provider.StartsWith("SQLite", StringComparison.OrdinalIgnoreCase);

    /// <summary>Prepares a server's journal, and makes sure that it is whole at its end.</summary>
    /// <param name="config">The node's whole configuration.</param>
    /// <param name="serverId">Whose journal it is.</param>
    /// <param name="isNew">Whether it is to be made if it is not there.</param>
    /// <exception cref="DataDamagedException">It is missing, or has lost its end.</exception>
    /// <exception cref="RaftJournalException">It cannot be opened.</exception>
    public static void Open(Config config, string serverId, bool isNew)
    {
        var connectionString = ConnectionStringOf(config);
        var file = SqliteFile.NameOf(connectionString);
        if (!isNew && new FileInfo(file) is not { Exists: true, Length: > 0 })
        {
            throw new DataDamagedException($"The journal {file} is missing or empty, and the data directory is not new.");
        }

        SqliteFile.Prepare(connectionString);
        SqliteFile.Check(connectionString, serverId);
    }

    /// <summary>The setup of an actor system without remoting; see <see cref="SystemOf"/>.</summary>
    public static ActorSystemSetup SetupOf(Config config)
    {
        var (prepared, setups) = SystemOf(config);
        return ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(prepared), .. setups]);
    }

    /// <summary>The configuration and setups of an actor system in which each journal connection to SQLite is safe.</summary>
    public static (Config Config, IReadOnlyList<Setup> Setups) SystemOf(Config config)
    {
        if (!IsUsedBy(config))
        {
            return (config, []);
        }

        // The tables are there. The plugin would take the write lock to make sure of it, and would make its indexes again.
        var prepared = ConfigurationFactory.ParseString($"{Plugin}.auto-initialize = off").WithFallback(config);
        var connections = new MultiDataOptionsSetup();
        connections.AddDataOptions(Plugin, SqliteFile.OptionsOf(config.GetString($"{Plugin}.provider-name"), ConnectionStringOf(config)));
        return (prepared, [connections]);
    }

    /// <summary>The journal's file.</summary>
    public static string FileOf(Config config) => SqliteFile.NameOf(ConnectionStringOf(config));

    private static string ConnectionStringOf(Config config) => config.GetString($"{Plugin}.connection-string");
}
