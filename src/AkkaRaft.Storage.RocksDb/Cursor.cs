using AkkaRaft.Tables;
using RocksDbSharp;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>Visits the rows in a range. Unlike RocksDB's iterator, it does not take an error for the end of the rows.</summary>
internal sealed class Cursor(RocksDbSharp.RocksDb database, RowRange range, ReadOptions options) : IDisposable
{
    private readonly Iterator _iterator =
        database.NewIterator(readOptions: options.SetIterateLowerBound(range.Low).SetIterateUpperBound(range.High));

    private bool _hasBegun;

    /// <summary>Returns the next row, or null at the end.</summary>
    /// <param name="rest">The part of the range that is left.</param>
    /// <param name="jumps">Whether that part begins later than right after the last row.</param>
    public StoredRow? Next(RowRange rest, bool jumps)
    {
        if (jumps || !_hasBegun)
        {
            Seek(rest);
        }
        else
        {
            Step();
        }

        _hasBegun = true;
        if (_iterator.Valid())
        {
            return new StoredRow(_iterator.Key(), _iterator.Value());
        }

        Native.Instance.rocksdb_iter_get_error(_iterator.Handle, out var error);
        return error == 0 ? null : throw RocksDbRows.FailureOf(new RocksDbException(error));
    }

    public void Dispose()
    {
        _iterator.Dispose();

        // The iterator points to the bounds, which the finalizer of the options frees.
        GC.KeepAlive(options);
    }

    private void Seek(RowRange rest)
    {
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
