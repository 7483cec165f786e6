using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>Selects SQLite as a server's journal.</summary>
public static class SqliteExtensions
{
    /// <summary>Keeps the journal in <c>raft.db</c> and the snapshots in <c>snapshots</c>, both in one directory.</summary>
    /// <param name="options">The server's options.</param>
    /// <param name="directory">The server's own directory. It is created if it does not exist.</param>
    public static TOptions UseSqlite<TOptions>(this TOptions options, string directory)
        where TOptions : class, IJournalOptions
    {
        ArgumentNullException.ThrowIfNull(options);
        options.UseJournal(SqliteRaftJournal.In(DataPath.FullPathOf(directory)), directory);
        return options;
    }
}
