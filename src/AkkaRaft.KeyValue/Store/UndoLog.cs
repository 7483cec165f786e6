using System.Runtime.InteropServices;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// The numbered changes since the last compaction, oldest first. They are packed into reused chunks, because the garbage collector would
/// copy an object per change twice, and then need a full collection to free it.
/// </summary>
internal sealed class UndoLog(long first)
{
    // Below the threshold of the large object heap.
    private const int ChunkBytes = 32 * 1024;

    // 64 MiB, which is the most that one compaction step frees.
    private const int MaxSpareChunks = 2048;

    private readonly Stack<byte[]> _spare = [];
    private List<Chunk> _chunks = [];

    /// <summary>Where the newest change starts in the last chunk.</summary>
    private int _lastOffset;

    public long First { get; private set; } = first;

    public long Next { get; private set; } = first;

    public long Count => Next - First;

    private RetiredRecords Retired { get; init; } = new();

    /// <summary>A view that is valid until the change is removed.</summary>
    public KeyChange this[long number]
    {
        get
        {
            // Compaction asks for the first change again and again, and needs no search.
            var chunk = number == First ? _chunks[0] : ChunkOf(number);
            var position = (int)(number - chunk.First);
            var end = position == 0 ? chunk.Bytes.Length : chunk.Offsets[position - 1];
            return new KeyChange(chunk.Bytes.AsMemory(chunk.Offsets[position]..end), Retired);
        }
    }

    /// <summary>Adds a change with a copy of the version that it replaced.</summary>
    public void Add(long revision, KeyEventKind kind, KeyRecord previous) =>
        KeyChange.Fill(Append(KeyChange.HeadBytes + previous.Bytes.Length), revision, kind, previous);

    /// <summary>Adds a change that refers to the version that it replaced. The caller must not change that record afterwards.</summary>
    public void AddWithoutCopy(long revision, KeyEventKind kind, object previous)
    {
        var retiredNumber = Retired.Add(previous);
        KeyChange.FillRetired(Append(KeyChange.HeadBytes + sizeof(long)), revision, kind, retiredNumber);
    }

    /// <summary>Removes the first change. While a capture is open, it may still read the chunk, so the chunk is not reused.</summary>
    public void RemoveOldest(bool isCaptured)
    {
        if (this[First].RetiredNumber is { } number)
        {
            Retired.RemoveOldest(number, isCaptured);
        }

        First++;
        var endOfChunk = _chunks.Count > 1 ? _chunks[1].First : Next;
        if (First < endOfChunk)
        {
            return;
        }

        var emptied = _chunks[0].Bytes;
        _chunks.RemoveAt(0);
        if (!isCaptured && _spare.Count < MaxSpareChunks && emptied.Length == ChunkBytes)
        {
            _spare.Push(emptied);
        }
    }

    /// <summary>A copy that another thread may read while this log changes.</summary>
    public UndoLog Capture() => new(First) { _chunks = [.. _chunks], Next = Next, Retired = Retired.Capture() };

    private Chunk ChunkOf(long number)
    {
        var low = 0;
        var high = _chunks.Count - 1;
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

    /// <summary>Makes room for a change, and returns it for the caller to fill.</summary>
    private Span<byte> Append(int length)
    {
        if (!FitsIntoLastChunk(length))
        {
            var bytes = TakeChunk(length + sizeof(int));
            _chunks.Add(new Chunk(Next, bytes));
            _lastOffset = bytes.Length;
        }

        var chunk = _chunks[^1];
        _lastOffset -= length;
        chunk.Offsets[(int)(Next - chunk.First)] = _lastOffset;
        Next++;
        return chunk.Bytes.AsSpan(_lastOffset, length);
    }

    private bool FitsIntoLastChunk(int length)
    {
        if (_chunks.Count == 0)
        {
            return false;
        }

        var tableBytes = (Next - _chunks[^1].First + 1) * sizeof(int);
        return tableBytes + length <= _lastOffset;
    }

    private byte[] TakeChunk(int minBytes)
    {
        if (minBytes > ChunkBytes)
        {
            return new byte[minBytes];
        }

        return _spare.TryPop(out var spare) ? spare : new byte[ChunkBytes];
    }

    /// <summary>A block of packed changes. It starts with a table of offsets, and its changes fill it backward from the end.</summary>
    private readonly record struct Chunk(long First, byte[] Bytes)
    {
        public Span<int> Offsets => MemoryMarshal.Cast<byte, int>(Bytes.AsSpan());
    }
}
