using System.Runtime.Serialization;
using AkkaRaft.FileSystem;
using AkkaRaft.Wire;
using Google.Protobuf;
using Proto = AkkaRaft.Wire.Proto;

namespace AkkaRaft.Data;

/// <summary>Reads the journal records of format 2. They differ in the checksum of a snapshot, and in the rules for their entries.</summary>
internal static class FormatTwo
{
    public const int Number = 2;

    /// <summary>
    /// Returns a record in today's form. Each configuration gets the format 2, so that all servers apply the same entries by its rules. A
    /// snapshot's checksum is the beginning of its SHA-256, which still names its file.
    /// </summary>
    /// <exception cref="SerializationException">The record is in another format, or is invalid.</exception>
    public static object Read(FormerRecord record)
    {
        if (record.Format != Number)
        {
            throw new SerializationException($"The journal is in format {record.Format}. {FormatOne.Steps}");
        }

        switch (record.Message)
        {
            case Proto.JournalOwner owner:
                return ProtoReader.Read(owner);
            case Proto.TermAndVote vote:
                return ProtoReader.Read(vote);
            case Proto.Bootstrapped first:
                ProtoReader.Present(first.Configuration).Format = Number;
                return ProtoReader.Read(first);
            case Proto.EntriesAppended appended:
                foreach (var entry in appended.Entries)
                {
                    EarlyEventStore.Refuse(entry);
                    entry.Configuration?.Format = Number;
                }

                return ProtoReader.Read(appended);
            case Proto.SnapshotRecorded { Snapshot: { Configuration: { } configuration } snapshot } recorded:
                configuration.Format = Number;
                snapshot.Checksum = ByteString.CopyFrom([.. snapshot.Checksum.Take(FileChecksum.SizeBytes)]);
                return ProtoReader.Read(recorded);
            default:
                throw new SerializationException($"A {record.Message.Descriptor.Name} record is incomplete.");
        }
    }
}
