using System.IO.Hashing;
using System.Runtime.InteropServices;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>One version of a key: key length, key, and usually a head and a value. The next write may overwrite the bytes.</summary>
/// <param name="Bytes">The record, except for a value that is in <paramref name="Shared"/>.</param>
/// <param name="Shared">Set if the value is in the array of the command that wrote it.</param>
internal readonly record struct KeyRecord(ReadOnlyMemory<byte> Bytes, SharedRecord? Shared = null)
{
    /// <summary>The bytes that follow <see cref="Bytes"/>. Sizes, hashes and snapshots treat both parts as one record.</summary>
    public ReadOnlySpan<byte> Rest => Shared is null ? [] : Shared.Value.Span;

    public int Length => Bytes.Length + Rest.Length;

    public ReadOnlySpan<byte> Key => KeyOf(Bytes.Span);

    public ReadOnlyMemory<byte> KeyOnly => Bytes[..HeadOffset];

    public bool HasHead => Bytes.Length > HeadOffset;

    public KeyHead Head => HasHead ? MemoryMarshal.Read<KeyHead>(Bytes.Span[HeadOffset..]) : default;

    public ReadOnlySpan<byte> Value => Shared is null ? Bytes.Span[(HeadOffset + KeyHead.Size)..] : Rest;

    /// <summary>The value. If it has at least <see cref="SharedRecord.MinValueBytes"/>, its bytes never change.</summary>
    public ReadOnlyMemory<byte> ValueMemory => Shared?.Value ?? Bytes[(HeadOffset + KeyHead.Size)..];

    public UInt128 Hash => HasHead ? HashOfBothParts() : 0;

    private int HeadOffset => sizeof(int) + MemoryMarshal.Read<int>(Bytes.Span);

    /// <summary>Reads a record as it is stored: an array, or a <see cref="SharedRecord"/>.</summary>
    public static KeyRecord Of(object? stored) => stored is SharedRecord shared ? new(shared.KeyAndHead, shared) : new((byte[]?)stored);

    /// <summary>The key of a stored record. Searches call this for each comparison, so it avoids the cost of a memory's span.</summary>
    public static ReadOnlySpan<byte> KeyOfStored(object? stored) => KeyOf(stored as byte[] ?? ((SharedRecord)stored!).KeyAndHead);

    public static int SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => sizeof(int) + key.Length + KeyHead.Size + value.Length;

    public static byte[] Fill(byte[] record, ReadOnlySpan<byte> key, KeyHead head, ReadOnlySpan<byte> value)
    {
        MemoryMarshal.Write(record, key.Length);
        key.CopyTo(record.AsSpan(sizeof(int)));
        MemoryMarshal.Write(record.AsSpan(sizeof(int) + key.Length), head);
        value.CopyTo(record.AsSpan(record.Length - value.Length));
        return record;
    }

    public Proto.KeyValue ToMessage(bool keyOnly = false)
    {
        var head = Head;
        var value = keyOnly ? default : ValueMemory;
        return new Proto.KeyValue
        {
            Key = ByteString.CopyFrom(Key),
            Value = value.Length < SharedRecord.MinValueBytes ? ByteString.CopyFrom(value.Span) : UnsafeByteOperations.UnsafeWrap(value),
            CreateRevision = head.CreateRevision,
            ModRevision = head.ModRevision,
            Version = head.Version,
            Lease = head.Lease,
        };
    }

    private static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record) => record.Slice(sizeof(int), MemoryMarshal.Read<int>(record));

    private UInt128 HashOfBothParts()
    {
        if (Shared is null)
        {
            return XxHash128.HashToUInt128(Bytes.Span);
        }

        var hash = new XxHash128();
        hash.Append(Bytes.Span);
        hash.Append(Rest);
        return hash.GetCurrentHashAsUInt128();
    }
}
