using System.Data.Common;
using System.Runtime.CompilerServices;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Makes the connections of Akka.Persistence.Sql sync each commit, and then updates the journal's end mark.</summary>
/// <remarks>The plugin opens a connection for each transaction, and closes it before it confirms the write.</remarks>
internal sealed class JournalConnections(SqliteJournalFiles files) : DataContextInterceptor
{
    // A checkpoint comes after 6 to 11 MiB. Larger ones would block writes for longer, and smaller ones would need more syncs. The
    // interval varies, so that servers rarely checkpoint at the same time.
    private const int MinCheckpointPages = 800;
    private const int MaxCheckpointPages = 1400;

    private static readonly int CheckpointPages = Random.Shared.Next(MinCheckpointPages, MaxCheckpointPages);

    // Without a size limit, the write-ahead log would keep the largest size that a slow reader has ever caused. Without temp_store, an
    // INSERT of several rows would create a temporary file for its statement journal, as soon as that exceeds 64 KiB.
    private static readonly string Pragmas =
        $"{SqliteFile.SyncPragmas}; PRAGMA journal_size_limit={WriteAheadLog.KeptBytes}; PRAGMA temp_store=MEMORY";

    /// <summary>The pool's native handles that already have all settings.</summary>
    private static readonly ConditionalWeakTable<sqlite3, object?> Configured = [];

    public static void OnOpened(DbConnection opened)
    {
        var connection = (SqliteConnection)opened;
        var handle = connection.Handle!;
        if (Configured.TryGetValue(handle, out _))
        {
            // Durability depends on this pragma, so it is set each time. Setting fullfsync again would expire the prepared statements.
            // See tests/Upstream/sqlite-pool-keeps-pragmas.sh.
            Check(raw.sqlite3_exec(handle, "PRAGMA synchronous=FULL"));
            return;
        }

        // Without a busy timeout, Microsoft.Data.Sqlite would sleep for 150 ms each time that another writer has the lock.
        Check(raw.sqlite3_busy_timeout(handle, connection.DefaultTimeout * 1000));
        Check(raw.sqlite3_wal_autocheckpoint(handle, CheckpointPages));
        Check(raw.sqlite3_exec(handle, Pragmas));
        Configured.Add(handle, null);

        void Check(int result) => SqliteException.ThrowExceptionForRC(result, handle);
    }

    public override void OnClosing(DataContextEventData eventData)
    {
        // linq2db would not close the connection after an exception here.
        using var connection = (SqliteConnection?)((DataConnection)eventData.Context).TryGetDbConnection();

        // Outside a transaction, a connection sees only rows that are synced. So the mark is right even after a rollback.
        if (connection is { Handle: { } handle } && raw.sqlite3_get_autocommit(handle) != 0)
        {
            files.MarkEnd(connection);
        }
    }

    public override Task OnClosingAsync(DataContextEventData eventData)
    {
        OnClosing(eventData);
        return Task.CompletedTask;
    }
}
