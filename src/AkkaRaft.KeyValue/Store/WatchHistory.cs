using System.Text;

namespace AkkaRaft.KeyValue.Store;

/// <summary>The latest events, in order, for watches. The oldest are dropped when a limit is exceeded.</summary>
internal sealed class WatchHistory(KeyValueLimits limits)
{
    /// <summary>Chunks are append-only, so a capture can be read while events are added.</summary>
    private const int ChunkSize = 256;

    private readonly List<StoredEvent[]> _chunks = [];

    /// <summary>Events are numbered from the first one ever added.</summary>
    private long _first;

    private long _next;
    private long _sizeBytes;
    private UInt128 _hash;

    public long CompactedRevision { get; private set; }

    public WaitingWatches Waiting { get; } = new();

    public int Count => (int)(_next - _first);

    public UInt128 Hash => _hash + new StateHash().Add(CompactedRevision).Add(_next).Result;

    /// <summary>The first event at or after a revision, or <c>Next</c> if there is none.</summary>
    public long NumberOf(long revision)
    {
        var (low, high) = (_first, _next);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (At(middle).Revision < revision)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    public long Next => _next;

    public StoredEvent At(long number) => _chunks[(int)((number / ChunkSize) - (_first / ChunkSize))][number % ChunkSize];

    public void Add(StoredEvent added)
    {
        Append(added);
        Waiting.Wake(added.Key, added.Revision);
        while (Count > limits.HistoryEvents || (_sizeBytes > limits.HistoryBytes && Count > 1))
        {
            var dropped = At(_first);
            CompactedRevision = dropped.Revision;
            _sizeBytes -= dropped.SizeBytes;
            _hash -= dropped.Hash;
            if (++_first % ChunkSize == 0)
            {
                _chunks.RemoveAt(0);
            }
        }
    }

    public void CompactUpTo(long revision)
    {
        Reset(_next, revision);
        Waiting.WakeAll(revision);
    }

    public void Reset(long first, long compactedRevision)
    {
        _chunks.Clear();
        (_first, _next, _sizeBytes, _hash, CompactedRevision) = (first, first, 0, 0, compactedRevision);
    }

    public Captured Capture() => new([.. _chunks], _first, _next, CompactedRevision);

    private void Append(StoredEvent added)
    {
        if (_chunks.Count == 0 || (_next % ChunkSize == 0 && _next > _first))
        {
            _chunks.Add(new StoredEvent[ChunkSize]);
        }

        _chunks[^1][_next++ % ChunkSize] = added;
        _sizeBytes += added.SizeBytes;
        _hash += added.Hash;
    }

    internal sealed record Captured(StoredEvent[][] Chunks, long First, long Next, long CompactedRevision)
    {
        public IEnumerable<StoredEvent> Events
        {
            get
            {
                for (var number = First; number < Next; number++)
                {
                    yield return Chunks[(number / ChunkSize) - (First / ChunkSize)][number % ChunkSize];
                }
            }
        }
    }
}

internal readonly record struct StoredEvent(KeyEventKind Kind, long Revision, string Key, KeyItem? Item)
{
    public int SizeBytes => Encoding.UTF8.GetByteCount(Key) + (Item?.Value.Length ?? 0);

    public UInt128 Hash => Item?.HashWith(Key) * 3 ?? new StateHash().Add((int)Kind).Add(Revision).Add(Key).Result;

    public KeyEvent ToMessage() => new(Kind, Item?.EntryOf(Key) ?? new KeyEntry(Key, ValueBytes.Empty, Revision, 0, 0, 0));
}
