using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using AkkaRaft.Core;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>A journal in SQLite. It creates the tables itself, because the plugin would take the write lock at each start.</summary>
internal sealed class SqliteRaftJournal(string connectionString) : RaftJournal(
    SqlPlugin, SqlSettings(SqliteFile.Provider, connectionString),
    SqlDefaults.WithFallback(SqliteWriter.DefaultsFor(SqlPlugin)).WithFallback(SqlPersistence.DefaultConfiguration))
{
    /// <summary>The lock timeout. It expires before the circuit breaker's timeout, so that errors say "database is locked".</summary>
    private const int LockTimeoutSeconds = 8;

    public static SqliteRaftJournal In(string directory)
    {
        var connection = new SqliteConnectionStringBuilder
        {
            DataSource = SqliteFile.PathIn(directory),
            DefaultTimeout = LockTimeoutSeconds,
        };
        return new SqliteRaftJournal(connection.ConnectionString) { Files = new SqliteJournalFiles(connection.ConnectionString) };
    }

    public override Setup SetupFor(IEnumerable<Setup> existing)
    {
        // An actor system holds only one setup of each type. If the application already has a MultiDataOptionsSetup, add to that one.
        var connections = existing.OfType<MultiDataOptionsSetup>().FirstOrDefault() ?? new MultiDataOptionsSetup();
        connections.AddDataOptions(Plugin, SqliteFile.OptionsOf(SqliteFile.Provider, connectionString));
        return connections;
    }

    public override void Prepare(ActorSystem system, ServerId server)
    {
        var connections = system.Settings.Setup.Get<MultiDataOptionsSetup>();
        if (!connections.HasValue || !connections.Value.TryGetDataOptionsFor(Plugin, out _))
        {
            throw new RaftJournalException(
                $"Another {nameof(MultiDataOptionsSetup)} has replaced the journal's connection options. Add that setup before WithRaft.");
        }

        SqliteFile.Prepare(connectionString, server.Value);
    }
}
