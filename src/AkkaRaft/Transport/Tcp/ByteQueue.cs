using System.Buffers;

namespace AkkaRaft.Transport;

/// <summary>A byte queue that returns its array to the pool whenever it is empty.</summary>
internal sealed class ByteQueue
{
    private const int SmallestArray = 16 * 1024;

    private byte[] _array = [];
    private int _start;
    private int _end;

    public int Count => _end - _start;

    /// <summary>The queued bytes, valid until the queue changes.</summary>
    public Memory<byte> Bytes => _array.AsMemory(_start, Count);

    /// <summary>Adds room for <paramref name="count"/> bytes, and returns it for the caller to fill.</summary>
    public Span<byte> Append(int count)
    {
        var room = Reserve(count);
        Commit(count);
        return room.Span;
    }

    /// <summary>
    /// Returns room for <paramref name="count"/> bytes after the queued ones. <see cref="Commit"/> adds those that are used.
    /// </summary>
    public Memory<byte> Reserve(int count)
    {
        if (_array.Length - _end < count)
        {
            // Leave at least as much room as there is content, so that copying takes constant amortized time.
            var needed = Math.Max(SmallestArray, Count + Math.Max(count, Count));
            MoveTo(needed <= _array.Length ? _array : ArrayPool<byte>.Shared.Rent(needed));
        }

        return _array.AsMemory(_end, count);
    }

    public void Commit(int count) => _end += count;

    public void Discard(int count)
    {
        _start += count;
        if (Count == 0)
        {
            MoveTo([]);
        }
    }

    private void MoveTo(byte[] target)
    {
        Bytes.CopyTo(target);
        if (target != _array && _array.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_array);
        }

        _end = Count;
        _start = 0;
        _array = target;
    }
}
