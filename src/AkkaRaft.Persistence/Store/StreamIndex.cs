using Google.Protobuf;
using Google.Protobuf.Collections;

namespace AkkaRaft.Persistence.Store;

/// <summary>
/// Finds the events of one namespace by stream and offset. A row costs far more than an entry in it. So consecutive events of one command
/// form a block, which has one row in each of their streams. The key of that row has the block's last offset.
/// </summary>
internal sealed class StreamIndex(IStateMachineContext context, string space)
{
    /// <summary>The most stored bytes of a block with several events. It is small, because each removal writes its rows again.</summary>
    public const int BlockBytes = 8 * 1024;

    /// <summary>Each value is a <see cref="Proto.StreamRow"/>.</summary>
    private static readonly Table<(string Namespace, string Stream, long BlockEnd), byte[]> StreamTable = new("streams");

    private readonly TableRows<(string Namespace, string Stream, long BlockEnd), byte[]> _rows = context.Open(StreamTable);

    public static IEnumerable<List<Proto.Event>> BlocksOf(IEnumerable<Proto.Event> events)
    {
        List<Proto.Event> block = [];
        long bytes = 0;
        foreach (var @event in events)
        {
            var added = StoreLimits.StoredBytesOf(@event);
            if (block.Count > 0 && bytes + added > BlockBytes)
            {
                yield return block;
                block = [];
                bytes = 0;
            }

            block.Add(@event);
            bytes += added;
        }

        if (block.Count > 0)
        {
            yield return block;
        }
    }

    public void Add(List<Proto.Event> block)
    {
        var rows =
            from @event in block
            from stream in Streams.Of(@event)
            group new Proto.EventKey { PersistenceId = @event.PersistenceId, SequenceNr = @event.SequenceNr, Offset = @event.Offset }
            by stream;
        foreach (var entries in rows)
        {
            Set(entries.Key, block[^1].Offset, entries);
        }
    }

    public void AddId(string id, long offset) => Set(Streams.PersistenceIds, offset, [new() { PersistenceId = id, Offset = offset }]);

    public void Remove(Proto.Event @event)
    {
        foreach (var stream in Streams.Of(@event))
        {
            var entries = EntriesOf(_rows.Get((space, stream, @event.BlockEnd)) ?? []);
            Set(stream, @event.BlockEnd, entries.Where(entry => entry.Offset != @event.Offset));
        }
    }

    /// <summary>Removes rows until the namespace has none, or the budget is spent.</summary>
    public void Clear(SweepBudget budget)
    {
        foreach (var (key, _) in budget.Take(_rows.RangeOf(space, int.MaxValue)))
        {
            _rows.Remove(key);
        }
    }

    /// <summary>Returns the entries after one offset, up to and including another.</summary>
    public IEnumerable<Proto.EventKey> Forward(string stream, long after, long until) => _rows
        .RangeOf((space, stream), from: (space, stream, after + 1), int.MaxValue)
        .SelectMany(row => EntriesOf(row.Value))
        .SkipWhile(entry => entry.Offset <= after)
        .TakeWhile(entry => entry.Offset <= until);

    /// <summary>Returns the same entries as <see cref="Forward"/>, newest first.</summary>
    public IEnumerable<Proto.EventKey> Backward(string stream, long after, long until)
    {
        // The newest entry may be in the middle of a block.
        var lastBlock = _rows.RangeOf((space, stream), from: (space, stream, until), limit: 1);
        return lastBlock
            .Concat(_rows.Range((space, stream, until - 1), (space, stream, after), int.MaxValue, backward: true))
            .SelectMany(row => EntriesOf(row.Value).Reverse())
            .SkipWhile(entry => entry.Offset > until)
            .TakeWhile(entry => entry.Offset > after);
    }

    private static RepeatedField<Proto.EventKey> EntriesOf(byte[] row) => Proto.StreamRow.Parser.ParseFrom(row).Entries;

    private void Set(string stream, long blockEnd, IEnumerable<Proto.EventKey> entries)
    {
        var row = new Proto.StreamRow { Entries = { entries } };
        if (row.Entries.Count > 0)
        {
            _rows.Set((space, stream, blockEnd), row.ToByteArray());
        }
        else
        {
            _rows.Remove((space, stream, blockEnd));
        }
    }
}
