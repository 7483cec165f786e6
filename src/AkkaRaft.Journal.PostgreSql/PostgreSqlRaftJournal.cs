using System.Data;
using System.Data.Common;
using AkkaRaft.Core;
using AkkaRaft.Journal.Sqlite.Plugin;
using LinqToDB;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>Akka.Persistence.Sql on PostgreSQL. This class gives it safe connections, and checks the database before each start.</summary>
internal sealed class PostgreSqlRaftJournal(string connectionString)
    : SqlRaftJournal(Provider, WithSynchronousCommit(connectionString), SqlDefaults)
{
    // This dialect also works with newer versions.
    private const string Provider = "PostgreSQL.15";

    private readonly string _connectionString = WithSynchronousCommit(connectionString);
    private string _serverId = "";

    public override void Prepare(ServerId server)
    {
        _serverId = server.Value;
        JournalDatabase.Prepare(_connectionString);
    }

    /// <remarks>The plugin opens all its connections asynchronously.</remarks>
    protected override DataOptions CreateOptions() =>
        new DataOptions().UseConnectionString(Provider, _connectionString).UseAfterConnectionOpened(_ => { }, CheckAsync);

    /// <summary>Checks a connection before it is used, and opens it again if it was closed.</summary>
    /// <remarks>
    /// A timeout, an administrator or a restart may have closed a pooled connection, and Npgsql does not check that. A failed write would
    /// restart the server. Before the transaction, it is still safe to try again.
    /// </remarks>
    private async Task CheckAsync(DbConnection opened, CancellationToken cancellation)
    {
        var connection = (NpgsqlConnection)opened;
        try
        {
            await RequireRecordsAsync(connection, cancellation).ConfigureAwait(false);
        }
        catch (NpgsqlException) when (connection.State != ConnectionState.Open)
        {
            // Any other idle connections are probably closed too.
            NpgsqlConnection.ClearPool(connection);
            await connection.OpenAsync(cancellation).ConfigureAwait(false);
            await RequireRecordsAsync(connection, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Throws if the database lacks records that were confirmed.</summary>
    /// <remarks>A new connection may lead to an older copy of the database, for example after a failover.</remarks>
    private async Task RequireRecordsAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        var confirmed = LastConfirmed;
        using var query = new NpgsqlCommand("SELECT max(sequence_number) FROM journal WHERE persistence_id = $1", connection);
        query.Parameters.AddWithValue(_serverId);
        var last = await query.ExecuteScalarAsync(cancellation).ConfigureAwait(false) as long? ?? 0;
        if (last < confirmed)
        {
            throw new DataDamagedException(
                $"The journal has lost records while in use: it ends at record {last}, but records up to {confirmed} were written.");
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
