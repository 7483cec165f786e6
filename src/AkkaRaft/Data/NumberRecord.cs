using System.Buffers.Binary;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>A row of 64-bit numbers and their CRC-32C, for the small files that are overwritten in place.</summary>
internal static class NumberRecord
{
    /// <summary>The size of a record. With this size, a record never spans two sectors.</summary>
    public const int Length = 128;

    /// <summary>The checksum has the same place in each format, so that another format is not taken for damage.</summary>
    private const int ChecksumAt = Length - sizeof(uint);

    /// <summary>Returns the first numbers of a record, or null if it is empty or damaged.</summary>
    public static long[]? Read(byte[] record, int count)
    {
        var isValid = record.Length == Length
            && BinaryPrimitives.ReadUInt32LittleEndian(record.AsSpan(ChecksumAt)) == Crc32C.Of(record.AsSpan(0, ChecksumAt));
        return isValid
            ? [.. record.Chunk(sizeof(long)).Take(count).Select(number => BinaryPrimitives.ReadInt64LittleEndian(number))]
            : null;
    }

    /// <summary>Fills a record whose bytes are all 0.</summary>
    public static void Write(Span<byte> record, ReadOnlySpan<long> numbers)
    {
        for (var i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(record[(i * sizeof(long))..], numbers[i]);
        }

        BinaryPrimitives.WriteUInt32LittleEndian(record[ChecksumAt..], Crc32C.Of(record[..ChecksumAt]));
    }
}
