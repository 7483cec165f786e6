using System.Runtime.InteropServices;

namespace AkkaRaft.Core.Log;

/// <summary>
/// A queue of numbered byte records in reused chunks. Objects that live for a few seconds are the most expensive kind for the garbage
/// collector, which copies them twice and then needs a full collection to free them.
/// </summary>
internal sealed class RecordQueue(long first)
{
    private const int ChunkBytes = 32 * 1024;
    private const int MaxSpareChunks = 2048;

    private readonly Stack<byte[]> _spare = [];

    /// <summary>A chunk starts with the offsets of its records, which are stored from its end backwards.</summary>
    private List<(long First, byte[] Bytes)> _chunks = [];
    private int _lastOffset;

    public long First { get; private set; } = first;

    public long Next { get; private set; } = first;

    /// <summary>Valid until the record is removed.</summary>
    public ReadOnlyMemory<byte> this[long number]
    {
        get
        {
            var (low, high) = (0, number == First ? 0 : _chunks.Count - 1);
            while (low < high)
            {
                var middle = (low + high + 1) / 2;
                (low, high) = _chunks[middle].First <= number ? (middle, high) : (low, middle - 1);
            }

            var (bytes, position) = (_chunks[low].Bytes, (int)(number - _chunks[low].First));
            var offsets = MemoryMarshal.Cast<byte, int>(bytes);
            return bytes.AsMemory(offsets[position]..(position == 0 ? bytes.Length : offsets[position - 1]));
        }
    }

    /// <summary>Adds a record, which the caller fills.</summary>
    public Span<byte> Append(int length)
    {
        if (_chunks.Count == 0 || _lastOffset - length < (Next - _chunks[^1].First + 1) * sizeof(int))
        {
            _lastOffset = Math.Max(ChunkBytes, length + sizeof(int));
            _chunks.Add((Next, _lastOffset == ChunkBytes && _spare.TryPop(out var spare) ? spare : new byte[_lastOffset]));
        }

        var (chunkFirst, bytes) = _chunks[^1];
        MemoryMarshal.Cast<byte, int>(bytes.AsSpan())[(int)(Next++ - chunkFirst)] = _lastOffset -= length;
        return bytes.AsSpan(_lastOffset, length);
    }

    /// <summary>Chunks must not be reused while a <see cref="Capture"/> is being read.</summary>
    public void RemoveBefore(long number, bool reuseChunks)
    {
        (First, Next) = (number, Math.Max(Next, number));
        var count = 0;
        for (; count < _chunks.Count && (count + 1 < _chunks.Count ? _chunks[count + 1].First : Next) <= number; count++)
        {
            if (reuseChunks && _spare.Count < MaxSpareChunks && _chunks[count].Bytes.Length == ChunkBytes)
            {
                _spare.Push(_chunks[count].Bytes);
            }
        }

        _chunks.RemoveRange(0, count);
    }

    /// <summary>A copy that another thread may read while records are appended to this queue.</summary>
    public RecordQueue Capture() => new(First) { _chunks = [.. _chunks], Next = Next };
}
