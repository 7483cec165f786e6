using System.Buffers.Binary;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using Proto = AkkaRaft.Wire.Proto;

namespace AkkaRaft.Data;

/// <summary>Reads the backups of format 1. A data directory of that format cannot be opened: its log would replay by other rules.</summary>
internal static class FormatOne
{
    public const int Number = 1;

    public const string Steps = "This version of AkkaRaft restores the backups of that format, but cannot open its data. Start the cluster"
        + " with the version that wrote it, and take a backup. Then stop all nodes, move their data directories aside, and restore the"
        + " backup with this version";

    /// <summary>The most groups that a region could have. The limit keeps a damaged manifest from taking all memory.</summary>
    private const int MaxGroups = 4096;

    public static RaftJournalException Refusal(string file, DirectoryIdentity identity)
    {
        var backup = OperatorCommands.Unaddressed.Quote("backup FILE");
        var how = identity switch
        {
            { IsRegion: true } => "RaftRegion.BackupAsync, and RaftRegionOptions.RestoreFrom on one node",
            { StateFormat: 0 } => $"{backup}, and RaftServerOptions.RestoreFrom on one node",
            _ => $"{backup}, and {OperatorCommands.Unaddressed.Quote("restore FILE --config NODE.conf")} for one node",
        };
        return new RaftJournalException($"{file} says that the data directory has format {Number}. {Steps}: {how}. Nothing was changed.");
    }

    /// <summary>Whether a snapshot file has this format. It has the version 2 if it has timers or events, and otherwise 1.</summary>
    public static bool IsVersionOfSnapshot(int version) => version is 1 or 2;

    /// <exception cref="InvalidDataException">A flipped bit has given a later file the version 1 or 2.</exception>
    public static Proto.SnapshotHeader ReadHeader(Stream section)
    {
        using var bytes = new MemoryStream();
        section.CopyTo(bytes);
        var header = Proto.SnapshotHeader.Parser.ParseFrom(bytes.ToArray());
        if (header is not { Version: 0, Rows: 0, Configuration: null or { Founders.Count: 0 } })
        {
            throw new InvalidDataException("The version of the snapshot is damaged: its header belongs to a later one.");
        }

        var stated = Proto.FormatOneHeader.Parser.ParseFrom(bytes.ToArray());
        header.StateMachineTime = stated.HasStateMachineTime ? stated.StateMachineTime : header.ReplicatedTime;

        // If the file does not say which decisions it has seen, any decision about one of its entries may be a repeat.
        header.LastDecided = stated.HasLastDecided ? stated.LastDecided : header.LastIncludedIndex;
        return header;
    }

    /// <summary>Returns a state in today's form. The entities of a group that was never restored lack the id of a history.</summary>
    public static Stream StateOf(SnapshotHeader header, Stream state)
    {
        const int withoutHistory = 1;
        const int withHistory = 2;
        if (!header.StateMachine.EndsWith(" entities", StringComparison.Ordinal))
        {
            return state;
        }

        var head = new byte[sizeof(int) + sizeof(long)];
        state.ReadExactly(head, 0, sizeof(int));
        if (BinaryPrimitives.ReadInt32LittleEndian(head) != withoutHistory)
        {
            return new PrefixedStream(head.AsMemory(0, sizeof(int)), state);
        }

        BinaryPrimitives.WriteInt32LittleEndian(head, withHistory);
        return new PrefixedStream(head, state);
    }

    /// <summary>The <c>region.json</c> of a backup with one region, whose groups are at the top and have no SHA-256.</summary>
    public sealed record RegionManifest(string Region, int Groups)
    {
        public static string EntryOf(int group) => $"{group}.snapshot";

        public SavedRegion ToRegion() => Groups is > 0 and <= MaxGroups
            ? new SavedRegion(Region, [.. Enumerable.Repeat(new SavedGroup(GroupSource.Majority, Checksum: null), Groups)])
            : throw new InvalidDataException($"its {RegionBackupFile.ManifestName} names {Groups} groups");
    }

    private sealed class PrefixedStream(ReadOnlyMemory<byte> prefix, Stream rest) : ForwardStream
    {
        private ReadOnlyMemory<byte> _unread = prefix;

        public override bool CanRead => true;

        public override int Read(Span<byte> buffer)
        {
            if (_unread.IsEmpty)
            {
                return rest.Read(buffer);
            }

            var length = Math.Min(buffer.Length, _unread.Length);
            _unread.Span[..length].CopyTo(buffer);
            _unread = _unread[length..];
            return length;
        }
    }
}
