using System.IO.Hashing;
using System.Runtime.InteropServices;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>One version of a key: key length, key, and usually a head and a value. The next write may overwrite the bytes.</summary>
internal readonly record struct KeyRecord(ReadOnlyMemory<byte> Bytes)
{
    public ReadOnlySpan<byte> Key => KeyOf(Bytes.Span);

    public ReadOnlyMemory<byte> KeyOnly => Bytes[..HeadOffset];

    public bool HasHead => Bytes.Length > HeadOffset;

    public KeyHead Head => HasHead ? MemoryMarshal.Read<KeyHead>(Bytes.Span[HeadOffset..]) : default;

    public ReadOnlySpan<byte> Value => Bytes.Span[(HeadOffset + KeyHead.Size)..];

    public UInt128 Hash => HasHead ? XxHash128.HashToUInt128(Bytes.Span) : 0;

    private int HeadOffset => sizeof(int) + MemoryMarshal.Read<int>(Bytes.Span);

    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record) => record.Slice(sizeof(int), MemoryMarshal.Read<int>(record));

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
        return new Proto.KeyValue
        {
            Key = ByteString.CopyFrom(Key),
            Value = keyOnly ? ByteString.Empty : ByteString.CopyFrom(Value),
            CreateRevision = head.CreateRevision,
            ModRevision = head.ModRevision,
            Version = head.Version,
            Lease = head.Lease,
        };
    }
}
