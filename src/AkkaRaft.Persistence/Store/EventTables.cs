using Google.Protobuf;

namespace AkkaRaft.Persistence.Store;

/// <summary>The rows of one namespace's journal. Their values are Protobuf messages, unless they are numbers.</summary>
internal sealed class EventTables(IStateMachineContext context, string space)
{
    /// <summary>Each value is a <see cref="Proto.History"/>. An id is kept forever, so that its numbers are never reused.</summary>
    private static readonly Table<(string Namespace, string Id), byte[]> IdTable = new("ids");

    /// <summary>Each value is a <see cref="Proto.Event"/>. The events of an id are adjacent, so a recovery reads sequentially.</summary>
    private static readonly Table<(string Namespace, string Id, long SequenceNr), byte[]> EventTable = new("events");

    /// <summary>The ids whose deleted events still have rows, each with the number at which the sweep continues.</summary>
    private static readonly Table<(string Namespace, string Id), long> UnsweptTable = new("deleted-events");

    private readonly TableRows<(string Namespace, string Id), byte[]> _ids = context.Open(IdTable);
    private readonly TableRows<(string Namespace, string Id, long SequenceNr), byte[]> _events = context.Open(EventTable);
    private readonly TableRows<(string Namespace, string Id), long> _unswept = context.Open(UnsweptTable);
    private readonly StreamIndex _streams = new(context, space);

    public bool IsEmpty => !_ids.RangeOf(space, limit: 1).Any();

    /// <summary>
    /// Removes the rows of some deleted events. It goes round the ids of all namespaces, so that busy ones cannot starve the rest.
    /// </summary>
    /// <returns>Where to continue, or null if nothing is left.</returns>
    public static SweepPosition? Sweep(IStateMachineContext context, SweepPosition first, SweepBudget budget)
    {
        var unswept = context.Open(UnsweptTable);
        foreach (var (key, from) in unswept.Range((first.Namespace, first.PersistenceId), int.MaxValue))
        {
            if (budget.IsSpent || !new EventTables(context, key.Namespace).TrySweep(key.Id, from, budget))
            {
                return new SweepPosition(key.Namespace, key.Id);
            }
        }

        return unswept.Range(limit: 1).Select(row => new SweepPosition(row.Key.Namespace, row.Key.Id)).FirstOrDefault();
    }

    public Proto.History? HistoryOf(string id) => _ids.Get((space, id)) is { } row ? Proto.History.Parser.ParseFrom(row) : null;

    /// <summary>Uses the sequence numbers of a write. <see cref="Append"/> must store its events in the same command.</summary>
    /// <param name="state">The state before the write.</param>
    /// <param name="write">A write that continues the history.</param>
    /// <param name="history">The row of the write's id, or null if the id is new.</param>
    public NamespaceState Reserve(NamespaceState state, Proto.Write write, Proto.History? history)
    {
        var next = new Proto.History { Highest = write.Last, DeletedTo = history?.DeletedTo ?? 0, LastWriter = write.Writer };
        _ids.Set((space, write.PersistenceId), next.ToByteArray());
        return history is null ? ListId(state, write.PersistenceId) : state;
    }

    public NamespaceState Append(NamespaceState state, List<Proto.Write> writes)
    {
        List<Proto.Event> events = [];
        var now = context.Now.UtcTicks;
        foreach (var write in writes)
        {
            foreach (var written in write.Events)
            {
                var offset = state.LastOffset + events.Count + 1;
                events.Add(new(written) { PersistenceId = write.PersistenceId, Writer = write.Writer, Timestamp = now, Offset = offset });
            }
        }

        foreach (var block in StreamIndex.BlocksOf(events))
        {
            Add(block);
        }

        return state with { LastOffset = state.LastOffset + events.Count };
    }

    public NamespaceState Import(NamespaceState state, Proto.ImportedRows rows)
    {
        foreach (var highest in rows.Highest)
        {
            _ids.Set((space, highest.PersistenceId), new Proto.History { Highest = highest.SequenceNr }.ToByteArray());
            state = ListId(state, highest.PersistenceId);
        }

        // Each event is a block of its own, so the events may come in any order.
        foreach (var imported in rows.Events)
        {
            Add([imported.Clone()]);
            state = state with { LastOffset = Math.Max(state.LastOffset, imported.Offset) };
        }

        return state;
    }

