using AkkaRaft.FileSystem;
using Microsoft.Data.Sqlite;
using static AkkaRaft.Journal.Sqlite.SqliteFile;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Copies a SQLite journal, and checks for damage that a replay would not notice.</summary>
internal static class SqliteCopy
{
    private const string SchemaQuery =
        "SELECT group_concat(type || ' ' || name, ',' ORDER BY type DESC, name) FROM sqlite_master WHERE name NOT LIKE 'sqlite_%'";

    // One damaged page can make SQLite report each of its rows.
    private const int MaxShownErrors = 20;

    private static readonly string[] Endings = ["", "-wal", "-journal"];

    public static JournalCopy Make(string path, string serverId, string copyFolder, bool isInUse)
    {
        var synced = EndMark.Read(EndMarkOf(path));
        var logError = WriteAheadLog.ErrorOf(WriteAheadLog.PathOf(path));
        PrivateFiles.CreateNew(PathIn(copyFolder), FileShare.None).Dispose();
        using var copy = Connection(PathIn(copyFolder), SqliteOpenMode.ReadWriteCreate);
        if (isInUse)
        {
            // Only SQLite can make a consistent copy while the node writes.
            using var original = Connection(path, SqliteOpenMode.ReadOnly);
            original.Open();
            original.BackupDatabase(copy);
        }
        else
        {
            var database = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
            foreach (var ending in Endings.Where(ending => File.Exists(database + ending)))
            {
                // Copy through streams, because File.Copy would make the copy read-only if the original is.
                using var original = new FileStream(database + ending, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                using var target = PrivateFiles.CreateNew(PathIn(copyFolder) + ending, FileShare.None);
                original.CopyTo(target);
            }
        }

        copy.Open();
        var settings = RaftJournal.SqlSettings(Provider, copy.ConnectionString).WithFallback(RaftJournal.SqlDefaults);
        var source = new JournalCopy(Path.GetFileName(path), RaftJournal.SqlPlugin, settings);
        source.Facts = new SqliteFacts(
            JournalCopy.SizeOf(path),
            JournalCopy.SizeOf($"{path}-wal"),
            (long)Scalar(copy, "PRAGMA page_size")!,
            Scalar(copy, "PRAGMA journal_mode") is "wal" ? "wal" : "rollback",
            $"{Scalar(copy, SchemaQuery)}".Split(','));
        if (logError is not null)
        {
            source.Errors.Add(logError);
        }

        try
        {
            var integrity = Scalar(copy, "SELECT group_concat(integrity_check, char(10)) FROM pragma_integrity_check");
            source.Errors.AddRange($"{integrity}".Split('\n').Where(line => line != "ok").Take(MaxShownErrors));
            if (new JournalRows(copy, serverId).ErrorOfEnd(path, synced) is { } error)
            {
                source.Errors.Add(error);
            }
        }
        catch (SqliteException failure)
        {
            source.Errors.Add(failure.Message);
        }

        return source;
    }

    private static SqliteConnection Connection(string path, SqliteOpenMode mode) =>
        new(new SqliteConnectionStringBuilder { DataSource = path, Mode = mode, Pooling = false }.ConnectionString);
}

/// <summary>What <c>akkaraft inspect</c> shows about a SQLite file.</summary>
internal sealed record SqliteFacts(long SizeBytes, long LogSizeBytes, long PageSizeBytes, string JournalMode, string[] Schema)
{
    public override string ToString() =>
        $"File raft.db: {SizeBytes} bytes, plus {LogSizeBytes} bytes in its write-ahead log, pages of {PageSizeBytes} bytes,"
        + $" journal_mode={JournalMode}, with {string.Join(", ", Schema)}.";
}
