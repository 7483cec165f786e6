using System.Buffers.Binary;
using System.Text;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Files;

/// <summary>
/// A segment's header. It is synced before the file gets its final name.
/// <code>
/// offset  bytes
///      0      8  "ARAFTLOG"
///      8      4  version of the format: 1
///     12      4  length of this header, a multiple of 8
///     16      8  random salt, which invalidates old frames in a recycled file
///     24      8  the segment's number; segments are numbered consecutively
///     32      8  sequence number of the last record before the segment
///     40      8  sequence number of the last deleted record at the time the segment was created
///     48      8  length of the file, to detect truncation
///     56      4  length of the persistence id
///     60      -  the persistence id, UTF-8, padded with zeros
///   end-4     4  CRC-32C of the preceding bytes
/// </code>
/// </summary>
internal sealed record SegmentHeader(ulong Salt, long Segment, long PreviousRecord, long DeletedUpTo, string PersistenceId)
{
    public const int LatestFormat = 1;
    public const int MaxLength = 4096;
    private const int FixedLength = 60;
    private static readonly byte[] Magic = "ARAFTLOG"u8.ToArray();

    public int Format { get; init; } = LatestFormat;

    public long FileLength { get; init; }

    public int Length => Frame.PaddedLength(FixedLength + Encoding.UTF8.GetByteCount(PersistenceId) + sizeof(uint));

    public byte[] ToBytes()
    {
        var bytes = new byte[Length];
        Magic.CopyTo(bytes, 0);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(8), Format);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(12), bytes.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), Salt);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), Segment);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(32), PreviousRecord);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(40), DeletedUpTo);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(48), FileLength);
        var idLength = Encoding.UTF8.GetBytes(PersistenceId, bytes.AsSpan(FixedLength));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(56), idLength);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(bytes.Length - 4), Crc32C.Of(bytes.AsSpan(0, bytes.Length - 4)));
        return bytes;
    }

    public static SegmentHeader Read(ReadOnlySpan<byte> bytes, string file, long fileLength)
    {
        if (bytes.Length < FixedLength || !bytes[..8].SequenceEqual(Magic))
        {
            throw new JournalDamagedException($"{file} is not a log segment: it does not begin with {Encoding.ASCII.GetString(Magic)}.");
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]);
        if (length < FixedLength || length > Math.Min(bytes.Length, MaxLength)
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[(length - 4)..]) != Crc32C.Of(bytes[..(length - 4)]))
        {
            throw new JournalDamagedException($"{file} is damaged: the checksum of its header is wrong.");
        }

        var format = BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]);
        if (format != LatestFormat)
        {
            throw new IOException(
                $"{file} is in format {format}, and this version of AkkaRaft reads format {LatestFormat}. Use the version that wrote it.");
        }

        var expectedLength = BinaryPrimitives.ReadInt64LittleEndian(bytes[48..]);
        if (fileLength != expectedLength)
        {
            throw new JournalDamagedException(
                $"{file} is damaged: it is {fileLength} bytes long, but was created with {expectedLength}. Its last records may be lost.");
        }

        var idLength = BinaryPrimitives.ReadInt32LittleEndian(bytes[56..]);
        return new SegmentHeader(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[40..]),
            Encoding.UTF8.GetString(bytes.Slice(FixedLength, idLength)))
        {
            Format = format,
            FileLength = fileLength,
        };
    }
}
