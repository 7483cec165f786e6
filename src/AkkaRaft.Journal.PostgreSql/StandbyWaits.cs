using System.Runtime.CompilerServices;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>Fails a transaction whose wait for a synchronous standby was cancelled.</summary>
/// <remarks>
/// PostgreSQL commits locally before it waits, and cannot undo that. If a timeout, a token or an administrator cancels the wait, it sends a
/// warning and reports success. A failover then loses the transaction. The plugin opens a connection for each transaction, and closes it
/// before it confirms the write.
/// </remarks>
internal sealed class StandbyWaits : DataContextInterceptor
{
    /// <summary>The function of PostgreSQL that sends the warning. Its code is that of any warning, and its text is translated.</summary>
    private const string WaitingRoutine = "SyncRepWaitForLSN";

    private static readonly ConditionalWeakTable<NpgsqlConnection, PostgresNotice> Cancelled = [];

    /// <summary>Listens for the warning. Call this before the connection's first transaction.</summary>
    public static void Watch(NpgsqlConnection connection) => connection.Notice += (_, sent) =>
    {
        if (sent.Notice is { Routine: WaitingRoutine, InvariantSeverity: "WARNING" })
        {
            Cancelled.AddOrUpdate(connection, sent.Notice);
        }
    };

    /// <exception cref="RaftJournalException">A transaction of this connection may be on the primary alone.</exception>
    public static void RequireConfirmed(NpgsqlConnection connection)
    {
        if (Cancelled.Remove(connection))
        {
            throw new RaftJournalException(
                "The database's synchronous standby has not confirmed a commit. Start the standby, or take it out of"
                + " synchronous_standby_names and never promote it.")
            {
                IsTransient = true,
            };
        }
    }

    public override void OnClosing(DataContextEventData eventData)
    {
        // linq2db would not close the connection after an exception here.
        using var connection = (NpgsqlConnection?)((DataConnection)eventData.Context).TryGetDbConnection();
        if (connection is not null)
        {
            RequireConfirmed(connection);
        }
    }

    public override Task OnClosingAsync(DataContextEventData eventData)
    {
        OnClosing(eventData);
        return Task.CompletedTask;
    }
}
