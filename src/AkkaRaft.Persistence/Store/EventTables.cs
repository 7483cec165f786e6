using Google.Protobuf;

namespace AkkaRaft.Persistence.Store;

/// <summary>The tables of the journal. Their values are Protobuf messages, unless they are numbers.</summary>
internal sealed class EventTables(IStateMachineContext context)
{
    /// <summary>Each value is a <see cref="Proto.History"/>. An id stays for good, so that its numbers are never reused.</summary>
    private static readonly Table<string, byte[]> IdTable = new("ids");

    /// <summary>Each value is a <see cref="Proto.Event"/>.</summary>
    private static readonly Table<(string Id, long SequenceNr), byte[]> EventTable = new("events");

    /// <summary>Each value is a <see cref="Proto.EventKey"/>.</summary>
    private static readonly Table<(string Stream, long Offset), byte[]> StreamTable = new("streams");

    /// <summary>The ids whose deleted events still have rows, each with the number at which the sweep continues.</summary>
    private static readonly Table<string, long> UnsweptTable = new("deleted-events");

    private readonly TableRows<string, byte[]> _ids = context.Open(IdTable);
    private readonly TableRows<(string Id, long SequenceNr), byte[]> _events = context.Open(EventTable);
    private readonly TableRows<(string Stream, long Offset), byte[]> _streams = context.Open(StreamTable);
    private readonly TableRows<string, long> _unswept = context.Open(UnsweptTable);

    public bool IsEmpty => !_ids.Range(limit: 1).Any();

    public Proto.History? HistoryOf(string id) => _ids.Get(id) is { } row ? Proto.History.Parser.ParseFrom(row) : null;

    /// <param name="state">The state before the write.</param>
    /// <param name="write">A write that continues the history.</param>
    /// <param name="history">The row of the write's id, or null if the id is new.</param>
    public PersistenceState Append(PersistenceState state, Proto.Write write, Proto.History? history)
    {
        var next = new Proto.History { Highest = write.Last, DeletedTo = history?.DeletedTo ?? 0, LastWriter = write.Writer };
        _ids.Set(write.PersistenceId, next.ToByteArray());
        if (history is null)
        {
            state = ListId(state, write.PersistenceId);
        }

        var offset = state.LastOffset;
        foreach (var written in write.Events)
        {
            offset++;
            Add(write.PersistenceId, new Proto.Event(written) { Writer = write.Writer, Timestamp = context.Now.UtcTicks, Offset = offset });
        }

        return state with { LastOffset = offset };
    }

    public PersistenceState Import(PersistenceState state, Proto.ImportedRows rows)
    {
        foreach (var highest in rows.Highest)
        {
            _ids.Set(highest.PersistenceId, new Proto.History { Highest = highest.SequenceNr }.ToByteArray());
            state = ListId(state, highest.PersistenceId);
        }

        foreach (var imported in rows.Events)
        {
            Add(imported.PersistenceId, new Proto.Event(imported) { PersistenceId = "" });
            state = state with { LastOffset = Math.Max(state.LastOffset, imported.Offset) };
        }

        return state;
    }

    /// <summary>Hides events at once. <see cref="Sweep"/> removes their rows later.</summary>
    public void Delete(Proto.DeleteEvents delete)
    {
        var id = delete.PersistenceId;
        if (HistoryOf(id) is not { } history || Math.Min(delete.To, history.Highest) <= history.DeletedTo)
        {
            return;
        }

        if (!_unswept.TryGet(id, out _))
        {
            _unswept.Set(id, history.DeletedTo + 1);
        }

        history.DeletedTo = Math.Min(delete.To, history.Highest);
        _ids.Set(id, history.ToByteArray());
    }

    /// <summary>Removes the rows of some deleted events. It goes round the ids, so that busy ones cannot starve the rest.</summary>
    /// <returns>The id to continue at, or null if nothing is left.</returns>
    public string? Sweep(string firstId, SweepBudget budget)
    {
        foreach (var (id, from) in _unswept.Range(firstId, int.MaxValue))
        {
            if (budget.IsSpent)
            {
                return id;
            }

            var deletedTo = HistoryOf(id)!.DeletedTo;
            foreach (var (key, row) in _events.Range((id, from), (id, deletedTo + 1), int.MaxValue))
            {
                var @event = Proto.Event.Parser.ParseFrom(row);
                @event.PersistenceId = id;
                var bytes = StoreLimits.StoredBytesOf(@event);
                if (!budget.Allows(bytes))
                {
                    _unswept.Set(id, key.SequenceNr);
                    return id;
                }

                Remove(@event);
                budget.Spend(bytes);
            }

            _unswept.Remove(id);
            budget.Spend(bytes: 0);
        }

        return _unswept.Range(limit: 1).Select(row => row.Key).FirstOrDefault();
    }

