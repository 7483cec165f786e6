using System.Net.Sockets;
using AkkaRaft.Node;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>Holds an advisory lock on the server's journal, and keeps checking that the database's settings are durable.</summary>
internal sealed class PostgresDatabase : IOpenJournal
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);

    /// <summary>Long enough for TCP keep-alive probes to release the lock of a failed machine.</summary>
    private static readonly TimeSpan LockPatience = TimeSpan.FromSeconds(30);

    private const int ProbeAfterSeconds = 5;

    private readonly PostgresJournal _journal;
    private readonly NpgsqlConnectionStringBuilder _settings;
    private readonly bool _waits;
    private readonly Action<string> _tell;
    private readonly CancellationTokenSource _end = new();
    private NpgsqlConnection? _session;
    private bool _isWarned;

    private PostgresDatabase(PostgresJournal journal, bool waits, Action<string> tell)
    {
        (_journal, _settings, _waits, _tell) = (journal, Read(journal), waits, tell);
        Refusal = Task.CompletedTask;
    }

    /// <summary>Faults if the settings become unsafe or another process takes the lock. Completes on disposal.</summary>
    public Task Refusal { get; private set; }

    private string Place => $"{_settings.Host}:{_settings.Port}";

    private string Name => $"The journal's database '{_settings.Database ?? _settings.Username}' at {Place}";

    public static async Task<PostgresDatabase> OpenAsync(
        PostgresJournal journal, bool waits, Action<string> tell, CancellationToken cancellation)
    {
        var database = new PostgresDatabase(journal, waits, tell);
        try
        {
            await database.TakeAsync(cancellation);
            database.Refusal = database.WatchAsync(new NpgsqlConnection(journal.ConnectionString));
            return database;
        }
        catch
        {
            await database.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Refusal.ContinueWith(_ => { }, TaskScheduler.Default);
        await CloseAsync();
        _end.Dispose();
    }

    private static NpgsqlConnectionStringBuilder Read(PostgresJournal journal)
    {
        try
        {
            // A pooled connection would keep the lock after it was closed.
            return new NpgsqlConnectionStringBuilder(journal.ConnectionString)
            {
                Pooling = false,
                ApplicationName = $"akkaraft {journal.ServerId}",
            };
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException)
        {
            throw new RaftConfigurationException(
                $"{journal.Plugin}.connection-string",
                $"not an Npgsql connection string ({failure.Message.ReplaceLineEndings(" ").TrimEnd('.')})",
                "one like 'Host=db1;Database=raft_node1;Username=raft' is expected",
                failure);
        }
    }

    private async Task TakeAsync(CancellationToken cancellation)
    {
        var wait = FirstWait;
        var told = "";
        var lockedSince = default(DateTime?);
        while (true)
        {
            string why;
            try
            {
                await OpenSessionAsync(cancellation);
                why = await CheckSettingsAsync(_session!, cancellation) ?? await TryLockAsync(_session!, cancellation) ?? "";
                if (why.Length == 0)
                {
                    if (told.Length > 0)
                    {
                        _tell($"{Name} answers.");
                    }

                    return;
                }

                lockedSince ??= DateTime.UtcNow;
            }
            catch (Exception failure) when (IsTemporary(failure))
            {
                why = $"does not answer: {TextOf(failure)}";
                lockedSince = null;
            }
            catch (NpgsqlException failure)
            {
                throw Refused(failure);
            }

            await CloseAsync();
            if (!_waits || DateTime.UtcNow - lockedSince > LockPatience)
            {
                throw new RaftJournalException($"{Name} {why}.");
            }

            if (why != told)
            {
                _tell($"{_journal.ServerId} is waiting. {Name} {why}.");
                told = why;
            }

            await Task.Delay(wait, cancellation);
            wait = TimeSpan.FromTicks(Math.Min(2 * wait.Ticks, LongestWait.Ticks));
        }
    }

    private async Task OpenSessionAsync(CancellationToken cancellation)
    {
        _session = new NpgsqlConnection(_settings.ConnectionString);
        await _session.OpenAsync(cancellation);
    }

    private async Task CloseAsync()
    {
        if (_session is { } session)
        {
            _session = null;
            await session.DisposeAsync();
        }
    }

    /// <summary>Throws if commits are not durable. Returns a problem that may be temporary, or null.</summary>
    private async Task<string?> CheckSettingsAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand(
            "SELECT current_setting('synchronous_commit'), current_setting('fsync'), current_setting('full_page_writes'),"
            + " pg_is_in_recovery(), current_setting('default_transaction_read_only')",
            session);
        await using var row = await command.ExecuteReaderAsync(cancellation);
        await row.ReadAsync(cancellation);

        // Every value of synchronous_commit except off waits for the local disk.
        RefuseOff("synchronous_commit", row.GetString(0));
        RefuseOff("fsync", row.GetString(1));
        if (row.GetString(2) == "off" && !_isWarned)
        {
            _isWarned = true;
            _tell(
                $"{Name} has full_page_writes = off: after a power failure a page may be torn, unless the file system rules that out.");
        }

        return row.GetBoolean(3) ? "is a standby, which does not accept writes"
            : row.GetString(4) == "on" ? "is read-only (default_transaction_read_only = on)"
            : null;
    }

    private void RefuseOff(string setting, string value)
    {
        if (value == "off")
        {
            throw new RaftJournalException(
                $"{Name} would lose writes: it has {setting} = off. Set it to on, for the server, the database and the role.");
        }
    }

    /// <summary>Returns null on success, or a description of the lock's holder.</summary>
    private async Task<string?> TryLockAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand(
            $"""
            SELECT set_config('tcp_keepalives_idle', '{ProbeAfterSeconds}', false),
                set_config('tcp_keepalives_interval', '{ProbeAfterSeconds}', false), set_config('tcp_keepalives_count', '3', false),
                pg_try_advisory_lock(hashtextextended($1, 0)),
                (SELECT 'process ' || s.pid || ' of the server, ' || s.application_name || coalesce(' from ' || host(s.client_addr), '')
                 FROM pg_locks l JOIN pg_stat_activity s ON s.pid = l.pid
                 WHERE l.locktype = 'advisory' AND l.granted AND l.objsubid = 1 AND s.datname = current_database()
                     AND (l.classid::bigint << 32 | l.objid::bigint) = hashtextextended($1, 0) AND s.pid <> pg_backend_pid() LIMIT 1)
            """,
            session);
        command.Parameters.Add(new NpgsqlParameter { Value = $"akkaraft {_journal.ServerId}" });
        await using var row = await command.ExecuteReaderAsync(cancellation);
        await row.ReadAsync(cancellation);
        return row.GetBoolean(3)
            ? null
            : $"is in use: another process has the journal of '{_journal.ServerId}'"
                + $" ({(row.IsDBNull(4) ? "which was not found" : row.GetString(4))}). Stop it first";
    }

    /// <summary>Retakes the lock after a database restart, and clears the plugin's broken connections from the pool.</summary>
    private async Task WatchAsync(NpgsqlConnection pooled)
    {
        try
        {
            while (true)
            {
                try
                {
                    // No notifications are sent: the wait ends on timeout or when the connection closes.
                    await _session!.WaitAsync(CheckInterval, _end.Token);
                    await CheckSettingsAsync(_session!, _end.Token);
                }
                catch (Exception failure) when (failure is NpgsqlException or SocketException or TimeoutException)
                {
                    NpgsqlConnection.ClearPool(pooled);
                    await CloseAsync();
                    await TakeAsync(_end.Token);
                    NpgsqlConnection.ClearPool(pooled);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
        finally
        {
            await pooled.DisposeAsync();
        }
    }

    private RaftJournalException Refused(NpgsqlException failure)
    {
        var remedy = (failure as PostgresException)?.SqlState switch
        {
            PostgresErrorCodes.InvalidCatalogName => $" Create it: CREATE DATABASE {_settings.Database}",
            PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.InvalidAuthorizationSpecification =>
                $" Check Username and Password in {_journal.Plugin}.connection-string, and the server's pg_hba.conf",
            _ => "",
        };
        return new RaftJournalException($"{Name} cannot be used: {TextOf(failure)}.{remedy}".TrimEnd('.') + ".", failure);
    }

    private static bool IsTemporary(Exception failure) =>
        failure is NpgsqlException { IsTransient: true } or SocketException or TimeoutException;

    private static string TextOf(Exception failure) =>
        failure is PostgresException answer ? answer.MessageText : FailureText.Of(failure);
}

internal sealed record PostgresJournal(string Plugin, string ConnectionString, string ServerId);
