using AkkaRaft.Core.Membership;

namespace AkkaRaft.Tables;

/// <summary>What a call of the user's code may do with its tables.</summary>
internal enum TableAccess
{
    Read,

    /// <summary>The writes have a limit, and take effect only if the call succeeds.</summary>
    Command,

    /// <summary>The writes have no limit, so they reach the store in batches. If the call throws, the server rebuilds the state.</summary>
    Migration,
}

/// <summary>The tables of one state machine. It holds the writes of the current call until that call has succeeded.</summary>
internal sealed class TableState(IRowStore store) : IDisposable
{
    /// <summary>This is not a setting, because all servers must fail the same commands.</summary>
    private const int MaxCommandBytes = 16 << 20;

    /// <summary>What a command or a query may read from ranges. The user's code may keep each row, and all other requests wait.</summary>
    private const int MaxRangeBytes = 32 << 20;

    /// <summary>About the memory that the objects of a row take in addition to its bytes.</summary>
    private const int RowOverheadBytes = 64;

    /// <summary>The size at which a migration or a restore passes its writes to the store, and a scan ends its page.</summary>
    private const int BatchBytes = 1 << 20;

    private const int MaxPageRows = 128;
    private const int MaxKnownKinds = 10_000;
    private const int NoThread = 0;

    private readonly MemoryRows _written = new();

    /// <summary>The kind of key that each table is known to have. It saves reads, and never changes an outcome.</summary>
    private readonly Dictionary<string, string> _kinds = [];

    private long _writtenBytes;
    private long _rangeBytes;
    private RowTotals _totalsOfStore;

    /// <summary>Counts the changes of the store. A scan that sees a change reads its page again.</summary>
    private long _storeVersion;

    /// <summary>The last lookup in the store. Most writes follow a read of their row, and need the old row's hash.</summary>
    private Lookup? _lastLookup;

    private TableAccess _access;
    private int _thread = NoThread;

    public IRowStore Store { get; private set; } = store;

    /// <summary>Whether the current call is that of a command, and not a query or a migration.</summary>
    public bool IsInCommand => _thread != NoThread && _access == TableAccess.Command;

    /// <summary>The totals with the writes of the current call.</summary>
    public RowTotals Totals { get; private set; }

    /// <summary>Receives what is read from the store, so that the TestKit can repeat a call. A missing row comes as a removal.</summary>
    public Action<StoredRow>? OnRead { get; set; }

    /// <summary>Whether the current entry is from before <see cref="ClusterFormat.ExactValues"/>, which let some values change.</summary>
    public Func<bool> IsEarly { get; init; } = () => false;

    /// <summary>Lets the TestKit reorder the dictionaries and sets in each value that is read.</summary>
    public Func<object, object>? Reorder { get; init; }

    /// <summary>Writes any number of rows into a store, and never holds more than a batch of them.</summary>
    public static void Load(IRowStore store, IEnumerable<StoredRow> rows)
    {
        List<StoredRow> batch = [];
        var sizeBytes = 0;
        foreach (var row in rows)
        {
            batch.Add(row);
            sizeBytes += row.SizeBytes;
            if (sizeBytes >= BatchBytes)
            {
                store.Write(batch);
                batch.Clear();
                sizeBytes = 0;
            }
        }

        store.Write(batch);
    }

    /// <summary>Opens the tables to the current thread. Dispose of the result when the user's code has returned or thrown.</summary>
    public Call Begin(TableAccess access)
    {
        _access = access;
        _rangeBytes = 0;
        _thread = Environment.CurrentManagedThreadId;
        return new Call(this);
    }

    /// <summary>Switches to the rows of a restored state, and closes the former ones.</summary>
    public void Replace(IRowStore restored, RowTotals totals)
    {
        Store.Dispose();
        Store = restored;
        _kinds.Clear();
        Totals = totals;
        OnStoreChanged();
    }

    /// <summary>Throws if a table has keys of another kind. Each write passes this check, so the first row stands for all.</summary>
    public void RequireKind(KeyCodec keys)
    {
        RequireCall();
        if (_kinds.GetValueOrDefault(keys.Table) == keys.Kind)
        {
            return;
        }

        // Other servers may skip this read, so it must not count towards the call's limit.
        var counted = _rangeBytes;
        _rangeBytes = 0;
        var mismatch = Scan(keys.All(isBackward: false), limit: 1).Select(row => keys.MismatchOf(row.Key)).FirstOrDefault();
        _rangeBytes = counted;
        _kinds[keys.Table] = mismatch is null ? keys.Kind : throw mismatch;
    }

    public StoredRow? Find(byte[] key)
    {
        RequireCall();
        if (_written.Find(key) is { } written)
        {
            return written.IsRemoval ? null : written;
        }

        if (_lastLookup is not { } lookup || RowRange.Compare(lookup.Key, key) != 0)
        {
            lookup = new Lookup(key, Store.Find(key));
            _lastLookup = lookup;
        }

        OnRead?.Invoke(lookup.Row ?? StoredRow.RemovalOf(key));
        return lookup.Row;
    }

    public void Set(StoredRow row)
    {
        RequireWrites();
        var others = Find(row.Key) is { } former ? Totals.Without(former) : Totals;
        Buffer(row, others.With(row));
    }

