using System.Buffers.Binary;
using AkkaRaft.Core;
using AkkaRaft.FileSystem;
using Google.Protobuf;

namespace AkkaRaft.Wire;

/// <summary>
/// A journal record: a message followed by its CRC-32C (four bytes, little-endian). The checksum is needed because few databases detect a
/// flipped bit, and a server must not vote or lead with a corrupt log.
/// </summary>
internal static class JournalRecord
{
    public const uint Format = 3;

    /// <summary>The id of the serializer in AkkaRaft.Sharding, which writes the records of a region.</summary>
    public const int RegionSerializerId = 121;

    private const int ChecksumBytes = sizeof(uint);

    public static string ClusterOf(byte[] owner) => Proto.JournalOwner.Parser.ParseFrom(Open(owner, "jo")).ClusterId;

    /// <summary>
    /// Verifies a record of entries, and returns its first index and the number of entries without decoding them. Returns null for a record
    /// that only the full decoder can judge, such as one in another format.
    /// </summary>
    public static (LogIndex First, int Count)? OutlineOf(byte[] record, string manifest)
    {
        using var input = new CodedInputStream(record, 0, Open(record, manifest).Length);
        uint format = 0;
        long first = 0;
        var count = 0;
        while (input.ReadTag() is not 0 and var tag)
        {
            switch (WireFormat.GetTagFieldNumber(tag))
            {
                case Proto.EntriesAppended.FormatFieldNumber:
                    format = input.ReadUInt32();
                    break;
                case Proto.EntriesAppended.FirstIndexFieldNumber:
                    first = input.ReadInt64();
                    break;
                case Proto.EntriesAppended.EntriesFieldNumber:
                    input.SkipLastField();
                    count++;
                    break;
                default:
                    return null;
            }
        }

        return format == Format && count > 0 ? (ProtoReader.Index(first), count) : null;
    }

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
