namespace AkkaRaft.Journal;

internal sealed class LogReader(string folder, string persistenceId)
{
    /// <summary>Valid only after all frames have been read.</summary>
    public long DeletedUpTo { get; private set; }

    public long LastRecord { get; private set; }

    public SegmentScan? LastSegment { get; private set; }

    /// <summary>Starts at the segment that contains the record, so earlier frames may be included.</summary>
    public IEnumerable<Frame> Frames(long from = 0)
    {
        var segments = LogFolder.Segments(folder);
        var headers = segments.Select(SegmentScan.HeaderOf).ToList();
        var first = Math.Max(0, headers.FindLastIndex(header => header.PreviousRecord < from));
        LastRecord = headers.Count > 0 ? headers[first].PreviousRecord : 0;
        for (var i = first; i < segments.Count; i++)
        {
            Check(headers[i], segments[i]);
            var scan = LastSegment = SegmentScan.Of(segments[i]);
            foreach (var frame in scan.Frames())
            {
                LastRecord = scan.LastRecord;
                yield return frame;
            }

            DeletedUpTo = scan.DeletedUpTo;
            if (i == segments.Count - 1)
            {
                scan.CheckEnd();
            }
        }

        if (headers.Count > 0 && headers[0].PreviousRecord > DeletedUpTo)
        {
            throw new JournalDamagedException(
                $"The log in {folder} starts after record {headers[0].PreviousRecord}, but was only deleted up to {DeletedUpTo}:"
                + " segments are missing.");
        }
    }

    private void Check(SegmentHeader header, string path)
    {
        if (header.PersistenceId != persistenceId)
        {
            throw new IOException($"{path} belongs to the persistence id '{header.PersistenceId}', not to '{persistenceId}'.");
        }

        if (header.PreviousRecord != LastRecord)
        {
            throw new JournalDamagedException(
                $"{LastSegment?.Path ?? folder} is damaged at {LastSegment?.End}: its records end with {LastRecord}, but the next segment,"
                + $" {path}, starts after {header.PreviousRecord}.");
        }

        if (LogFolder.SegmentPath(folder, header.Segment) != path)
        {
            throw new JournalDamagedException($"{path} is segment {header.Segment}: it was renamed.");
        }
    }
}