    public Proto.Page Read(PersistenceState state, Proto.Read read)
    {
        var page = new Proto.Page();
        if (read.HasPersistenceId)
        {
            var history = HistoryOf(read.PersistenceId) ?? new Proto.History();
            page.End = history.Highest;
            page.DeletedTo = history.DeletedTo;
        }
        else
        {
            page.End = read.Stream == Streams.PersistenceIds ? state.LastIdOffset : state.LastOffset;
        }

        // A deleted event may still have its row.
        var after = Math.Max(read.After, page.DeletedTo);
        var until = Math.Min(read.Until, page.End);
        page.Position = read.Backward ? Math.Max(after, until) : after;
        if (after < until && read.MaxCount > 0)
        {
            var rows = read.HasPersistenceId ? RowsOfId(read.PersistenceId, after, until) : RowsOfStream(read, after, until);
            var isComplete = Fill(page, read, rows);
            if (isComplete)
            {
                page.Position = read.Backward ? after : until;
            }
        }

        return page;
    }

    /// <summary>Adds events to a page until it is full. Returns whether it has reached the end of the rows.</summary>
    private static bool Fill(Proto.Page page, Proto.Read read, IEnumerable<(long Position, Proto.Event? Event)> rows)
    {
        var maxBytes = Math.Min(read.MaxBytes, StoreLimits.PageBytes);
        var bytes = 0;
        foreach (var (count, (position, @event)) in rows.Index())
        {
            // The first event is always added. It has fitted into a command, so it fits into an answer.
            bytes += @event is null ? 0 : 1 + CodedOutputStream.ComputeMessageSize(@event);
            if (count == StoreLimits.PageRows || page.Events.Count == read.MaxCount || (bytes > maxBytes && page.Events.Count > 0))
            {
                return false;
            }

            if (@event is not null)
            {
                page.Events.Add(@event);
            }

            page.Position = read.Backward ? position - 1 : position;
        }

        return true;
    }

    private IEnumerable<(long Position, Proto.Event? Event)> RowsOfId(string id, long after, long until) =>
        from row in _events.Range((id, after + 1), (id, until + 1), StoreLimits.PageRows + 1)
        select (row.Key.SequenceNr, (Proto.Event?)Proto.Event.Parser.ParseFrom(row.Value));

    /// <summary>Returns the rows of a stream. An event that has been deleted is null.</summary>
    private IEnumerable<(long Position, Proto.Event? Event)> RowsOfStream(Proto.Read read, long after, long until)
    {
        var stream = read.Stream;
        var rows = read.Backward
            ? _streams.Range((stream, until), (stream, after), StoreLimits.PageRows + 1, backward: true)
            : _streams.Range((stream, after + 1), (stream, until + 1), StoreLimits.PageRows + 1);
        foreach (var row in rows)
        {
            var key = Proto.EventKey.Parser.ParseFrom(row.Value);
            yield return (row.Key.Offset, stream == Streams.PersistenceIds ? new() { PersistenceId = key.PersistenceId } : EventAt(key));
        }
    }

    private Proto.Event? EventAt(Proto.EventKey key)
    {
        if (key.SequenceNr <= HistoryOf(key.PersistenceId)?.DeletedTo)
        {
            return null;
        }

        var @event = Proto.Event.Parser.ParseFrom(_events.Get((key.PersistenceId, key.SequenceNr)));
        @event.PersistenceId = key.PersistenceId;
        return @event;
    }

    private PersistenceState ListId(PersistenceState state, string id)
    {
        var offset = state.LastIdOffset + 1;
        _streams.Set((Streams.PersistenceIds, offset), new Proto.EventKey { PersistenceId = id }.ToByteArray());
        return state with { LastIdOffset = offset };
    }

    private void Add(string id, Proto.Event @event)
    {
        _events.Set((id, @event.SequenceNr), @event.ToByteArray());
        var key = new Proto.EventKey { PersistenceId = id, SequenceNr = @event.SequenceNr }.ToByteArray();
        foreach (var stream in Streams.Of(@event))
        {
            _streams.Set((stream, @event.Offset), key);
        }
    }

    private void Remove(Proto.Event @event)
    {
        _events.Remove((@event.PersistenceId, @event.SequenceNr));
        foreach (var stream in Streams.Of(@event))
        {
            _streams.Remove((stream, @event.Offset));
        }
    }
}