    /// <summary>Removes the rows of an interrupted import until there are none, or the budget is spent.</summary>
    public void Clear(SweepBudget budget)
    {
        _streams.Clear(budget);
        foreach (var (key, _) in budget.Take(_events.RangeOf(space, int.MaxValue)))
        {
            _events.Remove(key);
        }

        foreach (var (key, _) in budget.Take(_ids.RangeOf(space, int.MaxValue)))
        {
            _ids.Remove(key);
        }
    }

    /// <summary>Hides events at once. <see cref="Sweep"/> removes their rows later.</summary>
    public void Delete(Proto.DeleteEvents delete)
    {
        var id = delete.PersistenceId;
        if (HistoryOf(id) is not { } history || Math.Min(delete.To, history.Highest) <= history.DeletedTo)
        {
            return;
        }

        if (!_unswept.TryGet((space, id), out _))
        {
            _unswept.Set((space, id), history.DeletedTo + 1);
        }

        history.DeletedTo = Math.Min(delete.To, history.Highest);
        _ids.Set((space, id), history.ToByteArray());
    }

    public Proto.Page Read(NamespaceState state, Proto.Read read)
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
        from row in _events.Range((space, id, after + 1), (space, id, until + 1), StoreLimits.PageRows + 1)
        select (row.Key.SequenceNr, (Proto.Event?)Proto.Event.Parser.ParseFrom(row.Value));

    /// <summary>Returns the rows of a stream. An event that has been deleted is null.</summary>
    private IEnumerable<(long Position, Proto.Event? Event)> RowsOfStream(Proto.Read read, long after, long until)
    {
        var entries = read.Backward ? _streams.Backward(read.Stream, after, until) : _streams.Forward(read.Stream, after, until);
        var listsIds = read.Stream == Streams.PersistenceIds;
        return entries.Select(key => (key.Offset, listsIds ? new Proto.Event { PersistenceId = key.PersistenceId } : EventAt(key)));
    }

    private Proto.Event? EventAt(Proto.EventKey key)
    {
        if (key.SequenceNr <= HistoryOf(key.PersistenceId)?.DeletedTo)
        {
            return null;
        }

        var @event = Proto.Event.Parser.ParseFrom(_events.Get((space, key.PersistenceId, key.SequenceNr)));
        @event.PersistenceId = key.PersistenceId;
        return @event;
    }

    private NamespaceState ListId(NamespaceState state, string id)
    {
        var offset = state.LastIdOffset + 1;
        _streams.AddId(id, offset);
        return state with { LastIdOffset = offset };
    }

    /// <summary>Stores a block. It changes the events into the form of their rows.</summary>
    private void Add(List<Proto.Event> block)
    {
        _streams.Add(block);
        foreach (var @event in block)
        {
            var key = (space, @event.PersistenceId, @event.SequenceNr);
            @event.PersistenceId = "";
            @event.BlockEnd = block[^1].Offset;
            _events.Set(key, @event.ToByteArray());
        }
    }

    /// <summary>Removes the rows of an id's deleted events. Returns false if the budget has not been enough for all.</summary>
    private bool TrySweep(string id, long from, SweepBudget budget)
    {
        var deletedTo = HistoryOf(id)!.DeletedTo;
        foreach (var (key, row) in _events.Range((space, id, from), (space, id, deletedTo + 1), int.MaxValue))
        {
            var @event = Proto.Event.Parser.ParseFrom(row);
            @event.PersistenceId = id;

            // The other entries of its block are written again.
            var bytes = Math.Clamp(StoreLimits.StoredBytesOf(@event), StreamIndex.BlockBytes, StoreLimits.MaxStoredBytes);
            if (!budget.Allows(bytes))
            {
                _unswept.Set((space, id), key.SequenceNr);
                return false;
            }

            _events.Remove(key);
            _streams.Remove(@event);
            budget.Spend(bytes);
        }

        _unswept.Remove((space, id));
        budget.Spend(bytes: 0);
        return true;
    }
}
