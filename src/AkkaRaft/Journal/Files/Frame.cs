using System.Buffers.Binary;
using System.Text;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Files;

/// <summary>What a frame holds. The numbers are stored on disk.</summary>
internal enum FrameKind : ushort
{
    Records = 1,

    Deletion = 2,
}

/// <summary>
/// The unit in which a segment file is written. Each frame takes one write and one sync. All numbers are little-endian.
/// <code>
/// offset  bytes
///      0      4  length of the body
///      4      4  CRC-32C of the segment's salt, the length and the body
///      8      -  body, padded with zeros to a multiple of 8
/// body:
///      0      8  sequence number of the last record before the frame
///      8      8  sequence number of the frame's last record (in a deletion frame: the last deleted record)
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
    public const int HeaderLength = 8;
    public const int FixedBodyLength = 24;

    /// <summary>The length on disk, with padding.</summary>
    public int Length => PaddedLength(HeaderLength + BodyLength);

    private int BodyLength => FixedBodyLength + Encoding.UTF8.GetByteCount(Writer) + Records.Length;

    /// <summary>Writes the frame into a span of exactly <see cref="Length"/> bytes.</summary>
    public void Write(Span<byte> frame, ulong salt)
    {
        var body = frame.Slice(HeaderLength, BodyLength);
        var writerLength = Encoding.UTF8.GetBytes(Writer, body[FixedBodyLength..]);
        BinaryPrimitives.WriteInt64LittleEndian(body, Previous);
        BinaryPrimitives.WriteInt64LittleEndian(body[8..], Last);
        BinaryPrimitives.WriteUInt16LittleEndian(body[16..], (ushort)Kind);
        BinaryPrimitives.WriteUInt16LittleEndian(body[18..], checked((ushort)writerLength));
        BinaryPrimitives.WriteInt32LittleEndian(body[20..], Count);
        Records.Span.CopyTo(body[(FixedBodyLength + writerLength)..]);
        frame[(HeaderLength + body.Length)..].Clear();
        BinaryPrimitives.WriteInt32LittleEndian(frame, body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], ChecksumOf(body, salt));
    }

    /// <summary>The padded length of the frame at the start of the bytes, or 0 if there is no valid frame.</summary>
    public static int LengthAt(ReadOnlySpan<byte> bytes, ulong salt)
    {
        var bodyLength = bytes.Length < HeaderLength ? 0 : BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (bodyLength < FixedBodyLength || bodyLength > bytes.Length - HeaderLength)
        {
            return 0;
        }

        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]);
        return checksum == ChecksumOf(bytes.Slice(HeaderLength, bodyLength), salt) ? PaddedLength(HeaderLength + bodyLength) : 0;
    }

    /// <summary>Whether the bytes begin like the frame after a record, whatever their checksum says.</summary>
    /// <remarks>
    /// A recycled file has older frames here, and a new one has zeros. Either of two fields is enough, as one may be damaged.
    /// </remarks>
    public static bool MayFollow(ReadOnlySpan<byte> bytes, long record)
    {
        if (bytes.Length < HeaderLength + FixedBodyLength || !bytes[..HeaderLength].ContainsAnyExcept((byte)0))
        {
            return false;
        }

        var body = bytes[HeaderLength..];
        var count = BinaryPrimitives.ReadInt32LittleEndian(body[20..]);
        return BinaryPrimitives.ReadInt64LittleEndian(body) == record
            || (count > 0 && BinaryPrimitives.ReadInt64LittleEndian(body[8..]) == record + count);
    }

    public static Frame Read(ReadOnlyMemory<byte> bytes)
    {
        var body = bytes.Slice(HeaderLength, BinaryPrimitives.ReadInt32LittleEndian(bytes.Span));
        var span = body.Span;
        var writerLength = BinaryPrimitives.ReadUInt16LittleEndian(span[18..]);
        return new Frame(
            (FrameKind)BinaryPrimitives.ReadUInt16LittleEndian(span[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(span),
            BinaryPrimitives.ReadInt64LittleEndian(span[8..]),
            BinaryPrimitives.ReadInt32LittleEndian(span[20..]),
            Encoding.UTF8.GetString(span.Slice(FixedBodyLength, writerLength)),
            body[(FixedBodyLength + writerLength)..]);
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> body, ulong salt)
    {
        Span<byte> prefix = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(prefix, salt);
        BinaryPrimitives.WriteInt64LittleEndian(prefix[8..], body.Length);
        return Crc32C.Of(prefix, body);
    }

    public static int PaddedLength(int length) => (length + Alignment - 1) & ~(Alignment - 1);
}
