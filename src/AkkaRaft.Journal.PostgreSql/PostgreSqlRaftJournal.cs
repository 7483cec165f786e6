using Akka.Actor;
using Akka.Persistence.Sql;
using AkkaRaft.Core;
using AkkaRaft.Node;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>A journal in PostgreSQL. It uses the SQL dialect of version 15, which also works with newer versions.</summary>
internal sealed class PostgreSqlRaftJournal(string connectionString) : RaftJournal(
    SqlPlugin, SqlSettings("PostgreSQL.15", connectionString, createsTables: true),
    SqlDefaults.WithFallback(SqlPersistence.DefaultConfiguration))
{
    public override void Prepare(ActorSystem system, ServerId server) => CheckConnection(connectionString);

    /// <summary>Fails fast if the database is unreachable. The plugin would retry forever and flood the log with stack traces.</summary>
    public static void CheckConnection(string connectionString)
    {
        try
        {
            using var connection = new NpgsqlConnection(connectionString);
            connection.Open();
        }
        catch (Exception cause) when (cause is NpgsqlException or ArgumentException or System.Net.Sockets.SocketException)
        {
            throw new RaftJournalException(
                $"The journal's database cannot be opened: {FailureText.Of(cause)}. Check PostgreSQL and connection-string.", cause);
        }
    }
}