    public bool Remove(byte[] key)
    {
        RequireWrites();
        if (Find(key) is not { } former)
        {
            return false;
        }

        Buffer(StoredRow.RemovalOf(key), Totals.Without(former));
        return true;
    }

    /// <summary>Merges the rows of the store with the writes of the current call.</summary>
    /// <remarks>
    /// It reads the store in pages, and keeps no iterator open. The user's code may abandon this sequence, or keep it after the call.
    /// </remarks>
    public IEnumerable<StoredRow> Scan(RowRange range, int limit)
    {
        Page? page = null;
        var pageRows = Math.Min(limit, MaxPageRows);
        var rest = range;
        for (var returned = 0; returned < limit;)
        {
            RequireCall();
            if (page is null || page.StoreVersion != _storeVersion || page is { Rows.Count: 0, IsLast: false })
            {
                page = ReadPage(rest, pageRows);

                // The first page stops at the limit. Later pages are larger, because this call may have removed many of the rows.
                pageRows = MaxPageRows;
            }

            if (TakeNext(rest, page.Rows) is not { } row)
            {
                yield break;
            }

            rest = rest.After(row.Key);
            if (!row.IsRemoval)
            {
                CountRead(row);
                returned++;
                yield return row;
            }
        }
    }

    public void Dispose() => Store.Dispose();

    /// <summary>Returns the first row of a range, from the writes or from the store. A write hides the stored row with its key.</summary>
    private StoredRow? TakeNext(RowRange range, Queue<StoredRow> stored)
    {
        var written = _written.First(range);
        if (!stored.TryPeek(out var next) || (written is { } first && range.Precedes(first.Key, next.Key)))
        {
            return written;
        }

        stored.Dequeue();
        return _written.Find(next.Key) ?? next;
    }

    private Page ReadPage(RowRange range, int maxRows)
    {
        Queue<StoredRow> rows = [];
        var sizeBytes = 0;
        foreach (var row in Store.Scan(range))
        {
            OnRead?.Invoke(row);
            rows.Enqueue(row);
            sizeBytes += row.SizeBytes;
            if (rows.Count == maxRows || sizeBytes >= BatchBytes)
            {
                return new Page(rows, IsLast: false, _storeVersion);
            }
        }

        return new Page(rows, IsLast: true, _storeVersion);
    }

    private void CountRead(StoredRow row)
    {
        _rangeBytes += row.SizeBytes + RowOverheadBytes;
        if (_access != TableAccess.Migration && _rangeBytes > MaxRangeBytes)
        {
            throw new InvalidOperationException(
                $"A command or a query may read {MaxRangeBytes >> 20} MiB from ranges. Use pages: pass a first key and a limit.");
        }
    }

    private void Buffer(StoredRow write, RowTotals totals)
    {
        if (_access == TableAccess.Command && _writtenBytes + write.SizeBytes > MaxCommandBytes)
        {
            throw new InvalidOperationException(
                $"A command may write {MaxCommandBytes >> 20} MiB to its tables. Write a part, and start a timer for the rest.");
        }

        _written.Put(write);
        _writtenBytes += write.SizeBytes;
        Totals = totals;
        if (_access == TableAccess.Migration && _writtenBytes >= BatchBytes)
        {
            WriteToStore();
        }
    }

    private void WriteToStore()
    {
        if (!_written.IsEmpty)
        {
            Store.Write(_written.Scan(RowRange.AllTables));
            OnStoreChanged();
        }
    }

    private void OnStoreChanged()
    {
        _storeVersion++;
        _lastLookup = null;
        _totalsOfStore = Totals;
        DiscardWrites();
    }

    private void DiscardWrites()
    {
        _written.Clear();
        _writtenBytes = 0;
        Totals = _totalsOfStore;
    }

    private void End()
    {
        _thread = NoThread;
        if (!_written.IsEmpty || _kinds.Count > MaxKnownKinds)
        {
            // The failed call may have emptied a table, and given it another kind of key.
            _kinds.Clear();
        }

        DiscardWrites();
    }

    private void RequireCall()
    {
        if (_thread != Environment.CurrentManagedThreadId)
        {
            throw new InvalidOperationException(
                "Tables can be used only in a command, a query or a migration, and on its thread."
                + " Accepts and VersionFor cannot read them.");
        }
    }

    private void RequireWrites()
    {
        RequireCall();
        if (_access == TableAccess.Read)
        {
            throw new InvalidOperationException("A query cannot change a table. Change it in Apply.");
        }
    }

    /// <summary>One call of the user's code. Its writes are discarded unless it completes.</summary>
    internal readonly struct Call(TableState tables) : IDisposable
    {
        /// <exception cref="StorageEngineException">The store has failed, so the call's result and its writes may be wrong.</exception>
        public void Complete()
        {
            tables.Store.ThrowIfFailed();
            tables.WriteToStore();
        }

        public void Dispose() => tables.End();
    }

    private readonly record struct Lookup(byte[] Key, StoredRow? Row);

    private sealed record Page(Queue<StoredRow> Rows, bool IsLast, long StoreVersion);
}
