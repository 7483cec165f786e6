using AkkaRaft.Core.Log;

namespace AkkaRaft.KeyValue.Store;

/// <summary>The numbered changes since the last compaction, oldest first.</summary>
internal sealed class UndoLog
{
    private readonly RecordQueue _changes;
    private readonly RetiredRecords _retired;

    public UndoLog(long first)
        : this(new RecordQueue(first), new RetiredRecords())
    {
    }

    private UndoLog(RecordQueue changes, RetiredRecords retired)
    {
        _changes = changes;
        _retired = retired;
    }

    public long First => _changes.First;

    public long Next => _changes.Next;

    public long Count => Next - First;

    /// <summary>A view that is valid until the change is removed.</summary>
    public KeyChange this[long number] => new(_changes[number], _retired);

    /// <summary>Adds a change with a copy of the version that it replaced, which must not be a <see cref="SharedRecord"/>.</summary>
    public void Add(long revision, KeyEventKind kind, KeyRecord previous) =>
        KeyChange.Fill(_changes.Append(KeyChange.HeadBytes + previous.Length), revision, kind, previous);

    /// <summary>Adds a change that refers to the version that it replaced. The caller must not change that record afterwards.</summary>
    public void AddWithoutCopy(long revision, KeyEventKind kind, object previous)
    {
        var retiredNumber = _retired.Add(previous);
        KeyChange.FillRetired(_changes.Append(KeyChange.HeadBytes + sizeof(long)), revision, kind, retiredNumber);
    }

    /// <summary>Removes the first change. An open capture may still read it.</summary>
    public void RemoveOldest(bool isCaptured)
    {
        if (this[First].RetiredNumber is { } number)
        {
            _retired.RemoveOldest(number, isCaptured);
        }

        _changes.RemoveBefore(First + 1, isCaptured);
    }

    /// <summary>A copy that another thread may read while this log changes.</summary>
    public UndoLog Capture() => new(_changes.Capture(), _retired.Capture());
}
