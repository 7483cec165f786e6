using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence.Sql;
using AkkaRaft.Core;
using AkkaRaft.Settings;

namespace AkkaRaft.Journal.PostgreSql;

internal sealed class PostgreSqlRaftJournal(string connectionString)
    : RaftJournal(SqlPlugin, SettingsOf(connectionString), SqlDefaults.WithFallback(SqlPersistence.DefaultConfiguration))
{
    public override async Task<IOpenJournal?> OpenAsync(ActorSystem system, ServerId server, CancellationToken cancellation)
    {
        var log = Logging.GetLogger(system, typeof(PostgreSqlRaftJournal));
        var journal = new PostgresJournal(Plugin, connectionString, server.Value);
        return await PostgresDatabase.OpenAsync(journal, waits: true, line => log.Warning("{Line}", line), cancellation)
            .ConfigureAwait(false);
    }

    // The dialect of version 15 works with newer servers too.
    private static Config SettingsOf(string connectionString) => new HoconLines().Add($"{SqlPlugin}.provider-name", "PostgreSQL.15")
        .Add($"{SqlPlugin}.connection-string", connectionString).Add($"{SqlPlugin}.auto-initialize", true).ToConfig();
}
