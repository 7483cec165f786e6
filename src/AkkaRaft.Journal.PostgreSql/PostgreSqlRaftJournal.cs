using System.Data;
using System.Data.Common;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Persistence.Sql.Config;
using AkkaRaft.Core;
using LinqToDB;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>Akka.Persistence.Sql on PostgreSQL. This class gives it safe connections, and checks the database before each start.</summary>
internal sealed class PostgreSqlRaftJournal(string connectionString)
    : RaftJournal(SqlPlugin, SqlSettings(Provider, WithSynchronousCommit(connectionString)), SqlDefaults)
{
    /// <summary>This dialect also works with newer versions.</summary>
    private const string Provider = "PostgreSQL.15";

    private readonly string _connectionString = WithSynchronousCommit(connectionString);

    /// <summary>Without options of its own, the plugin would use the database in the application's <c>DataOptionsSetup</c>.</summary>
    public override Setup SetupFor(IEnumerable<Setup> existing)
    {
        // An actor system holds only one setup of each type. The plugin opens all its connections asynchronously.
        var connections = existing.OfType<MultiDataOptionsSetup>().FirstOrDefault() ?? new MultiDataOptionsSetup();
        var options = new DataOptions()
            .UseConnectionString(Provider, _connectionString)
            .UseAfterConnectionOpened(_ => { }, ReopenIfDeadAsync);
        connections.AddDataOptions(Plugin, options);
        return connections;
    }

    public override void CheckSetup(ActorSystem system)
    {
        var connections = system.Settings.Setup.Get<MultiDataOptionsSetup>();
        if (!connections.HasValue || !connections.Value.TryGetDataOptionsFor(Plugin, out _))
        {
            throw new RaftJournalException(
                $"Another {nameof(MultiDataOptionsSetup)} has replaced the journal's connection options. Add that setup before WithRaft.");
        }
    }

    public override void Prepare(ServerId server) => JournalDatabase.Prepare(_connectionString);

    /// <summary>
    /// A timeout, an administrator or a restart may have closed a pooled connection, and Npgsql does not check that. A failed write would
    /// restart the server. Before the transaction, it is still safe to try again.
    /// </summary>
    private static async Task ReopenIfDeadAsync(DbConnection connection, CancellationToken cancellation)
    {
        try
        {
            using var ping = connection.CreateCommand();
            ping.CommandText = "SELECT 1";
            await ping.ExecuteNonQueryAsync(cancellation).ConfigureAwait(false);
        }
        catch (NpgsqlException) when (connection.State != ConnectionState.Open)
        {
            // The other idle connections are probably closed too.
            NpgsqlConnection.ClearPool((NpgsqlConnection)connection);
            await connection.OpenAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Makes each commit wait for the disk, whatever the server, the database or the user has as a default.</summary>
    /// <remarks>A startup option survives the reset of a pooled connection, and costs no round trip.</remarks>
    private static string WithSynchronousCommit(string connectionString)
    {
        try
        {
            // If an option appears twice, the last one wins. Npgsql reads PGOPTIONS only if the connection string has no options.
            var builder = new NpgsqlConnectionStringBuilder(connectionString);
            builder.Options = $"{builder.Options ?? Environment.GetEnvironmentVariable("PGOPTIONS")} -c synchronous_commit=on".Trim();
            return builder.ConnectionString;
        }
        catch (ArgumentException)
        {
            // Prepare reports the malformed string.
            return connectionString;
        }
    }
}
