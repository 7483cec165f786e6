using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Server;

/// <summary>Checks whether a server's archive can be replayed: it needs a backup to begin at, and has no gap. It reads the disk.</summary>
internal sealed class ArchiveReview(RaftSettings settings, long history)
{
    private readonly string _directory = Path.GetFullPath(settings.BackupDirectory);
    private readonly ArchiveFolder _own = ArchiveFolder.Of(settings, history);

    // The entries that the server's folder should have, or 0.
    private LogIndex _first;
    private LogIndex _last;

    /// <summary>Whether a replay could not reach the latest entries: neither a backup nor entry 1 leads to them.</summary>
    public bool LacksBackup()
    {
        var archive = new LogArchive(_directory, _own.Cluster, history);
        var start = archive.StartOfRunTo(archive.Last);
        if (start == LogIndex.Zero.Next && archive.FirstFile!.ReadOrigin().Initial is not null)
        {
            return false;
        }

        var backups = FileNames.In(_directory, BackupFolder.EndingOf(history));
        return !backups.OrderDescending(StringComparer.Ordinal).Any(backup => BackupFolder.IndexOf(backup)?.Next >= start);
    }

    /// <summary>
    /// Describes the entries that this server has missed or lost, and that no other has put into the directory. Returns null if there are
    /// none. It remembers what it has seen, because nothing else tells deleted files from an archive that was turned on later.
    /// </summary>
    public string? DescribeGaps()
    {
        var own = new LogArchive(_directory, [_own]);
        _first = _first == LogIndex.Zero ? own.First : _first;
        _last = LogIndex.Max(_last, own.Last);

        // The backups and the other servers' folders are read only if they matter.
        if (_first == LogIndex.Zero || own.MissingIn(_first, _last) is [])
        {
            return null;
        }

        if (own.First != _first)
        {
            _first = LogIndex.Max(_first, new BackupFolder(settings, settings.ServerId.Value).OldestIndex(history).Next);
        }

        if (new LogArchive(_directory, _own.Cluster, history).MissingIn(_first, _last) is not [var gap, .. var later])
        {
            return null;
        }

        var more = later.Count > 0 ? $", and has {later.Count} later gaps" : "";
        return $"the archive of {settings.ServerId} lacks entries {gap.First} to {gap.Last}{more}, so no replay can pass them. Copy the"
            + $" folder of another server's archive into {_directory}, or wait until the backups before the gap have expired";
    }
}
