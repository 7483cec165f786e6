using System.Globalization;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Server;

/// <summary>
/// The scheduled backups of one server or region, named <c>CLUSTER@OWNER@TIME@HISTORY.backup</c>. No id contains an @, so owners can
/// share the folder. Other files are left alone.
/// </summary>
internal sealed class BackupFolder(RaftSettings settings, string owner)
{
    private const string Ending = ".backup";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'";

    private readonly string _directory = Path.GetFullPath(settings.BackupDirectory);
    private readonly string _prefix = $"{FileNames.Of(settings.ClusterId)}@{FileNames.Of(owner)}@";

    public static string EndingOf(long history) => $"@{history:x}{Ending}";

    /// <summary>Returns the last entry of a backup, or null if the file cannot be read.</summary>
    public static LogIndex? IndexOf(string backup)
    {
        try
        {
            return SnapshotFileReader.HeaderOf(backup).LastIncludedIndex;
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            // No replay could begin there. Its server may just have deleted it.
            return null;
        }
    }

    /// <summary>
    /// Whether the folder lacks a backup from the last interval. The schedule follows the files, so that a server that restarts often still
    /// takes its backups.
    /// </summary>
    public bool IsDue(DateTimeOffset now)
    {
        // A file from the future, after the clock was set back, must not suspend the schedule.
        var since = NameOf(now - settings.BackupInterval);
        var until = NameOf(now + settings.BackupInterval);
        return !Names().Any(name => string.CompareOrdinal(name, since) > 0 && string.CompareOrdinal(name, until) < 0);
    }

    public DurableFile Begin()
    {
        DiskSync.CreateDirectory(_directory);
        var name = $"{FileNames.Of(settings.ClusterId)}@{FileNames.Of(settings.ServerId.Value)}@unfinished";
        return new DurableFile(Path.Combine(_directory, name));
    }

    /// <summary>
    /// Keeps a finished backup, and returns its path. It deletes the oldest ones of its history, and the archive before those that stay.
    /// Other histories stay: a cluster that lost its disks and began again, empty, must not delete the last copies of the data.
    /// </summary>
    /// <param name="file">The backup.</param>
    /// <param name="time">When it was begun.</param>
    /// <param name="history">The history of its data.</param>
    /// <param name="whyOldStays">Why an old backup could not be deleted, or null. The next backup tries again.</param>
    public string Keep(DurableFile file, DateTimeOffset time, long history, out string? whyOldStays)
    {
        var name = NameOf(time) + EndingOf(history);
        var path = Path.Combine(_directory, name);
        file.Keep(path);

        // Only older ones count. Two nodes that finish at once would otherwise delete each other's backup.
        var older = NamesOf(history).Where(other => string.CompareOrdinal(other, name) < 0);
        var obsolete = older.OrderDescending(StringComparer.Ordinal).Skip(settings.BackupsToKeep - 1);
        var whyBackupStays = Deletion.OfEach(obsolete, old => File.Delete(Path.Combine(_directory, old)));

        // This runs even if the server no longer archives. Its old files would otherwise keep deleted data forever.
        var archive = ArchiveFolder.Of(settings, history);
        var whyArchiveStays = Directory.Exists(archive.Path) ? archive.DeleteUpTo(ExpiredUpTo(history)) : null;
        whyOldStays = whyBackupStays ?? whyArchiveStays;
        return path;
    }

    /// <summary>
    /// Returns the last entry that the archive does not keep: that of the oldest backup. Until there are as many as it should keep, the
    /// empty state counts as the oldest, so that a young cluster can be replayed from its first entry.
    /// </summary>
    public LogIndex ExpiredUpTo(long history) => NamesOf(history).Count() < settings.BackupsToKeep ? LogIndex.Zero : OldestIndex(history);

    /// <summary>Returns the last entry of the oldest backup. It is 0 if there is none, or if one cannot be read right now.</summary>
    public LogIndex OldestIndex(long history) =>
        NamesOf(history).Select(name => IndexOf(Path.Combine(_directory, name)) ?? LogIndex.Zero).DefaultIfEmpty().Min();

    private IEnumerable<string> NamesOf(long history) => Names().Where(name => name.EndsWith(EndingOf(history), StringComparison.Ordinal));

    private string NameOf(DateTimeOffset time) => _prefix + time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private IEnumerable<string> Names() =>
        Directory.Exists(_directory) ? Directory.GetFiles(_directory, $"{_prefix}*{Ending}").Select(file => Path.GetFileName(file)) : [];
}
