namespace AkkaRaft.Persistence.Client;

/// <summary>Reads the events of a persistence id or of a stream, page by page. Replays and all queries use it.</summary>
/// <param name="store">The client.</param>
/// <param name="read">What to read. The reader changes it as it advances.</param>
/// <param name="isLive">Whether to continue beyond the end that the first page reports.</param>
internal sealed class PageReader(StoreClient store, Proto.Read read, bool isLive = false)
{
    private long? _end;
    private long _history;

    /// <summary>Whether the reader has reached the end of its range.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Whether the last page has reached the newest event.</summary>
    public bool HasCaughtUp => read.After >= _end;

    /// <summary>For a recovery: up to which number events were deleted when it selected its snapshot, if that is known.</summary>
    public long? DeletedAtSelection { get; set; }

    /// <summary>Whether a deletion has left a hole in a recovery.</summary>
    public bool WasOvertaken { get; private set; }

    /// <summary>Returns a reader of a whole stream after an offset.</summary>
    public static PageReader OfStream(StoreClient store, string stream, long after = 0, bool isLive = false) =>
        new(store, new Proto.Read { Stream = stream, After = after, Until = long.MaxValue, MaxCount = long.MaxValue }, isLive);

    /// <summary>Returns a reader of up to <c>max</c> events of a persistence id. Both numbers are inclusive.</summary>
    public static PageReader OfId(StoreClient store, string id, long from, long to, long max = long.MaxValue, bool isLive = false) =>
        new(store, new Proto.Read { PersistenceId = id, After = Math.Max(from, 1) - 1, Until = to, MaxCount = max }, isLive);

    /// <summary>Returns the offset after which a stream has its last <c>count</c> events.</summary>
    public static async Task<long> OffsetFromEndAsync(StoreClient store, string stream, int count, CancellationToken cancellation)
    {
        var read = new Proto.Read { Stream = stream, Until = long.MaxValue, MaxCount = count, Backward = true };
        while (read.MaxCount > 0 && read.Until > 0)
        {
            var page = await store.ReadAsync(read, cancellation).ConfigureAwait(false);
            read.MaxCount -= page.Events.Count;
            read.Until = page.Position;
        }

        return read.Until;
    }

    /// <summary>Returns the next events, each with its persistence id. There may be none although the reader is not done.</summary>
    /// <exception cref="QueryFailedException">There was no answer in time. The call can be repeated.</exception>
    public async Task<IReadOnlyList<Proto.Event>> NextAsync(CancellationToken cancellation)
    {
        var page = await store.ReadAsync(read, cancellation).ConfigureAwait(false);
        ThrowIfItCouldMissEvents(page);
        WasOvertaken |= HasHole(page);
        _end = page.End;
        _history = store.Raft.History;
        read.After = page.Position;
        read.MaxCount -= page.Events.Count;
        if (!isLive)
        {
            read.Until = Math.Min(read.Until, page.End);
        }

        IsDone = read.After >= read.Until || read.MaxCount <= 0;
        if (read.HasPersistenceId)
        {
            // The page leaves out what would be the same in each event.
            foreach (var @event in page.Events)
            {
                @event.PersistenceId = read.PersistenceId;
            }
        }

        return page.Events;
    }

    /// <summary>
    /// Deleted events before the first page are usually no hole, because a second attempt would lack them too. They are one if the deletion
    /// is new, and there is a later snapshot that a second attempt would load.
    /// </summary>
    private bool HasHole(Proto.Page page)
    {
        var isFirstPage = _end is null;
        var hasMissedSnapshot = page.DeletedTo > DeletedAtSelection && page.NewestSnapshot > read.After;
        return page.DeletedTo > read.After && (!isFirstPage || hasMissedSnapshot);
    }

    /// <summary>A restored store reuses the sequence numbers after its backup. Its offsets jump, so a stream can continue.</summary>
    private void ThrowIfItCouldMissEvents(Proto.Page page)
    {
        if (read.HasStream && read.After > page.End)
        {
            throw new InvalidOperationException(
                $"The query is at offset {read.After}, but the last one is {page.End}, so the query would miss new events. That offset is"
                + " from another namespace, from a database that was not imported, or from before the store was emptied. Begin at"
                + " Offset.NoOffset().");
        }

        if (read.HasPersistenceId && _end is not null && store.Raft.History != _history)
        {
            throw new InvalidOperationException(
                "The store was restored during this read. It may no longer have the events that were read so far.");
        }
    }
}
