using System.Buffers.Binary;

namespace AkkaRaft.Tables;

/// <summary>A row as it is stored and sent. Nobody changes its arrays.</summary>
/// <param name="Key">The name of the table and the key, as <see cref="KeyCodec"/> writes them.</param>
/// <param name="Value">The row's hash, followed by its content. In a batch of writes, an empty array removes the row.</param>
internal readonly record struct StoredRow(byte[] Key, byte[] Value)
{
    public static readonly Comparer<StoredRow> ByKey = Comparer<StoredRow>.Create((left, right) => RowRange.Compare(left.Key, right.Key));

    public bool IsRemoval => Value.Length == 0;

    /// <summary>A hash of the key and the value. It is stored, so that a write can subtract it without decoding the old value.</summary>
    public ulong Hash => BinaryPrimitives.ReadUInt64LittleEndian(Value);

    public ReadOnlySpan<byte> Content => Value.AsSpan(sizeof(ulong));

    public int SizeBytes => Key.Length + Value.Length;

    public static StoredRow Of(byte[] key, ulong hash, ReadOnlySpan<byte> content)
    {
        var value = new byte[sizeof(ulong) + content.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(value, hash);
        content.CopyTo(value.AsSpan(sizeof(ulong)));
        return new StoredRow(key, value);
    }

    public static StoredRow RemovalOf(byte[] key) => new(key, []);
}
