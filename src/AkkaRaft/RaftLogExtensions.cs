using AkkaRaft.Journal.Files;

namespace AkkaRaft;

/// <summary>Selects AkkaRaft's own log as a server's journal.</summary>
public static class RaftLogExtensions
{
    /// <summary>Keeps the journal in <c>raft-log</c> and the snapshots in <c>snapshots</c>, both in one directory.</summary>
    /// <param name="options">The server's options.</param>
    /// <param name="directory">The server's own directory. It is created if it does not exist.</param>
    public static TOptions UseRaftLog<TOptions>(this TOptions options, string directory)
        where TOptions : class, IJournalOptions
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        options.UseJournal(new FilesRaftJournal(RaftLogFiles.Of(Path.GetFullPath(directory))), directory);
        return options;
    }
}
