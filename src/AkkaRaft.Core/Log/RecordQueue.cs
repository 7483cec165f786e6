using System.Runtime.InteropServices;

namespace AkkaRaft.Core.Log;

/// <summary>
/// A queue of numbered byte records in reused chunks. It avoids allocating objects that live for a few seconds: the garbage collector would
/// copy each one twice, and then need a full collection to free it.
/// </summary>
/// <param name="first">The number of the first record.</param>
/// <param name="maxSpareChunks">How many emptied chunks of 32 KiB it keeps for reuse.</param>
internal sealed class RecordQueue(long first, int maxSpareChunks = 2048)
{
    private const int ChunkBytes = 32 * 1024;

    private readonly Stack<byte[]> _spare = [];

    /// <summary>The chunks, oldest first. Each starts with a table of offsets, and its records fill it backward from the end.</summary>
    private readonly List<Chunk> _chunks = [];
    private int _lastOffset;

    /// <summary>The size of the next chunk. It starts small, because a node may hold thousands of nearly empty logs.</summary>
    private int _chunkBytes = 1024;

    /// <summary>The number of the oldest record.</summary>
    public long First { get; private set; } = first;

    /// <summary>The number that the next record will get.</summary>
    public long Next { get; private set; } = first;

    /// <summary>The bytes of a record, valid until the record is removed.</summary>
    public ReadOnlyMemory<byte> this[long number]
    {
        get
        {
            var chunk = ChunkOf(number);
            var position = (int)(number - chunk.First);
            var end = position == 0 ? chunk.Bytes.Length : chunk.Offsets[position - 1];
            return chunk.Bytes.AsMemory(chunk.Offsets[position]..end);
        }
    }

    /// <summary>Adds a record and returns a buffer for the caller to fill.</summary>
    public Span<byte> Append(int length)
    {
        if (!HasRoomFor(length))
        {
            // A few large records would leave much of an ordinary chunk empty.
            var needed = length + sizeof(int);
            AddChunk(needed > ChunkBytes / 4 ? needed : Math.Max(_chunkBytes, needed));
            _chunkBytes = Math.Min(2 * _chunkBytes, ChunkBytes);
        }

        var chunk = _chunks[^1];
        _lastOffset -= length;
        chunk.Offsets[(int)(Next - chunk.First)] = _lastOffset;
        Next++;
        return chunk.Bytes.AsSpan(_lastOffset, length);
    }

    /// <summary>Removes the records before a number. Their memory is reused, unless a capture may still read it.</summary>
    public void RemoveBefore(long number, bool isCaptured = false)
    {
        First = number;
        Next = Math.Max(Next, number);
        var count = 0;
        for (; count < _chunks.Count && EndOf(count) <= number; count++)
        {
            if (!isCaptured && _spare.Count < maxSpareChunks && _chunks[count].Bytes.Length == ChunkBytes)
            {
                _spare.Push(_chunks[count].Bytes);
            }
        }

        _chunks.RemoveRange(0, count);
    }

    /// <summary>A copy that another thread may read while this queue changes. It shares the chunks, so add nothing to it.</summary>
    public RecordQueue Capture()
    {
        var copy = new RecordQueue(First) { Next = Next };
        copy._chunks.AddRange(_chunks);
        return copy;
    }

    private bool HasRoomFor(int length) => _chunks.Count > 0 && _lastOffset - length >= (Next - _chunks[^1].First + 1) * sizeof(int);

    private void AddChunk(int sizeBytes)
    {
        var bytes = sizeBytes == ChunkBytes && _spare.Count > 0 ? _spare.Pop() : new byte[sizeBytes];
        _chunks.Add(new Chunk(Next, bytes));
        _lastOffset = sizeBytes;
    }

    /// <summary>The number of the first record after a chunk.</summary>
    private long EndOf(int chunk) => chunk + 1 < _chunks.Count ? _chunks[chunk + 1].First : Next;

    private Chunk ChunkOf(long number)
    {
        // The oldest record is read most often, and needs no search.
        var low = 0;
        var high = number == First ? 0 : _chunks.Count - 1;
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_chunks[middle].First <= number)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return _chunks[low];
    }

    private readonly record struct Chunk(long First, byte[] Bytes)
    {
        public Span<int> Offsets => MemoryMarshal.Cast<byte, int>(Bytes.AsSpan());
    }
}
