using AkkaRaft.Journal.Files;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>Selects the file journal as a server's journal.</summary>
public static class FileJournalExtensions
{
    /// <summary>Keeps the journal in <c>file-journal</c> and the snapshots in <c>snapshots</c>, both in one directory.</summary>
    /// <param name="options">The server's options.</param>
    /// <param name="directory">The server's own directory. It is created if it does not exist.</param>
    public static TOptions UseFileJournal<TOptions>(this TOptions options, string directory)
        where TOptions : class, IJournalOptions
    {
        ArgumentNullException.ThrowIfNull(options);
        options.UseJournal(new FilesRaftJournal(FileJournalFiles.Of(DataPath.FullPathOf(directory))), directory);
        return options;
    }
}
