using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Persistence.Sql.Config;
using AkkaRaft.Core;
using LinqToDB;
using LinqToDB.DataProvider.SQLite;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Akka.Persistence.Sql on SQLite. The plugin writes, replays and trims the journal. This class gives it safe connections, and checks the
/// file before each start.
/// </summary>
internal sealed class SqliteRaftJournal : RaftJournal
{
    /// <summary>The lock timeout. It expires before the circuit breaker's timeout, so that errors say "database is locked".</summary>
    private const int LockTimeoutSeconds = 8;

    private readonly SqliteJournalFiles _files;

    public SqliteRaftJournal(string connectionString)
        : base(SqlPlugin, SqlSettings(SqliteFile.Provider, connectionString), SqlDefaults)
    {
        _files = new SqliteJournalFiles(connectionString);
        Files = _files;
    }

    public static SqliteRaftJournal In(string directory) => new(
        new SqliteConnectionStringBuilder { DataSource = SqliteFile.PathIn(directory), DefaultTimeout = LockTimeoutSeconds }.ToString());

    public override Setup SetupFor(IEnumerable<Setup> existing)
    {
        // An actor system holds only one setup of each type. If the application already has a MultiDataOptionsSetup, add to that one.
        var connections = existing.OfType<MultiDataOptionsSetup>().FirstOrDefault() ?? new MultiDataOptionsSetup();
        var options = new DataOptions()
            .UseConnectionString(SqliteFile.Provider, _files.PooledConnectionString)
            .UseConnectionFactory(SQLiteTools.GetDataProvider(SQLiteProvider.Microsoft), _ => new JournalConnection(_files));
        connections.AddDataOptions(Plugin, options);
        return connections;
    }

    public override void Prepare(ServerId server) => _files.Prepare(server.Value);

    public override void CheckSetup(ActorSystem system)
    {
        var connections = system.Settings.Setup.Get<MultiDataOptionsSetup>();
        if (!connections.HasValue || !connections.Value.TryGetDataOptionsFor(Plugin, out _))
        {
            throw new RaftJournalException(
                $"Another {nameof(MultiDataOptionsSetup)} has replaced the journal's connection options. Add that setup before WithRaft.");
        }
    }
}
