using System.Globalization;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Files;

/// <summary>Names the files in a log's folder, and reads its segments as one sequence without changing them.</summary>
internal static class LogFolder
{
    private const string Ending = ".segment";

    /// <summary>The longest id. As UTF-8, it fits into a <see cref="SegmentHeader"/>.</summary>
    private const int MaxIdLength = 255;

    /// <summary>Returns a log's folder.</summary>
    public static string Of(string directory, string persistenceId) => persistenceId.Length is > 0 and <= MaxIdLength
        ? Path.Combine(directory, FileNames.Of(persistenceId))
        : throw new ArgumentException(
            $"The persistence id '{persistenceId}' has {persistenceId.Length} characters; 1 to {MaxIdLength} are allowed.");

    public static string SegmentPath(string folder, long segment) => Path.Combine(folder, $"{segment:D10}{Ending}");

    public static string EndMarkPath(string folder) => Path.Combine(folder, "end");

    public static string[] Files(string folder) => FileNames.In(folder, Ending);

    /// <summary>The segment files in order. Throws unless their numbers are consecutive.</summary>
    public static IReadOnlyList<string> Segments(string folder)
    {
        var paths = Files(folder).Order(StringComparer.Ordinal).ToList();
        long? next = null;
        foreach (var path in paths)
        {
            if (!long.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || SegmentPath(folder, number) != path)
            {
                throw new JournalDamagedException($"{path} is not a valid segment name: a ten-digit number is expected.");
            }

            if (next is not null && number > next)
            {
                throw new JournalDamagedException($"{SegmentPath(folder, next.Value)} is missing, but a later segment exists.");
            }

            next = number + 1;
        }

        return paths;
    }

    /// <summary>Checks the last segment, and returns a scan positioned at the end of the log.</summary>
    public static SegmentScan ScanTail(string folder, string persistenceId)
    {
        var synced = EndMark.Read(EndMarkPath(folder));
        var tail = Scan(folder, persistenceId, long.MaxValue).Last();
        CheckEnd(folder, synced, tail.LastRecord);
        return tail;
    }

    /// <summary>Throws if the log ends before the record that its <see cref="EndMark"/> names.</summary>
    public static void CheckEnd(string folder, long synced, long lastRecord)
    {
        if (lastRecord < synced)
        {
            throw new JournalDamagedException(
                $"The log in {folder} ends with record {lastRecord}, but records up to {synced} were written: its last segment is damaged"
                + " or missing.");
        }
    }

    /// <summary>Reads frames, starting with the segment that holds record number <c>from</c>. May also return earlier records.</summary>
    public static IEnumerable<Frame> Frames(string folder, string persistenceId, long from) =>
        Scan(folder, persistenceId, from).SelectMany(scan => scan.Frames());

    /// <summary>Opens the segments in order and checks for gaps. The caller must read all frames of each one before moving on.</summary>
    private static IEnumerable<SegmentScan> Scan(string folder, string persistenceId, long from)
    {
        var paths = Segments(folder);
        var starts = paths.Select(path => SegmentScan.HeaderOf(path).PreviousRecord).ToList();
        SegmentScan? previous = null;
        var first = starts.FindLastIndex(start => start < from);
        foreach (var scan in paths.Skip(first).Select(SegmentScan.Of))
        {
            var path = scan.Path;
            var header = scan.Header;
            if (header.PersistenceId != persistenceId)
            {
                throw new IOException($"{path} belongs to the persistence id '{header.PersistenceId}', not to '{persistenceId}'.");
            }

            if (previous is not null && header.PreviousRecord != previous.LastRecord)
            {
                throw new JournalDamagedException(
                    $"{previous.Path} is damaged at byte {previous.End}: its last record is {previous.LastRecord}, but the next segment,"
                    + $" {path}, starts after record {header.PreviousRecord}.");
            }

            if (SegmentPath(folder, header.Segment) != path)
            {
                throw new JournalDamagedException($"{path} has the header of segment {header.Segment}, so it was renamed.");
            }

            yield return scan;
            previous = scan;
        }

        if (previous is null)
        {
            yield break;
        }

        previous.ReadToEnd();
        if (starts[0] > previous.DeletedUpTo)
        {
            throw new JournalDamagedException(
                $"The log in {folder} starts after record {starts[0]}, but only records up to {previous.DeletedUpTo} were deleted:"
                + " segments are missing.");
        }
    }
}
