using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Server;

/// <summary>Checks whether a server's archive can be replayed: it needs a backup to begin at, and has no gap. It reads the disk.</summary>
internal sealed class ArchiveReview(RaftSettings settings, long history)
{
    private readonly string _directory = Path.GetFullPath(settings.BackupDirectory);
    private readonly ArchiveFolder _own = ArchiveFolder.Of(settings, history);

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
        return !backups.OrderDescending(StringComparer.Ordinal).Any(backup => IndexOf(backup)?.Next >= start);
    }

    /// <summary>Describes the entries that this server has missed, and that no other has put into the directory. Null if none.</summary>
    public string? DescribeGaps()
    {
        // The other servers' folders are listed only if they matter. Those of a removed server may end long before this one begins.
        var own = _own.Files().OrderBy(file => file.First).ToList();
        if (own.Zip(own.Skip(1)).All(pair => pair.Second.First <= pair.First.Last.Next))
        {
            return null;
        }

        var gaps = new LogArchive(_directory, _own.Cluster, history).Gaps.Where(gap => gap.First > own[0].First && gap.Last < own[^1].Last);
        if (gaps.ToList() is not [var first, ..] all)
        {
            return null;
        }

        var more = all.Count > 1 ? $", and has {all.Count - 1} later gaps" : "";
        return $"the archive of {settings.ServerId} lacks entries {first.First} to {first.Last}{more}, so no replay can pass them. Copy the"
            + $" folder of another server's archive into {_directory}, or wait until the backups before the gap have expired";
    }

    private static LogIndex? IndexOf(string backup)
    {
        try
        {
            return SnapshotFileReader.HeaderOf(backup).LastIncludedIndex;
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            // No replay could begin there either. Its server may just have deleted it.
            return null;
        }
    }
}
