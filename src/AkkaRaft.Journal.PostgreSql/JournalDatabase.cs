using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>Sets up and checks the database of a journal.</summary>
internal static class JournalDatabase
{
    /// <summary>Returns the first reason why the database would fail a write or could lose it, or null.</summary>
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
          WHEN current_setting('synchronous_commit') = 'local' AND current_setting('synchronous_standby_names') <> ''
            THEN 'it has synchronous_commit = local, although the connection asks for on. Turn it on for the database or the user'
          WHEN current_setting('client_min_messages') = 'error'
            THEN 'it has client_min_messages = error, which hides a commit that the standby lacks. Set it to warning for the user'
          WHEN current_setting('zero_damaged_pages') = 'on'
            THEN 'it has zero_damaged_pages = on, which silently drops damaged records. Turn zero_damaged_pages off'
          WHEN EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('journal') AND relpersistence <> 'p')
            THEN 'its table journal is unlogged, so a crash empties it. Run ALTER TABLE journal SET LOGGED'
          WHEN current_schema IS NULL
            THEN format('%I can use no schema in its search path, %s. Create one, or grant USAGE on it', current_user,
              current_setting('search_path'))
        END
        """;

    /// <summary>Returns the statements that would give the user the permissions that the journal needs, or null if it has them.</summary>
    private const string MissingGrants =
        $"""
        SELECT string_agg(format('GRANT %s ON %I.%I TO %I;', privilege, nspname, relname, current_user), ' ')
        FROM (VALUES ('journal', 'SELECT'), ('journal', 'INSERT'), ('journal', 'UPDATE'), ('journal', 'DELETE'),
          ('tags', 'SELECT'), ('tags', 'DELETE'),
          ('{JournalClaim.Table}', 'SELECT'), ('{JournalClaim.Table}', 'INSERT'), ('{JournalClaim.Table}', 'UPDATE'))
          AS needed (name, privilege)
        JOIN pg_class ON pg_class.oid = to_regclass(name)
        JOIN pg_namespace ON pg_namespace.oid = relnamespace
        WHERE NOT has_table_privilege(name, privilege)
        """;

    /// <summary>
    /// The plugin's tables. With <c>auto-initialize</c>, it would alter them at each start. Only their owner may do that, and it has to
    /// wait for each reader, such as pg_dump.
    /// </summary>
    private const string CreateJournal =
        """
        CREATE TABLE journal (
          ordering bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
          created bigint NOT NULL,
          deleted boolean NOT NULL,
          persistence_id text NOT NULL,
          sequence_number bigint NOT NULL,
          message bytea NOT NULL,
          manifest text,
          identifier integer,
          writer_uuid text,
          CONSTRAINT journal_uq UNIQUE (persistence_id, sequence_number))
        """;

    // A server writes no tags. But each trim deletes from this table, which the application may fill.
    private const string CreateTags =
        """
        CREATE TABLE tags (
          ordering_id bigint NOT NULL,
          tag text NOT NULL,
          sequence_nr bigint NOT NULL,
          persistence_id text NOT NULL,
          PRIMARY KEY (ordering_id, tag));
        CREATE INDEX tags_persistence_id_sequence_nr_idx ON tags (persistence_id, sequence_nr)
        """;

    /// <summary>A statement that fails if a column is missing. Unlike a query, a prepared statement needs no permissions.</summary>
    private const string CheckColumns =
        """
        PREPARE columns AS
        SELECT ordering, created, deleted, sequence_number, message, manifest, identifier, writer_uuid, sequence_nr
        FROM journal JOIN tags USING (persistence_id);
        DEALLOCATE columns
        """;

    /// <summary>
    /// Creates missing tables, and claims the journal. Refuses a database that is unreachable, could lose writes, or would fail them.
    /// </summary>
    public static JournalClaim Prepare(string connectionString, DataDirectory directory)
    {
        try
        {
            // A pooled connection may be left from before a restart of the database.
            using var connection = new NpgsqlConnection($"{connectionString};Pooling=false");
            StandbyWaits.Watch(connection);
            connection.Open();
            if (Scalar(connection, WhyUnsafe) is string why)
            {
                throw new RaftJournalException($"The journal's database cannot be used: {why}.");
            }

            CreateIfMissing(connection, "journal", CreateJournal);
            CreateIfMissing(connection, "tags", CreateTags);
            Scalar(connection, CheckColumns);
            CreateIfMissing(connection, JournalClaim.Table, JournalClaim.CreateTable);
            if (Scalar(connection, MissingGrants) is string grants)
            {
                throw new RaftJournalException(
                    $"The journal's user lacks permissions in the database {connection.Database}. Run: {grants}");
            }

            var claim = JournalClaim.Take(connection, directory);
            StandbyWaits.RequireConfirmed(connection);
            return claim;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException($"The data directory {directory.Path} cannot be written: {cause.Message}", cause);
        }
        catch (PostgresException cause) when (cause.SqlState == PostgresErrorCodes.UndefinedColumn)
        {
            throw new RaftJournalException(
                $"The journal's database has a table 'journal' or 'tags' with other columns: {cause.MessageText}. Give this server its own"
                + " database, or name a schema of its own as Search Path in the connection string.",
                cause);
        }
        catch (PostgresException cause) when (RefusesOptions(cause))
        {
            throw new RaftJournalException(
                $"The journal's connection pooler refuses the startup option that makes each commit durable: {cause.MessageText}. Add"
                + " `ignore_startup_parameters = options` to pgbouncer.ini, and reload PgBouncer. The settings of the database and the"
                + " user then apply, and the server checks those.",
                cause);
        }
        catch (Exception cause) when (cause is NpgsqlException or ArgumentException or System.Net.Sockets.SocketException)
        {
            throw new RaftJournalException(
                $"The journal's database cannot be opened: {FailureText.Of(cause)}. Check PostgreSQL and connection-string.", cause);
        }
    }

    /// <summary>PgBouncer has one error code for all failures, and the rest of its text depends on its version.</summary>
    private static bool RefusesOptions(PostgresException failure) =>
        failure.MessageText.StartsWith("unsupported startup parameter", StringComparison.Ordinal)
        && failure.MessageText.Contains(" options", StringComparison.Ordinal);

    private static void CreateIfMissing(NpgsqlConnection connection, string table, string create)
    {
        // IF NOT EXISTS would need the right to create tables, even if this one exists.
        if (Exists())
        {
            return;
        }

        try
        {
            Scalar(connection, create);
            StandbyWaits.RequireConfirmed(connection);
        }
        catch (PostgresException cause) when (cause.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            var grant = Scalar(connection, "SELECT format('GRANT CREATE ON SCHEMA %I TO %I;', current_schema, current_user)");
            throw new RaftJournalException(
                $"The journal's user may not create the table '{table}' in the database {connection.Database}. Run: {grant}", cause);
        }
        catch (PostgresException cause) when (!cause.IsTransient)
        {
            // The application's own plugin may have created it at the same time.
            if (!Exists())
            {
                throw;
            }
        }

        bool Exists() => Scalar(connection, $"SELECT to_regclass('{table}') IS NOT NULL") is true;
    }

    private static object? Scalar(NpgsqlConnection connection, string statement)
    {
        using var command = new NpgsqlCommand(statement, connection);
        return command.ExecuteScalar();
    }
}
