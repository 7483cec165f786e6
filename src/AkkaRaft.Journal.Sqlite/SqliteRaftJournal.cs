using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using AkkaRaft.Core;
using AkkaRaft.Settings;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

internal sealed class SqliteRaftJournal(string connectionString)
    : RaftJournal(SqlPlugin, SettingsOf(connectionString), SqlDefaults.WithFallback(SqlPersistence.DefaultConfiguration))
{
    private const string Provider = "SQLite.MS";

    /// <summary>Shorter than the circuit breaker's timeout, so that the log names the lock as the cause.</summary>
    private const int LockTimeoutSeconds = 8;

    public static SqliteRaftJournal In(string directory) => new(new SqliteConnectionStringBuilder
    {
        DataSource = Path.Combine(directory, "raft.db"),
        DefaultTimeout = LockTimeoutSeconds,
    }.ConnectionString);

    public override Setup SetupFor(IEnumerable<Setup> existing)
    {
        // A system has one setup of each type, and the application may have one for its own journals.
        var connections = existing.OfType<MultiDataOptionsSetup>().FirstOrDefault() ?? new MultiDataOptionsSetup();
        connections.AddDataOptions(Plugin, SqliteFile.OptionsOf(Provider, connectionString));
        return connections;
    }

    public override Task<IOpenJournal?> OpenAsync(ActorSystem system, ServerId server, CancellationToken cancellation)
    {
        var connections = system.Settings.Setup.Get<MultiDataOptionsSetup>();
        if (!connections.HasValue || !connections.Value.TryGetDataOptionsFor(Plugin, out _))
        {
            throw new RaftJournalException(
                $"Another {nameof(MultiDataOptionsSetup)} has replaced the journal's connection options. Add it before WithRaft.");
        }

        SqliteFile.Prepare(connectionString);
        SqliteFile.Check(connectionString, server.Value);
        return base.OpenAsync(system, server, cancellation);
    }

    // OpenAsync creates the tables. With auto-initialize the plugin would take the write lock at each start.
    private static Config SettingsOf(string connectionString) => new HoconLines().Add($"{SqlPlugin}.provider-name", Provider)
        .Add($"{SqlPlugin}.connection-string", connectionString).Add($"{SqlPlugin}.auto-initialize", false).ToConfig();
}
