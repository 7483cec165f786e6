using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// A position in the undo log. A watcher either reads from that log or waits in the index, so a slow one needs no queue of events.
/// <c>wake</c> runs on the thread that applies commands, and must not block.
/// </summary>
internal sealed class Watcher(KeyRange range, long fromRevision, Action wake)
{
    // Commands wait during a read, so it is short even if no change matches.
    private const int ChangesPerRead = 512;

    public KeyRange Range => range;

    public long NextRevision { get; private set; } = fromRevision;

    /// <summary>How many changes at <see cref="NextRevision"/> have been read, including those of other keys.</summary>
    public int Skip { get; set; }

    public bool WithPrevious { get; init; }

    /// <summary>Reads the next page of events. The caller must check first that the position is not compacted.</summary>
    public void Read(VersionedKeys keys, ICollection<Event> events)
    {
        var changes = keys.Changes;
        var number = Math.Min(keys.FirstChangeFrom(NextRevision) + Skip, changes.Next);
        var end = Math.Min(changes.Next, number + ChangesPerRead);
        var sizeBytes = 0;
        for (; number < end; number++)
        {
            var change = changes[number];
            if (!range.Contains(change.Previous.Key))
            {
                continue;
            }

            var written = keys.WrittenBy(change);
            if (sizeBytes > 0 && sizeBytes + written.Length > RangeReader.PageBytes)
            {
                break;
            }

            var hasPrevious = WithPrevious && change.Previous.Head.IsLive;
            sizeBytes += written.Length + (hasPrevious ? change.SizeBytes : 0) + RangeReader.OverheadBytes;
            events.Add(new Event
            {
                Type = change.Kind == KeyEventKind.Set ? Event.Types.EventType.Put : Event.Types.EventType.Delete,
                Kv = written.ToMessage(),
                PrevKv = hasPrevious ? change.Previous.ToMessage() : null,
                Expired = change.Kind == KeyEventKind.Expired,
            });
        }

        NextRevision = number < changes.Next ? changes[number].Revision : Math.Max(NextRevision, keys.Revision + 1);
        Skip = (int)(number - keys.FirstChangeFrom(NextRevision));
    }

    /// <summary>Advances a watcher that is not waiting to a revision. No earlier change matched its range.</summary>
    public void SkipTo(long revision)
    {
        NextRevision = revision;
        Skip = 0;
    }

    /// <summary>Wakes the watcher and advances it to a revision. No earlier change matched its range.</summary>
    public void Continue(long revision)
    {
        NextRevision = Math.Max(NextRevision, revision);
        wake();
    }
}
