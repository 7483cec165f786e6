using System.Buffers.Binary;
using Google.Protobuf;

namespace AkkaRaft.Remote;

/// <summary>Splits a byte stream into frames, each prefixed with a four-byte little-endian length.</summary>
internal sealed class FrameReader(int maxFrameBytes, Action<ByteString> onFrame)
{
    public const int LengthBytes = sizeof(int);

    private readonly ByteQueue _begun = new();

    /// <summary>Returns null, or the length of an oversized frame, after which the stream is unreadable.</summary>
    public uint? Feed(ReadOnlySpan<byte> bytes)
    {
        if (_begun.Count > 0)
        {
            bytes.CopyTo(_begun.Append(bytes.Length));
            var refused = HandOn(_begun.Bytes, out var taken);
            _begun.Discard(taken);
            return refused;
        }

        if (HandOn(bytes, out var whole) is { } tooLong)
        {
            return tooLong;
        }

        if (whole < bytes.Length)
        {
            bytes[whole..].CopyTo(_begun.Append(bytes.Length - whole));
        }

        return null;
    }

    public void Clear() => _begun.Clear();

    private uint? HandOn(ReadOnlySpan<byte> bytes, out int taken)
    {
        taken = 0;
        while (bytes.Length - taken >= LengthBytes)
        {
            var length = BinaryPrimitives.ReadUInt32LittleEndian(bytes[taken..]);
            if (length > maxFrameBytes)
            {
                return length;
            }

            var end = taken + LengthBytes + (int)length;
            if (end > bytes.Length)
            {
                break;
            }

            onFrame(ByteString.CopyFrom(bytes[(taken + LengthBytes)..end]));
            taken = end;
        }

        return null;
    }
}
