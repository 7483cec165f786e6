using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Replay;

/// <summary>Finds the backups and the archive of one history. A directory may have those of several clusters and histories.</summary>
internal static class ArchivedPast
{
    /// <param name="path">The full path of a backup, of the directory of backups, or of an archive's folder in it.</param>
    /// <param name="whyNot">Says why the caller's state machine cannot take a state, or returns null. Such states are ignored.</param>
    /// <param name="clusterId">The cluster to choose if the directory has several, or null.</param>
    /// <param name="takesLatestHistory">
    /// Whether to choose the latest of several histories. A restore must not: it may be that of an empty cluster, or of a failed attempt.
    /// </param>
    /// <exception cref="InvalidDataException">There is no such history, there are several, or a backup is damaged.</exception>
    public static RecordedPast Find(string path, Func<SnapshotHeader, string?> whyNot, string? clusterId, bool takesLatestHistory)
    {
        if (File.Exists(path))
        {
            var backup = new ReplayStart(HeaderOf(path), path);
            return whyNot(backup.Header) is { } why
                ? throw new InvalidDataException($"{path} cannot be used: {why}.")
                : Of(path, DiskSync.ParentOf(path), [backup]);
        }

        if (!Directory.Exists(path))
        {
            throw new InvalidDataException($"{path} does not exist.");
        }

        var named = ArchiveFolder.At(path);
        var directory = named is null ? path : DiskSync.ParentOf(path);
        var starts = BackupsIn(directory).Concat(EmptyStatesIn(directory))
            .Where(start => named is null || (ClusterOf(start) == named.Cluster && start.History == named.History)).ToList();
        var fitting = starts.FindAll(start => whyNot(start.Header) is null);
        if (fitting.Count == 0)
        {
            throw new InvalidDataException(starts is [var other, ..]
                ? $"{path} cannot be used: {whyNot(other.Header)}."
                : WhyEmpty(directory));
        }

        return Of(path, directory, Choose(directory, fitting, clusterId, takesLatestHistory));
    }

    private static RecordedPast Of(string path, string directory, IEnumerable<ReplayStart> starts)
    {
        List<ReplayStart> sorted = [.. starts.OrderBy(start => start.Index)];
        return new RecordedPast(path, sorted, new LogArchive(directory, ClusterOf(sorted[0]), sorted[0].History));
    }

    private static IEnumerable<ReplayStart> Choose(string directory, List<ReplayStart> starts, string? clusterId, bool takesLatestHistory)
    {
        var ofCluster = starts.FindAll(start => start.Header.ClusterId == clusterId) is { Count: > 0 } own ? own : starts;
        var histories = ofCluster.GroupBy(start => (start.Header.ClusterId, start.History)).OrderBy(each => each.Key).ToList();
        var isOneCluster = histories[0].Key.ClusterId == histories[^1].Key.ClusterId;
        if (histories.Count == 1 || (isOneCluster && takesLatestHistory))
        {
            return histories[^1];
        }

        var archives = ArchiveFolder.AllIn(directory);
        var choices =
            from history in histories
            let latest = history.MaxBy(start => start.Index)!
            let archive = archives.Find(folder => folder.Cluster == ClusterOf(latest) && folder.History == history.Key.History)
            let began = ReplayPoint.TextOf(new HistoryStart(history.Key.History).Time.UtcDateTime)
            select $"{archive?.Path ?? latest.File} (cluster '{history.Key.ClusterId}', begun {began})";
        throw new InvalidDataException(
            $"{directory} has the past of several {(isOneCluster ? "histories" : "clusters")}. Name one: {string.Join(", ", choices)}.");
    }

    private static IEnumerable<ReplayStart> BackupsIn(string directory)
    {
        foreach (var file in FileNames.In(directory, ".backup"))
        {
            SnapshotHeader header;
            try
            {
                if (RegionBackupFile.IsOne(file))
                {
                    continue;
                }

                header = HeaderOf(file);
            }
            catch (FileNotFoundException)
            {
                // Its server has deleted it since the listing.
                continue;
            }

            yield return new ReplayStart(header, file);
        }
    }

    private static IEnumerable<ReplayStart> EmptyStatesIn(string directory) =>
        from folder in ArchiveFolder.AllIn(directory)
        from file in folder.Files().Where(file => file.First.Previous == LogIndex.Zero)
        let origin = file.ReadOrigin()
        where origin.Initial is not null
        let header = new SnapshotHeader(origin.ClusterId, LogIndex.Zero, Term.Zero, origin.Initial!) { StateMachine = origin.StateMachine }
        select new ReplayStart(header, File: null) { History = folder.History };

    private static SnapshotHeader HeaderOf(string file)
    {
        if (RegionBackupFile.IsOne(file))
        {
            throw new InvalidDataException($"{file} is the backup of a region. A region has no single log, so it cannot be replayed.");
        }

        try
        {
            return SnapshotFileReader.HeaderOf(file);
        }
        catch (Exception cause) when (cause is InvalidDataException or Google.Protobuf.InvalidProtocolBufferException)
        {
            var why = FailureText.Of(cause);
            throw new InvalidDataException($"{file} cannot be read: {why}. To use the other backups, move it aside.", cause);
        }
    }

    private static string WhyEmpty(string directory)
    {
        if (File.Exists(Path.Combine(directory, DirectoryIdentity.FileName)))
        {
            return $"{directory} is a data directory, not one of backups. Only RaftReplay opens that, with options for its journal.";
        }

        return FileNames.In(directory, ".backup").Any(RegionBackupFile.IsOne)
            ? $"{directory} has only backups of a region. A region has no single log, so it cannot be replayed."
            : $"{directory} has no backup, and no archive that begins with entry 1.";
    }

    private static string ClusterOf(ReplayStart start) => FileNames.Of(start.Header.ClusterId);
}
