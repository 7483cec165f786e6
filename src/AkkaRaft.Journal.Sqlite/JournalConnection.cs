using AkkaRaft.Storage;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>The connection that Akka.Persistence.Sql uses. It syncs each commit, and then updates the journal's end mark.</summary>
/// <remarks>The plugin opens a connection for each transaction, and closes it before it confirms the write.</remarks>
internal sealed class JournalConnection(string connectionString) : SqliteConnection(connectionString)
{
    // A checkpoint blocks writes. Keep it short, and vary the interval so that servers rarely checkpoint at the same time.
    private const int MinCheckpointPages = 400;
    private const int MaxCheckpointPages = 700;

    private static readonly int CheckpointPages = Random.Shared.Next(MinCheckpointPages, MaxCheckpointPages);

    private int _changesAtOpen;

    public override void Open()
    {
        base.Open();
        SqliteFile.MakeSafe(this);

        // A write can meet a deletion. Without this, Microsoft.Data.Sqlite would sleep for 150 ms each time that it finds the lock taken.
        SqliteException.ThrowExceptionForRC(raw.sqlite3_busy_timeout(Handle, DefaultTimeout * 1000), Handle);
        SqliteException.ThrowExceptionForRC(raw.sqlite3_wal_autocheckpoint(Handle, CheckpointPages), Handle);
        _changesAtOpen = raw.sqlite3_total_changes(Handle);
    }

    public override void Close()
    {
        try
        {
            // Outside a transaction, a connection sees only rows that are synced. So the mark is right even after a rollback.
            if (Handle is { } handle && raw.sqlite3_total_changes(handle) != _changesAtOpen && raw.sqlite3_get_autocommit(handle) != 0)
            {
                MarkEnd();
            }
        }
        finally
        {
            base.Close();
        }
    }

    private void MarkEnd()
    {
        if (SqliteFile.Scalar(this, "SELECT max(ordering) FROM journal") is long synced)
        {
            // The file is opened each time, because a repair renames it.
            using var mark = new EndMark(SqliteFile.EndMarkOf(SqliteFile.NameOf(ConnectionString)));
            mark.Write(synced);
        }
    }
}
