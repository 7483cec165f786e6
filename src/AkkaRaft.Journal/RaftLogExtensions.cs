using AkkaRaft.Journal;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>Selects AkkaRaft's own log as a server's journal.</summary>
public static class RaftLogExtensions
{
    /// <summary>Keeps the journal in <c>log</c> and the snapshots in <c>snapshots</c>, both in one directory.</summary>
    /// <param name="options">The server's options.</param>
    /// <param name="directory">The server's own directory. It is created if it does not exist.</param>
    public static RaftServerOptions UseRaftLog(this RaftServerOptions options, string directory)
    {
        ArgumentNullException.ThrowIfNull(options);
        const string plugin = RaftLogJournalSettings.Plugin;
        return options.Use(directory, path => new RaftJournal(
            plugin, new HoconLines().Add($"{plugin}.directory", Path.Combine(path, "log")).ToConfig(), RaftLogJournal.DefaultConfig));
    }
}
