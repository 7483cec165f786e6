using AkkaRaft.Journal;

namespace AkkaRaft.Node.Inspection;

/// <summary>Reads raft-log segments and continues past damage. Creates no files and takes no lock.</summary>
internal sealed class RaftLogSource : IJournalSource
{
    private readonly string _folder;

    private RaftLogSource(string folder) => _folder = folder;

    public string Name => $"{Path.GetFileName(Path.GetDirectoryName(_folder))}/{Path.GetFileName(_folder)}";

    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "raft-log");

    public static bool HasLog(string directory, string serverId) => HasSegments(LogFolder.Of(directory, serverId));

    public static RaftLogSource Open(string directory, string serverId)
    {
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        var folder = HasSegments(path) ? path : LogFolder.Of(path, serverId);
        return HasSegments(folder)
            ? new RaftLogSource(folder)
            : throw new NodeException($"There is no journal in {folder}: it has no segments.", ExitCodes.Failure);
    }

    public JournalFacts? Facts()
    {
        try
        {
            var segments = new DirectoryInfo(_folder).GetFiles("*.segment");
            var spares = new DirectoryInfo(_folder).GetFiles("*.spare");
            return new RaftLogFacts(
                segments.Length,
                segments.Sum(file => file.Length),
                spares.Length,
                spares.Sum(file => file.Length),
                SegmentScan.HeaderOf(segments[0].FullName).Format);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JournalDamagedException)
        {
            return null;
        }
    }

    public IReadOnlyList<string> FaultsOfFile() => [];

    /// <summary>Each segment is checked on its own, so that damage in one does not hide another's.</summary>
    public IEnumerable<JournalRow> Rows(string serverId)
    {
        var paths = LogFolder.Segments(_folder);
        var deletedUpTo = DeletedUpTo(paths);
        var last = default(long?);
        foreach (var path in paths)
        {
            var (scan, fault) = Scan(path, serverId, last, deletedUpTo);
            if (fault is not null)
            {
                yield return new JournalRow((last ?? 0) + 1, null, fault);
            }

            if (scan is null)
            {
                continue;
            }

            foreach (var row in RowsOf(scan, deletedUpTo))
            {
                yield return row;
            }

            last = scan.LastRecord;
        }
    }

    public string? FaultOfTail(string serverId) => null;

    public void Dispose()
    {
        // Each segment is open only while it is read.
    }

    public static bool HasSegments(string folder) => Directory.Exists(folder) && Directory.GetFiles(folder, "*.segment").Length > 0;

    private static (SegmentScan? Scan, string? Fault) Scan(string path, string serverId, long? last, long? deletedUpTo)
    {
        SegmentScan scan;
        try
        {
            scan = SegmentScan.Of(path);
        }
        catch (Exception fault) when (fault is JournalDamagedException or IOException)
        {
            return (null, fault.Message);
        }

        var header = scan.Header;
        var expected = last ?? Math.Min(header.PreviousRecord, deletedUpTo ?? header.PreviousRecord);
        return header switch
        {
            _ when header.PersistenceId != serverId => (null, $"{path} is a segment of '{header.PersistenceId}'"),
            _ when LogFolder.SegmentPath(Path.GetDirectoryName(path)!, header.Segment) != path =>
                (null, $"{path} is segment {header.Segment}: it was renamed"),
            _ when header.PreviousRecord != expected =>
                (scan, $"{path} begins after record {header.PreviousRecord}, but the log before it ends with record {expected}"),
            _ => (scan, null),
        };
    }

    /// <summary>Unreadable bytes count as damage if a valid frame follows them.</summary>
    private static IEnumerable<JournalRow> RowsOf(SegmentScan scan, long? deletedUpTo)
    {
        while (true)
        {
            using var frames = scan.Frames().GetEnumerator();
            var fault = default(string);
            while (MoveNext(frames, ref fault))
            {
                foreach (var record in StoredRecord.In(frames.Current))
                {
                    yield return record.Number <= deletedUpTo
                        ? new JournalRow(record.Number, null, null) { IsDeleted = true }
                        : JournalRow.Of(record.Number, record.SerializerId, record.Manifest, record.Data.ToArray());
                }
            }

            var later = scan.LaterFrame();
            fault ??= later is null ? null : $"{scan.Path} is damaged at {scan.End}, and a later record is at {later}";
            if (fault is not null)
            {
                yield return new JournalRow(scan.LastRecord + 1, null, fault);
            }

            if (later is not { } at)
            {
                break;
            }

            scan.SkipTo(at);
        }
    }

    private static bool MoveNext(IEnumerator<Frame> frames, ref string? fault)
    {
        try
        {
            return frames.MoveNext();
        }
        catch (Exception damage) when (damage is JournalDamagedException or IOException)
        {
            fault = damage.Message;
            return false;
        }
    }

    private static long? DeletedUpTo(IReadOnlyList<string> paths)
    {
        try
        {
            var scan = SegmentScan.Of(paths[^1]);
            _ = scan.Frames().Count();
            return scan.DeletedUpTo;
        }
        catch (Exception fault) when (fault is JournalDamagedException or IOException)
        {
            // Rows reports the damage.
            return null;
        }
    }
}
