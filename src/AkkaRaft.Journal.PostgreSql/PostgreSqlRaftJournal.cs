using System.Data;
using System.Data.Common;
using AkkaRaft.Data;
using AkkaRaft.Journal.Sqlite.Plugin;
using LinqToDB;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>Akka.Persistence.Sql on PostgreSQL. This class gives it safe connections, and checks the database before each start.</summary>
internal sealed class PostgreSqlRaftJournal(string connectionString)
    : SqlRaftJournal(Provider, WithSafeSettings(connectionString), SqlDefaults)
{
    // This dialect also works with newer versions.
    private const string Provider = "PostgreSQL.15";

    private const string ReadState =
        $"""
        SELECT (SELECT coalesce(max(sequence_number), 0) FROM journal WHERE persistence_id = $1),
          EXISTS (SELECT FROM {JournalClaim.Table} WHERE {JournalClaim.IsOwnRow})
        """;

    /// <summary>A write that changes nothing. A standby confirms in order, so it then has all earlier commits too.</summary>
    private const string AwaitStandby = $"UPDATE {JournalClaim.Table} SET start = start WHERE {JournalClaim.IsOwnRow}";

    private readonly string _connectionString = WithSafeSettings(connectionString);

    /// <summary>Null until a server has opened the journal. An inspection or a recovery only reads it, and claims nothing.</summary>
    private volatile JournalClaim? _claim;

    internal override void Open(DataDirectory directory) => _claim = JournalDatabase.Prepare(_connectionString, directory);

    /// <remarks>The plugin opens all its connections asynchronously.</remarks>
    protected override DataOptions CreateOptions() => new DataOptions()
        .UseConnectionString(Provider, _connectionString)
        .UseAfterConnectionOpened(_ => { }, CheckAsync)
        .UseInterceptor(new StandbyWaits());

    /// <summary>Checks a connection before it is used, and opens it again if it was closed.</summary>
    /// <remarks>
    /// A timeout, an administrator or a restart may have closed a pooled connection, and Npgsql does not check that. A failed write would
    /// restart the server. Before the transaction, it is still safe to try again.
    /// </remarks>
    private async Task CheckAsync(DbConnection opened, CancellationToken cancellation)
    {
        var connection = (NpgsqlConnection)opened;
        StandbyWaits.Watch(connection);
        if (_claim is not { } claim)
        {
            return;
        }

        try
        {
            await RequireUsableAsync(connection, claim, cancellation).ConfigureAwait(false);
        }
        catch (NpgsqlException) when (connection.State != ConnectionState.Open)
        {
            // Any other idle connections are probably closed too.
            NpgsqlConnection.ClearPool(connection);
            await connection.OpenAsync(cancellation).ConfigureAwait(false);
            await RequireUsableAsync(connection, claim, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Throws unless the journal has all confirmed records, is still claimed, and has no record that the standby lacks.</summary>
    private async Task RequireUsableAsync(NpgsqlConnection connection, JournalClaim claim, CancellationToken cancellation)
    {
        var confirmed = LastConfirmed;
        var (last, isClaimed) = await ReadStateAsync(connection, claim, cancellation).ConfigureAwait(false);

        // A new connection may lead to an older copy of the database, for example after a failover.
        if (last < confirmed)
        {
            throw new DataDamagedException(
                $"The journal has lost records while in use: it ends at record {last}, but records up to {confirmed} were written.");
        }

        if (!isClaimed)
        {
            throw claim.Refusal(connection);
        }

        // The primary shows the record of a failed write, even if the standby lacks it. A server acts on what it replays, so it waits.
        if (last > confirmed)
        {
            using var wait = claim.CommandOf(AwaitStandby, connection);
            if (await wait.ExecuteNonQueryAsync(cancellation).ConfigureAwait(false) == 0)
            {
                throw claim.Refusal(connection);
            }

            StandbyWaits.RequireConfirmed(connection);
        }
    }

    private static async Task<(long LastRecord, bool IsClaimed)> ReadStateAsync(
        NpgsqlConnection connection, JournalClaim claim, CancellationToken cancellation)
    {
        using var query = claim.CommandOf(ReadState, connection);
        var row = await query.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        await using var closing = row.ConfigureAwait(false);
        await row.ReadAsync(cancellation).ConfigureAwait(false);
        return (row.GetInt64(0), row.GetBoolean(1));
    }

    /// <summary>
    /// Makes each commit wait for the disk and the standby, and lets <see cref="StandbyWaits"/> get its warning, whatever the connection
    /// string, the server, the database or the user has as a default.
    /// </summary>
    /// <remarks>A startup option survives the reset of a pooled connection, and costs no round trip.</remarks>
    private static string WithSafeSettings(string connectionString)
    {
        try
        {
            // If an option appears twice, the last one wins. Npgsql reads PGOPTIONS only if the connection string has no options.
            var builder = new NpgsqlConnectionStringBuilder(connectionString);
            var given = builder.Options ?? Environment.GetEnvironmentVariable("PGOPTIONS");
            builder.Options = $"{given} -c synchronous_commit=on -c client_min_messages=warning".Trim();

            // A multiplexed connection gets no warnings outside a transaction.
            builder.Multiplexing = false;

            // With -1, Npgsql abandons a commit without cancelling it. Each later attempt would wait behind it, and use up a connection.
            if (builder.CancellationTimeout < 0)
            {
                builder.Remove("Cancellation Timeout");
            }

            return builder.ConnectionString;
        }
        catch (ArgumentException)
        {
            // Prepare reports the malformed string.
            return connectionString;
        }
    }
}
