using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Data;

/// <summary>Describes the entries of the archive that a command line names.</summary>
internal sealed class ArchiveReader
{
    /// <summary>How far to look back for the time of the first entry's batch.</summary>
    private const int MaxBatchEntries = 4096;

    private ArchiveReader(ArchiveFolder folder)
    {
        Folder = folder;
        Archive = new LogArchive(DiskSync.ParentOf(folder.Path), folder.Cluster, folder.History);
    }

    public ArchiveFolder Folder { get; }

    public LogArchive Archive { get; }

    /// <summary>Opens an archive's folder, or the latest history in a directory of backups. Returns null for any other path.</summary>
    public static ArchiveReader? At(string path, string? clusterId)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (File.Exists(path))
        {
            throw new NodeException($"{path} is a file. To read the archive of a backup, name its directory.", ExitCodes.WrongUse);
        }

        if (!Directory.Exists(path) || DirectoryIdentity.ExistsIn(path))
        {
            return null;
        }

        if (ArchiveFolder.At(path) is { } named)
        {
            return new ArchiveReader(named);
        }

        var all = ArchiveFolder.AllIn(path).DistinctBy(folder => (folder.Cluster, folder.History)).OrderBy(each => each.History).ToList();
        if (all.Count > 0 && clusterId is { Length: > 0 })
        {
            all = all.FindAll(folder => folder.Cluster == FileNames.Of(clusterId)) is [_, ..] ofCluster
                ? ofCluster
                : throw new NodeException($"{path} has no archive of '{clusterId}'. It has {PathsOf(all)}.", ExitCodes.Failure);
        }

        if (all is not [.., var latest])
        {
            return FileNames.In(path, ".backup").Length == 0
                ? null
                : throw new NodeException($"{path} has backups, but no archive. That needs akka-raft.archive-log = on.", ExitCodes.Failure);
        }

        if (all.Exists(folder => folder.Cluster != latest.Cluster))
        {
            throw new NodeException($"{path} has the archives of several clusters. Name one: {PathsOf(all)}.", ExitCodes.WrongUse);
        }

        if (all.Count > 1)
        {
            TextOutput.Note($"akkaraft: This is the latest history. To read an earlier one, name its folder: {PathsOf(all[..^1])}.");
        }

        return new ArchiveReader(latest);
    }

    /// <exception cref="NodeException">An entry is missing or damaged.</exception>
    public IEnumerable<RaftLogEntry> Read(LogIndex first, LogIndex last, EntryPrinter printer)
    {
        var start = Math.Max(Archive.StartOfRunTo(first).Value, first.Value - MaxBatchEntries);
        var times = new BatchTime();
        using var entries = Archive.After(new LogIndex(Math.Max(0, start - 1))).GetEnumerator();
        for (var index = start; index <= last.Value && MoveNext(entries); index++)
        {
            var (entry, decision) = entries.Current;
            var ticks = times.TicksOf(entry);
            if (entry.Index >= first)
            {
                var error = decision is null ? null : decision.Error ?? SkippedPayload.ByOperator;
                yield return printer.Describe(entry) with { UtcTicks = ticks, Error = error };
            }
        }
    }

    private static bool MoveNext(IEnumerator<RecordedEntry> entries)
    {
        try
        {
            return entries.MoveNext();
        }
        catch (Exception cause) when (cause is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new NodeException(cause.Message, ExitCodes.Failure, cause);
        }
    }

    private static string PathsOf(IEnumerable<ArchiveFolder> folders) =>
        string.Join(", ", folders.Select(folder => $"{folder.Path} (begun {new HistoryStart(folder.History).Time:u})"));
}
