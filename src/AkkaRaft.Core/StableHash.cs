using System.Buffers.Binary;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core;

/// <summary>A hash in the manner of FNV-1a. Unlike <see cref="HashCode"/>, it is the same in every process.</summary>
internal readonly record struct StableHash(ulong Value)
{
    private const ulong Prime = 1099511628211;

    public static StableHash Empty => new(14695981039346656037);

    public StableHash Add(long number) => new(ulong.RotateLeft((Value ^ (ulong)number) * Prime, 29));

    public StableHash Add(string text)
    {
        var hash = Add(text.Length);
        foreach (var character in text)
        {
            hash = hash.Add(character);
        }

        return hash;
    }

    public StableHash Add(ReadOnlySpan<byte> bytes)
    {
        var hash = this;
        for (; bytes.Length >= sizeof(long); bytes = bytes[sizeof(long)..])
        {
            hash = hash.Add(BinaryPrimitives.ReadInt64LittleEndian(bytes));
        }

        foreach (var rest in bytes)
        {
            hash = hash.Add(rest);
        }

        return hash;
    }

    /// <summary>
    /// Adds a command to the hash. The order of its bytes is ignored, because each process may write the entries of a dictionary in another
    /// order.
    /// </summary>
    public StableHash Add(Command command)
    {
        var sum = 0L;
        foreach (var part in command.Data.Span)
        {
            sum += (part + 1) * (part + 1);
        }

        return Add(command.Manifest).Add(sum);
    }
}
