using AkkaRaft.Journal.Files;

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
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        options.UseJournal(new FilesRaftJournal(FileJournalFiles.Of(Path.GetFullPath(directory))), directory);
        return options;
    }
}
