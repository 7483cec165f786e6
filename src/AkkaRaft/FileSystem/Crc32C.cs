using System.Numerics;
using System.Runtime.InteropServices;

namespace AkkaRaft.FileSystem;

/// <summary>The checksum of journal records and snapshot blocks. Most processors compute it in hardware.</summary>
internal static class Crc32C
{
    public static uint Of(ReadOnlySpan<byte> bytes) => ~Continue(uint.MaxValue, bytes);

    public static uint Of(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) => ~Continue(Continue(uint.MaxValue, first), second);

    public static uint Of(Stream source)
    {
        var buffer = new byte[64 * 1024];
        var crc = uint.MaxValue;
        while (source.Read(buffer) is > 0 and var length)
        {
            crc = Continue(crc, buffer.AsSpan(0, length));
        }

        return ~crc;
    }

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
