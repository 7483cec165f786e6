using System.Buffers;

namespace AkkaRaft.Remote;

/// <summary>A byte queue that returns its array to the pool whenever it is empty.</summary>
internal sealed class ByteQueue
{
    private const int SmallestArray = 16 * 1024;

    private byte[] _array = [];
    private int _start;
    private int _end;

    public int Count => _end - _start;

    /// <summary>Valid until the next change.</summary>
    public Span<byte> Bytes => _array.AsSpan(_start, Count);

    public Span<byte> Append(int count)
    {
        if (_array.Length - _end < count)
        {
            MakeRoom(count);
        }

        _end += count;
        return _array.AsSpan(_end - count, count);
    }

    public void Discard(int count)
    {
        _start += count;
        if (_start >= _end)
        {
            Clear();
        }
    }

    public void Clear()
    {
        if (_array.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_array);
        }

        _array = [];
        _start = _end = 0;
    }

    private void MakeRoom(int count)
    {
        var held = Bytes;
        if (held.Length + count <= _array.Length && held.Length <= _array.Length / 2)
        {
            held.CopyTo(_array);
        }
        else
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(SmallestArray, Math.Max(held.Length + count, 2 * held.Length)));
            held.CopyTo(larger);
            if (_array.Length > 0)
            {
                ArrayPool<byte>.Shared.Return(_array);
            }

            _array = larger;
        }

        _end -= _start;
        _start = 0;
    }
}
