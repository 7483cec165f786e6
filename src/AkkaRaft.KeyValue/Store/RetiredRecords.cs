namespace AkkaRaft.KeyValue.Store;

/// <summary>A queue of numbered records that have left the tree. The undo log refers to them here instead of copying them.</summary>
internal sealed class RetiredRecords
{
    private const int ChunkLength = 256;

    private List<object?[]> _chunks = [];
    private long _firstChunk;
    private long _next;

    public KeyRecord this[long number] => KeyRecord.Of(_chunks[(int)((number / ChunkLength) - _firstChunk)][number % ChunkLength]);

    /// <summary>Adds a record, and returns its number.</summary>
    public long Add(object record)
    {
        if (_next % ChunkLength == 0)
        {
            _chunks.Add(new object[ChunkLength]);
        }

        _chunks[^1][_next % ChunkLength] = record;
        return _next++;
    }

    /// <summary>Removes the oldest record. Captures share the chunks, so while one is open, only whole chunks are released.</summary>
    public void RemoveOldest(long number, bool isCaptured)
    {
        var position = (int)(number % ChunkLength);
        if (position == ChunkLength - 1)
        {
            _chunks.RemoveAt(0);
            _firstChunk++;
        }
        else if (!isCaptured)
        {
            Array.Clear(_chunks[0], 0, position + 1);
        }
    }

    /// <summary>A copy that another thread may read while this queue changes.</summary>
    public RetiredRecords Capture() => new() { _chunks = [.. _chunks], _firstChunk = _firstChunk, _next = _next };
}
