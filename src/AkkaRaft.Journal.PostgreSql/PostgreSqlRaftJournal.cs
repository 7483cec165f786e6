using Akka.Persistence.Sql;
using AkkaRaft.Core;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>A journal in PostgreSQL. It uses the SQL dialect of version 15, which also works with newer versions.</summary>
internal sealed class PostgreSqlRaftJournal(string connectionString) : RaftJournal(
    SqlPlugin, SqlSettings("PostgreSQL.15", WithSynchronousCommit(connectionString), createsTables: true),
    SqlDefaults.WithFallback(SqlPersistence.DefaultConfiguration))
{
    /// <summary>Returns the first reason why the database could lose an acknowledged write, or null.</summary>
    private const string WhyUnsafe =
        """
        SELECT CASE
          WHEN pg_is_in_recovery() THEN 'it is a standby. Connect to the primary'
          WHEN current_setting('transaction_read_only') = 'on' THEN 'it is read-only. Turn default_transaction_read_only off'
          WHEN current_setting('fsync') = 'off' THEN 'it has fsync = off, so a power cut loses acknowledged writes. Turn fsync on'
          WHEN current_setting('full_page_writes') = 'off'
            THEN 'it has full_page_writes = off, so a power cut can damage it. Turn full_page_writes on'
          WHEN current_setting('synchronous_commit') = 'off'
            THEN 'it has synchronous_commit = off, although the connection asks for on. Turn it on for the database or the user'
          WHEN current_setting('zero_damaged_pages') = 'on'
            THEN 'it has zero_damaged_pages = on, which silently drops damaged records. Turn zero_damaged_pages off'
          WHEN EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('journal') AND relpersistence <> 'p')
            THEN 'its table journal is unlogged, so a crash empties it. Run ALTER TABLE journal SET LOGGED'
        END
        """;

    public override void Prepare(ServerId server) => CheckConnection(WithSynchronousCommit(connectionString));

    /// <summary>Makes each commit wait for the disk, whatever the server, the database or the user has as a default.</summary>
    /// <remarks>A startup option survives the reset of a pooled connection, and costs no round trip.</remarks>
    public static string WithSynchronousCommit(string connectionString)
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
            // CheckConnection reports the malformed string.
            return connectionString;
        }
    }

    /// <summary>
    /// Refuses a database that could lose writes. Fails fast if it is unreachable: the plugin would retry forever and flood the log.
    /// </summary>
    public static void CheckConnection(string connectionString)
    {
        try
        {
            // A pooled connection may be left from before a restart of the database.
            using var connection = new NpgsqlConnection($"{connectionString};Pooling=false");
            connection.Open();
            using var command = new NpgsqlCommand(WhyUnsafe, connection);
            if (command.ExecuteScalar() is string why)
            {
                throw new RaftJournalException($"The journal's database cannot be used: {why}.");
            }
        }
        catch (Exception cause) when (cause is NpgsqlException or ArgumentException or System.Net.Sockets.SocketException)
        {
            throw new RaftJournalException(
                $"The journal's database cannot be opened: {Describe(cause)}. Check PostgreSQL and connection-string.", cause);
        }
    }

    /// <summary>Adds the root cause, because Npgsql's own message may say only that it failed to connect.</summary>
    private static string Describe(Exception failure)
    {
        var noticed = OneLine(failure);
        var root = OneLine(failure.GetBaseException());
        return noticed.Contains(root, StringComparison.Ordinal) ? noticed : $"{noticed}: {root}";
    }

    private static string OneLine(Exception failure) => failure.Message.ReplaceLineEndings(" ").TrimEnd('.');
}
