using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using Google.Protobuf;

namespace AkkaRaft.Wire;

/// <summary>
/// A message followed by its CRC-32C (four bytes, little-endian). Few databases detect a flipped bit, and a server must not vote or lead
/// with a corrupt log.
/// </summary>
internal static class JournalRecord
{
    public const uint Format = 1;

    private const int ChecksumBytes = sizeof(uint);

    public static string ClusterOf(byte[] owner) => Proto.JournalOwner.Parser.ParseFrom(Open(owner, "jo")).ClusterId;

    public static byte[] Seal(IMessage message)
    {
        var sizeBytes = message.CalculateSize();
        var record = new byte[sizeBytes + ChecksumBytes];
        message.WriteTo(record.AsSpan(0, sizeBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(sizeBytes), Crc32C.Of(record.AsSpan(0, sizeBytes)));
        return record;
    }

    public static ReadOnlySpan<byte> Open(ReadOnlySpan<byte> record, string manifest)
    {
        if (record.Length >= ChecksumBytes)
        {
            var message = record[..^ChecksumBytes];
            if (BinaryPrimitives.ReadUInt32LittleEndian(record[^ChecksumBytes..]) == Crc32C.Of(message))
            {
                return message;
            }
        }

        throw new DataDamagedException(
            $"A record of {record.Length} bytes with the manifest '{manifest}' is damaged: its checksum does not match.");
    }
}

internal static class Crc32C
{
    public static uint Of(ReadOnlySpan<byte> bytes) => ~Continue(uint.MaxValue, bytes);

    public static uint Of(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) => ~Continue(Continue(uint.MaxValue, first), second);

    private static uint Continue(uint crc, ReadOnlySpan<byte> bytes)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
        {
            crc = BitOperations.Crc32C(crc, word);
        }

        foreach (var value in bytes[(words.Length * sizeof(ulong))..])
        {
            crc = BitOperations.Crc32C(crc, value);
        }

        return crc;
    }
}
