using AkkaRaft.Transport;

namespace AkkaRaft.KeyValue.Store;

/// <summary>The size of some keys in a response. A response copies small values, and shares large ones with the store.</summary>
internal readonly record struct KeysSize(long Count, long CopiedBytes, long SharedBytes, ReadOnlyMemory<byte> FirstShared)
{
    /// <summary>The objects that stand for one key in a response.</summary>
    private const int ObjectBytes = 200;

    /// <summary>The memory that only this response takes.</summary>
    public long OwnBytes => (Count * ObjectBytes) + CopiedBytes;

    /// <summary>About the size of the serialized response.</summary>
    public long MessageBytes => (Count * RangeReader.OverheadBytes) + CopiedBytes + SharedBytes;

    public SharedBytes? Shared => SharedBytes > 0 ? new SharedBytes(FirstShared, SharedBytes) : null;

    public KeysSize Times(double factor) =>
        new((long)(Count * factor), (long)(CopiedBytes * factor), (long)(SharedBytes * factor), FirstShared);

    public KeysSize With(IEnumerable<KeyRecord> records, bool keysOnly) =>
        records.Aggregate(this, (size, record) => size.With(record.Key.Length, keysOnly ? default : record.ValueMemory));

    public KeysSize With(Proto.KeyValue? pair) => pair is null ? this : With(pair.Key.Length, pair.Value.Memory);

    public KeysSize With(IEnumerable<Proto.Event> events) => events.Aggregate(this, (size, each) => size.With(each.Kv).With(each.PrevKv));

    private KeysSize With(int keyBytes, ReadOnlyMemory<byte> value) => value.Length < SharedRecord.MinValueBytes
        ? this with { Count = Count + 1, CopiedBytes = CopiedBytes + keyBytes + value.Length }
        : new KeysSize(Count + 1, CopiedBytes + keyBytes, SharedBytes + value.Length, SharedBytes == 0 ? value : FirstShared);
}
