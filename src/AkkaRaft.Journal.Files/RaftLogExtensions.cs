using AkkaRaft.Journal.Files;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>Selects AkkaRaft's own log as a server's journal.</summary>
public static class RaftLogExtensions
{
    /// <summary>Keeps the journal in <c>log</c> and the snapshots in <c>snapshots</c>, both in one directory.</summary>
    /// <param name="options">The server's options.</param>
    /// <param name="directory">The server's own directory. It is created if it does not exist.</param>
    public static TOptions UseRaftLog<TOptions>(this TOptions options, string directory)
        where TOptions : class, IJournalOptions
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        const string plugin = RaftLogJournalSettings.Plugin;
        var files = RaftLogFiles.Of(Path.GetFullPath(directory));
        var settings = new HoconLines().Add($"{plugin}.directory", files.Location).ToConfig();
        options.UseJournal(new RaftJournal(plugin, settings, RaftLogJournal.DefaultConfig) { Files = files }, directory);
        return options;
    }
}
