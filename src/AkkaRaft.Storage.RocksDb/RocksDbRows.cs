using System.Runtime.InteropServices;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;
using RocksDbSharp;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>Rows in one column family of RocksDB. It has no write-ahead log, because the Raft log repeats what a crash has lost.</summary>
internal sealed class RocksDbRows(RocksDbSharp.RocksDb database) : IRowDatabase
{
    private static readonly WriteOptions WithoutLog = new WriteOptions().DisableWal(1);

    private readonly EmptyRanges _empty = new();
    private readonly SequenceEnds _ends = new();
    private readonly RecentWrites _recent = new();
    private readonly HeldWrites _held = new();

    /// <summary>The save for which writes are held, or null.</summary>
    private PendingSave? _save;

    public static StorageEngineException FailureOf(RocksDbException cause) => new($"RocksDB reports: {cause.Message}", cause)
    {
        // The exception has no status code.
        IsDamage = cause.Message.StartsWith("Corruption", StringComparison.Ordinal),
    };

    public StoredRow? Find(byte[] key)
    {
        if ((_recent.Find(key) ?? _held.Rows.Find(key)) is { } written)
        {
            return written.IsRemoval ? null : written;
        }

        if (_ends.IsBeyondEnd(key))
        {
            return null;
        }

        try
        {
            if (database.Get(key) is { } value)
            {
                return new StoredRow(key, value);
            }

            _ends.OnMiss(key, Scan);
            return null;
        }
        catch (RocksDbException cause)
        {
            throw FailureOf(cause);
        }
    }

    public IEnumerable<StoredRow> Scan(RowRange range)
    {
        if (range.IsEmpty)
        {
            yield break;
        }

        WriteRecent();
        using var cursor = new Cursor(database, _held.Rows, range, new ReadOptions());
        for (var rest = range; NextRow(cursor, rest) is { } row; rest = rest.After(row.Key))
        {
            yield return row;
        }
    }

    public void Write(IEnumerable<StoredRow> batch)
    {
        foreach (var row in batch)
        {
            _recent.Put(row);
        }

        if (_held.IsFull)
        {
            _save?.Finish();
        }

        if (_recent.IsFull || _save is { IsOver: true })
        {
            WriteRecent();
        }
    }

    public PendingSave BeginSave(string folder)
    {
        _save?.Finish();
        WriteRecent();
        _save = new PendingSave(() => CreateCheckpoint(folder));
        return _save;
    }

    public void Verify(IEnumerable<string> fileNames)
    {
        var written = FileChecksums.Of(database);
        foreach (var name in fileNames)
        {
            using var file = KnownFile.OpenToRead(Path.Combine(database.Path, name));
            if (!written.TryGetValue(name, out var checksum) || Crc32C.Of(file) != checksum)
            {
                throw new StorageEngineException($"{name} has changed since RocksDB wrote it") { IsDamage = true };
            }
        }
    }

    public IRowView TakeView()
    {
        WriteRecent();
        return new View(database, database.CreateSnapshot(), _held.Rows.Copy());
    }

    public void Dispose()
    {
        // Closing the database under a checkpoint would crash.
        _save?.Finish();
        database.Dispose();
    }

    private void CreateCheckpoint(string folder)
    {
        // RocksDB reads paths as UTF-8. On Windows, Checkpoint.Save of the package (11.12) passes them in the ANSI code page.
        var path = Marshal.StringToCoTaskMemUTF8(folder);
        try
        {
            // This flushes the buffer. With a log_size_for_flush above 0, it would rely on the log and lose the latest writes.
            using var checkpoint = database.Checkpoint();
            Native.Instance.rocksdb_checkpoint_create(checkpoint.Handle, path, log_size_for_flush: 0);
        }
        catch (RocksDbException cause)
        {
            throw FailureOf(cause);
        }
        finally
        {
            Marshal.FreeCoTaskMem(path);
        }
    }

    /// <summary>Passes the recent writes to where a <see cref="Cursor"/> finds them. Only a lookup can do without that.</summary>
    private void WriteRecent()
    {
        if (_save is { IsOver: true })
        {
            _save = null;
            Store(_held.TakeAll());
        }

        if (_recent.IsEmpty)
        {
            return;
        }

        var rows = _recent.TakeAll();
        rows.ForEach(OnWritten);
        if (_save is null)
        {
            Store(rows);
        }
        else
        {
            rows.ForEach(_held.Put);
        }
    }

    private void OnWritten(StoredRow row)
    {
        if (row.IsRemoval)
        {
            _empty.OnRemoved(row.Key);
        }
        else
        {
            _empty.OnAdded(row.Key);
            _ends.OnAdded(row.Key);
        }
    }

    /// <summary>Writes one batch. RocksDB never splits that among its buffers, so a large one does not wait for their flushes.</summary>
    private void Store(List<StoredRow> rows)
    {
        using var writes = new WriteBatch();
        foreach (var row in rows)
        {
            if (row.IsRemoval)
            {
                writes.Delete(row.Key);
            }
            else
            {
                writes.Put(row.Key, row.Value);
            }
        }

        try
        {
            database.Write(writes, WithoutLog);
        }
        catch (RocksDbException cause)
        {
            throw FailureOf(cause);
        }
    }

    /// <summary>Returns the first row of a range. If many removed rows lie before it, later scans will jump over them.</summary>
    private StoredRow? NextRow(Cursor cursor, RowRange range)
    {
        var unknown = _empty.Skip(range);
        var removedBefore = RemovedRowsPassed() + cursor.RemovalsPassed;
        var row = unknown.IsEmpty ? null : cursor.Next(unknown, jumps: unknown != range);
        if (unknown != range || RemovedRowsPassed() + cursor.RemovalsPassed - removedBefore >= EmptyRanges.MinRemovedRows)
        {
            _empty.Add(row is { } found ? range.Before(found.Key) : range);
        }

        return row;
    }

    /// <summary>Returns how many removed rows the iterators of this thread have passed.</summary>
    internal static ulong RemovedRowsPassed()
    {
        var counters = Native.Instance.rocksdb_perfcontext_create();
        var passed = Native.Instance.rocksdb_perfcontext_metric(counters, PerfMetric.InternalDeleteSkippedCount);
        Native.Instance.rocksdb_perfcontext_destroy(counters);
        return passed;
    }

    private sealed class View(RocksDbSharp.RocksDb database, Snapshot snapshot, MemoryRows held) : IRowView
    {
        public IEnumerable<StoredRow> ReadAll(RowTotals totals) => RowCheck.Counted(Scan(RowRange.AllTables), totals);

        public void Dispose() => snapshot.Dispose();

        private IEnumerable<StoredRow> Scan(RowRange range)
        {
            // A view is read once and in full. It must not push the rows of commands out of the cache.
            using var cursor = new Cursor(database, held, range, new ReadOptions().SetSnapshot(snapshot).SetFillCache(false));
            for (var rest = range; cursor.Next(rest, jumps: false) is { } row; rest = rest.After(row.Key))
            {
                yield return row;
            }
        }
    }
}
