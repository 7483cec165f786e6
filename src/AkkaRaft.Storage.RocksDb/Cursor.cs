using AkkaRaft.Tables;
using RocksDbSharp;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>
/// Visits the rows in a range, with the <see cref="HeldWrites"/> in place of the stored rows that they replace. Unlike RocksDB's iterator,
/// it does not take an error for the end of the rows.
/// </summary>
internal sealed class Cursor(RocksDbSharp.RocksDb database, MemoryRows held, RowRange range, ReadOptions options) : IDisposable
{
    private readonly Iterator _iterator =
        database.NewIterator(readOptions: options.SetIterateLowerBound(range.Low).SetIterateUpperBound(range.High));

    private bool _hasBegun;

    /// <summary>Whether the iterator's row has been returned or replaced.</summary>
    private bool _isUsed;

    /// <summary>How many held removals this cursor has passed.</summary>
    public ulong RemovalsPassed { get; private set; }

    /// <summary>Returns the next row, or null at the end.</summary>
    /// <param name="rest">The part of the range that is left.</param>
    /// <param name="jumps">Whether that part begins later than right after the last row.</param>
    public StoredRow? Next(RowRange rest, bool jumps)
    {
        if (jumps || !_hasBegun)
        {
            Seek(rest);
        }

        _hasBegun = true;
        while (true)
        {
            var stored = NextStoredKey();
            if (held.First(rest) is not { } written || (stored is not null && rest.Precedes(stored, written.Key)))
            {
                _isUsed = stored is not null;
                return stored is null ? null : new StoredRow(stored, _iterator.Value());
            }

            _isUsed = stored is not null && RowRange.Compare(stored, written.Key) == 0;
            if (!written.IsRemoval)
            {
                return written;
            }

            RemovalsPassed++;
            rest = rest.After(written.Key);
        }
    }

    public void Dispose()
    {
        _iterator.Dispose();

        // The iterator points to the bounds, which the finalizer of the options frees.
        GC.KeepAlive(options);
    }

    private byte[]? NextStoredKey()
    {
        if (_isUsed)
        {
            Step();
        }

        if (_iterator.Valid())
        {
            return _iterator.Key();
        }

        Native.Instance.rocksdb_iter_get_error(_iterator.Handle, out var error);
        return error == 0 ? null : throw RocksDbRows.FailureOf(new RocksDbException(error));
    }

    private void Seek(RowRange rest)
    {
        _isUsed = false;
        if (!range.IsBackward)
        {
            _iterator.Seek(rest.Low);
            return;
        }

        // This call can stop at the high key, which is not part of the range.
        _iterator.SeekForPrev(rest.High);
        if (_iterator.Valid() && _iterator.GetKeySpan().SequenceEqual(rest.High))
        {
            _iterator.Prev();
        }
    }

    private void Step()
    {
        if (range.IsBackward)
        {
            _iterator.Prev();
        }
        else
        {
            _iterator.Next();
        }
    }
}
