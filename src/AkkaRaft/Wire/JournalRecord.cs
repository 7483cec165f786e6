using System.Buffers.Binary;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.FileSystem;
using Google.Protobuf;

namespace AkkaRaft.Wire;

/// <summary>
/// A journal record: a message followed by its CRC-32C (four bytes, little-endian). The checksum is needed because few databases detect a
/// flipped bit, and a server must not vote or lead with a corrupt log.
/// </summary>
internal static class JournalRecord
{
    /// <summary>The id of the serializer in AkkaRaft.Sharding, which writes the records of a region.</summary>
    public const int RegionSerializerId = 121;

    private const int ChecksumBytes = sizeof(uint);

    public static string ClusterOf(byte[] owner) => OwnerIn(owner).ClusterId;

    /// <inheritdoc cref="Messages.JournalOwner.TrimmedUpTo" />
    public static long TrimPointOf(ReadOnlySpan<byte> owner) => OwnerIn(owner).TrimmedUpTo;

    /// <summary>
    /// Returns the <see cref="ClusterFormat"/> that a build must read for a record. It is as low as the content allows, so that a server
    /// can go back to its former build until its cluster has a later format.
    /// </summary>
    public static int FormatNeededFor(object record) => record switch
    {
        Bootstrapped first => ClusterFormat.NeededFor(first.Configuration),
        SnapshotRecorded recorded => ClusterFormat.NeededFor(recorded.Snapshot.Configuration),
        EntriesAppended appended => appended.Entries.Max(FormatNeededFor),
        _ => ClusterFormat.Base,
    };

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

        return format is >= ClusterFormat.Base and <= ClusterFormat.Latest && count > 0 ? (ProtoReader.Index(first), count) : null;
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

    private static int FormatNeededFor(LogEntry entry) => entry.Payload switch
    {
        ConfigurationChange change => ClusterFormat.NeededFor(change.Configuration),
        DigestEntry or Resync => ClusterFormat.Digests,
        HoldChange => ClusterFormat.Holds,
        ExpireEvents => ClusterFormat.EventExpiry,
        _ => ClusterFormat.Base,
    };

    private static Proto.JournalOwner OwnerIn(ReadOnlySpan<byte> record) => Proto.JournalOwner.Parser.ParseFrom(Open(record, "jo"));
}

/// <summary>An intact record in a format below <see cref="ClusterFormat.Base"/>. Only a migration can interpret its message.</summary>
internal sealed record FormerRecord(uint Format, IMessage Message) : INoSerializationVerificationNeeded;
