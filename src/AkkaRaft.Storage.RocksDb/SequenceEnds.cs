using System.Buffers.Binary;
using AkkaRaft.Tables;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>
/// Remembers where sequences end. A sequence is a set of keys that differ only in a final integer, such as the events of one id. Each write
/// first looks for the row that it replaces. For an append there is none, but RocksDB would ask a file in each level to find that out.
/// </summary>
/// <remarks>This only saves time. Forgetting a sequence changes no result.</remarks>
internal sealed class SequenceEnds
{
    /// <summary>After how many misses the end of a sequence is looked up. That scan costs about as much as these did.</summary>
    public const int MissesPerScan = 8;

    /// <summary>Enough for about 25,000 sequences whose ids are GUIDs.</summary>
    public const int MaxBytes = 4 << 20;

    private const int EntryOverheadBytes = 100;

    private static readonly EqualityComparer<byte[]> ByPrefix = EqualityComparer<byte[]>.Create(
        (left, right) => PrefixOf(left!).SequenceEqual(PrefixOf(right!)), key => RecentWrites.HashOf(PrefixOf(key)));

    /// <summary>Any key of a sequence finds its entry.</summary>
    private readonly Dictionary<byte[], Sequence> _sequences = new(ByPrefix);
    private int _bytes;

    /// <summary>Whether a key is known to have no row.</summary>
    public bool IsBeyondEnd(byte[] key) => Find(key) is { } sequence && NumberOf(key) > sequence.End;

    /// <summary>Notes that a key has no row.</summary>
    /// <param name="key">The key.</param>
    /// <param name="scan">Reads the rows in a range.</param>
    public void OnMiss(byte[] key, Func<RowRange, IEnumerable<StoredRow>> scan)
    {
        if (!KeyCodec.MayEndWithInteger(key))
        {
            return;
        }

        var sequence = Find(key) ?? Add(key);
        sequence.Misses++;
        if (sequence.Misses % MissesPerScan == 0 && !scan(RestOf(key)).Any())
        {
            sequence.End = NumberOf(key);
        }
    }

    public void OnAdded(byte[] key)
    {
        if (Find(key) is { } sequence)
        {
            sequence.End = Math.Max(sequence.End, NumberOf(key));
        }
    }

    private static ReadOnlySpan<byte> PrefixOf(byte[] key) => key.AsSpan(..^sizeof(ulong));

    private static ulong NumberOf(byte[] key) => BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(^sizeof(ulong)));

    /// <summary>Returns the range from a key to the highest one that its sequence can have.</summary>
    private static RowRange RestOf(byte[] key)
    {
        byte[] highest = [.. key];
        highest.AsSpan(^sizeof(ulong)).Fill(byte.MaxValue);
        return new RowRange(key, RowRange.Successor(highest));
    }

    private Sequence? Find(byte[] key) => KeyCodec.MayEndWithInteger(key) ? _sequences.GetValueOrDefault(key) : null;

    private Sequence Add(byte[] key)
    {
        if (_bytes >= MaxBytes)
        {
            _sequences.Clear();
            _bytes = 0;
        }

        var sequence = new Sequence();
        _sequences.Add(key, sequence);
        _bytes += key.Length + EntryOverheadBytes;
        return sequence;
    }

    private sealed class Sequence
    {
        public long Misses { get; set; }

        /// <summary>No row of the sequence has a higher number.</summary>
        public ulong End { get; set; } = ulong.MaxValue;
    }
}
