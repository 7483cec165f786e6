using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using AkkaRaft.Wire;

namespace AkkaRaft.Journal;

internal enum FrameKind : ushort
{
    Records = 1,

    Deletion = 2,
}

/// <summary>
/// The atomic unit of a segment: one write and one sync. All numbers are little-endian.
/// <code>
/// offset  bytes
///      0      4  length of the body
///      4      4  CRC-32C of the segment's salt, the length and the body
///      8      -  body, padded with zeros to a multiple of 8
/// body:
///      0      8  number of the last record before the frame
///      8      8  number of the frame's last record, or of the last record that is deleted
///     16      2  kind: 1 records, 2 deletion
///     18      2  length of the writer's name
///     20      4  how many records follow
///     24      -  the writer's name, UTF-8
///      -      -  the records, see <see cref="StoredRecord"/>
/// </code>
/// </summary>
internal readonly record struct Frame(FrameKind Kind, long Previous, long Last, int Count, string Writer, ReadOnlyMemory<byte> Records)
{
    public const int Alignment = 8;
    private const int HeaderLength = 8;
    private const int FixedBodyLength = 24;

    /// <summary>Overwrites the buffer. The result is valid until the buffer is reused.</summary>
    public static ReadOnlyMemory<byte> Write(ArrayBufferWriter<byte> buffer, Frame frame, ulong salt)
    {
        buffer.ResetWrittenCount();
        Begin(buffer, frame);
        buffer.Write(frame.Records.Span);
        return End(buffer, salt);
    }

    /// <summary>The padded length of the frame at the start of the bytes, or 0 if there is no valid frame.</summary>
    public static int LengthAt(ReadOnlySpan<byte> bytes, ulong salt)
    {
        if (bytes.Length < HeaderLength + FixedBodyLength)
        {
            return 0;
        }

        var bodyLength = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (bodyLength < FixedBodyLength || bodyLength > bytes.Length - HeaderLength)
        {
            return 0;
        }

        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]);
        return checksum == ChecksumOf(bytes.Slice(HeaderLength, bodyLength), salt) ? PaddedLength(HeaderLength + bodyLength) : 0;
    }

    public static Frame Read(ReadOnlyMemory<byte> bytes)
    {
        var body = bytes.Slice(HeaderLength, BinaryPrimitives.ReadInt32LittleEndian(bytes.Span));
        var span = body.Span;
        var kind = (FrameKind)BinaryPrimitives.ReadUInt16LittleEndian(span[16..]);
        if (kind is not (FrameKind.Records or FrameKind.Deletion))
        {
            throw new InvalidDataException($"a frame is of kind {(ushort)kind}, which this version does not know: a newer one wrote it");
        }

        var writerLength = BinaryPrimitives.ReadUInt16LittleEndian(span[18..]);
        return new Frame(
            kind,
            BinaryPrimitives.ReadInt64LittleEndian(span),
            BinaryPrimitives.ReadInt64LittleEndian(span[8..]),
            BinaryPrimitives.ReadInt32LittleEndian(span[20..]),
            Encoding.UTF8.GetString(span.Slice(FixedBodyLength, writerLength)),
            body[(FixedBodyLength + writerLength)..]);
    }

    /// <summary>Recomputes the checksum with another segment's salt.</summary>
    public static void Reseal(ReadOnlyMemory<byte> frame, ulong salt) =>
        Seal(System.Runtime.InteropServices.MemoryMarshal.AsMemory(frame).Span, BinaryPrimitives.ReadInt32LittleEndian(frame.Span), salt);

    private static void Begin(ArrayBufferWriter<byte> buffer, Frame frame)
    {
        var (kind, _, _, count, writer, _) = frame;
        var writerLength = Encoding.UTF8.GetByteCount(writer);
        var length = HeaderLength + FixedBodyLength + writerLength;
        var span = buffer.GetSpan(length);
        BinaryPrimitives.WriteInt64LittleEndian(span[HeaderLength..], frame.Previous);
        BinaryPrimitives.WriteInt64LittleEndian(span[(HeaderLength + 8)..], frame.Last);
        BinaryPrimitives.WriteUInt16LittleEndian(span[(HeaderLength + 16)..], (ushort)kind);
        BinaryPrimitives.WriteUInt16LittleEndian(span[(HeaderLength + 18)..], checked((ushort)writerLength));
        BinaryPrimitives.WriteInt32LittleEndian(span[(HeaderLength + 20)..], count);
        Encoding.UTF8.GetBytes(writer, span[(HeaderLength + FixedBodyLength)..]);
        buffer.Advance(length);
    }

    private static ReadOnlyMemory<byte> End(ArrayBufferWriter<byte> buffer, ulong salt)
    {
        var bodyLength = buffer.WrittenCount - HeaderLength;
        var padding = PaddedLength(buffer.WrittenCount) - buffer.WrittenCount;
        buffer.GetSpan(Alignment)[..padding].Clear();
        buffer.Advance(padding);
        var whole = System.Runtime.InteropServices.MemoryMarshal.AsMemory(buffer.WrittenMemory);
        Seal(whole.Span, bodyLength, salt);
        return whole;
    }

    private static void Seal(Span<byte> frame, int bodyLength, ulong salt)
    {
        BinaryPrimitives.WriteInt32LittleEndian(frame, bodyLength);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], ChecksumOf(frame.Slice(HeaderLength, bodyLength), salt));
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> body, ulong salt)
    {
        Span<byte> prefix = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(prefix, salt);
        BinaryPrimitives.WriteInt64LittleEndian(prefix[8..], body.Length);
        return Crc32C.Of(prefix, body);
    }

    private static int PaddedLength(int length) => (length + Alignment - 1) & ~(Alignment - 1);
}
