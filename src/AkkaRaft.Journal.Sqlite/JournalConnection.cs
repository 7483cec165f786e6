using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>The connection that Akka.Persistence.Sql uses. It syncs each commit, and then updates the journal's end mark.</summary>
/// <remarks>The plugin opens a connection for each transaction, and closes it before it confirms the write.</remarks>
internal sealed class JournalConnection(SqliteJournalFiles files) : SqliteConnection(files.PooledConnectionString)
{
    // A checkpoint blocks writes. Keep it short, and vary the interval so that servers rarely checkpoint at the same time.
    private const int MinCheckpointPages = 400;
    private const int MaxCheckpointPages = 700;

    private static readonly int CheckpointPages = Random.Shared.Next(MinCheckpointPages, MaxCheckpointPages);

    /// <summary>Without a size limit, the write-ahead log would keep the largest size that a slow reader has ever caused.</summary>
    private static readonly string Pragmas = $"{SqliteFile.SyncPragmas}; PRAGMA journal_size_limit={WriteAheadLog.KeptBytes}";

    private int _changesAtOpen;

    public override void Open()
    {
        base.Open();

        // Without a busy timeout, Microsoft.Data.Sqlite would sleep for 150 ms each time that another writer has the lock.
        Check(raw.sqlite3_busy_timeout(Handle, DefaultTimeout * 1000));
        Check(raw.sqlite3_wal_autocheckpoint(Handle, CheckpointPages));
        Check(raw.sqlite3_exec(Handle, Pragmas));
        _changesAtOpen = raw.sqlite3_total_changes(Handle);
    }

    public override void Close()
    {
        try
        {
            // Outside a transaction, a connection sees only rows that are synced. So the mark is right even after a rollback.
            if (Handle is { } handle && raw.sqlite3_total_changes(handle) != _changesAtOpen && raw.sqlite3_get_autocommit(handle) != 0)
            {
                files.MarkEnd(this);
            }
        }
        finally
        {
            base.Close();
        }
    }

    private void Check(int result) => SqliteException.ThrowExceptionForRC(result, Handle);
}
