using System.Buffers.Binary;
using System.Runtime.Serialization;
using Google.Protobuf;

namespace AkkaRaft.Wire;

internal static class JournalSchema
{
    public const uint Format = 1;

    public static IMessage Write(JournalOwner owner) => new Proto.JournalOwner
    {
        Format = Format,
        ClusterId = owner.ClusterId,
        ServerId = owner.ServerId.Value,
        Incarnation = owner.Incarnation,
        TrimmedUpTo = owner.TrimmedUpTo,
    };

    public static IMessage Write(RaftEvent raftEvent)
    {
        switch (raftEvent)
        {
            case EntriesAppended appended:
                var entries = new Proto.EntriesAppended { Format = Format, FirstIndex = appended.Entries[0].Index.Value };
                EntrySchema.Write(appended.Entries, entries.Entries);
                return entries;
            case TermAndVote termAndVote:
                var vote = new Proto.TermAndVote
                {
                    Format = Format, CurrentTerm = termAndVote.CurrentTerm.Value, History = termAndVote.History,
                };
                if (termAndVote.VotedFor is { } votedFor)
                {
                    vote.VotedFor = votedFor.Value;
                }

                return vote;
            case Bootstrapped bootstrapped:
                return new Proto.Bootstrapped { Format = Format, Configuration = CommonSchema.Write(bootstrapped.Configuration) };
            case SnapshotRecorded recorded:
                return new Proto.SnapshotRecorded
                {
                    Format = Format,
                    Snapshot = CommonSchema.Write(recorded.Snapshot),
                    Installed = recorded.Installed,
                };
            default:
                throw new SerializationException($"{raftEvent.GetType()} has no schema.");
        }
    }

    public static string ClusterOf(byte[] ownerRecord) =>
        Proto.JournalOwner.Parser.ParseFrom(JournalRecord.Open(ownerRecord, "jo")).ClusterId;

    public static JournalOwner Read(Proto.JournalOwner owner)
    {
        Check(owner.Format);
        return new JournalOwner(owner.ClusterId, new ServerId(owner.ServerId))
        {
            Incarnation = Checked.Number(owner.Incarnation),
            TrimmedUpTo = Checked.Number(owner.TrimmedUpTo),
        };
    }

    public static EntriesAppended Read(Proto.EntriesAppended appended)
    {
        Check(appended.Format);
        return new(EntrySchema.Read(appended.Entries, appended.FirstIndex));
    }

    public static TermAndVote Read(Proto.TermAndVote termAndVote)
    {
        Check(termAndVote.Format);
        return new(
            Checked.Term(termAndVote.CurrentTerm),
            termAndVote.HasVotedFor ? new ServerId(termAndVote.VotedFor) : null,
            Checked.Number(termAndVote.History));
    }

    public static Bootstrapped Read(Proto.Bootstrapped bootstrapped)
    {
        Check(bootstrapped.Format);
        return new(CommonSchema.Read(bootstrapped.Configuration ?? new Proto.Configuration()));
    }

    public static SnapshotRecorded Read(Proto.SnapshotRecorded recorded)
    {
        Check(recorded.Format);
        return new(CommonSchema.Read(recorded.Snapshot), recorded.Installed);
    }

    private static void Check(uint format)
    {
        if (format != Format)
        {
            throw new SerializationException(
                $"The journal is in format {format}, and this version of AkkaRaft reads format {Format}. Start the version that wrote it.");
        }
    }
}

/// <summary>
/// A message followed by its CRC-32C (four bytes, little-endian). Few databases detect a flipped bit, and a server must not vote or lead
/// with a corrupt log.
/// </summary>
internal static class JournalRecord
{
    private const int ChecksumBytes = sizeof(uint);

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
