using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text.RegularExpressions;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.FileSystem;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.Data;

/// <summary>
/// A file of consecutive, committed entries. It never changes, and its name says what it holds. So a listing shows each gap, and a file
/// that is too short is damaged.
/// </summary>
/// <param name="Folder">The folder of the server that has written it.</param>
/// <param name="First">Its first entry.</param>
/// <param name="Last">Its last entry.</param>
/// <param name="FirstSkipped">The lowest entry that one of its decisions skips, or 0. A replay must read them before that entry.</param>
internal sealed partial record ArchiveFile(ArchiveFolder Folder, LogIndex First, LogIndex Last, LogIndex FirstSkipped)
{
    public const string Ending = ".entries";
    public const int Version = 1;

    private const int HeadBytes = 8 + sizeof(int);
    private const int ChecksumBytes = sizeof(uint);

    public string Path => System.IO.Path.Combine(Folder.Path, $"{First.Value:d15}-{Last.Value:d15}{SkipsInName}{Ending}");

    private static ReadOnlySpan<byte> Magic => "AKRFARCH"u8;

    private string SkipsInName => FirstSkipped == LogIndex.Zero ? "" : $"-skips-{FirstSkipped.Value}";

    /// <summary>Returns the file of a name, or null if it is not one of ours.</summary>
    public static ArchiveFile? Named(ArchiveFolder folder, string name)
    {
        if (Name().Match(name) is not { Success: true, Groups: var groups })
        {
            return null;
        }

        var file = new ArchiveFile(folder, IndexIn(groups[1]), IndexIn(groups[2]), IndexIn(groups[3]));
        return file.First > LogIndex.Zero && file.First <= file.Last ? file : null;

        static LogIndex IndexIn(Group digits) => new(digits.Success ? long.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : 0);
    }

    /// <summary>Writes the file's content.</summary>
    /// <param name="target">The stream to write to.</param>
    /// <param name="origin">Whose log it is.</param>
    /// <param name="entries">The serialized entries, by index.</param>
    public void WriteTo(Stream target, ArchiveOrigin origin, RecordQueue entries)
    {
        var header = new Wire.Proto.ArchiveHeader
        {
            Format = ClusterFormat.Latest,
            ClusterId = origin.ClusterId,
            History = Folder.History,
            StateMachine = origin.StateMachine,
            FirstIndex = First.Value,
            LastIndex = Last.Value,
            FirstSkipped = FirstSkipped.Value,
            Initial = First.Previous == LogIndex.Zero && origin.Initial is { } initial ? ProtoWriter.Write(initial) : null,
        };
        var sizeBytes = HeadBytes + CodedOutputStream.ComputeMessageSize(header);
        for (var index = First.Value; index <= Last.Value; index++)
        {
            var length = entries[index].Length;
            sizeBytes += CodedOutputStream.ComputeLengthSize(length) + length;
        }

        // A new array of this size would bring the next full garbage collection nearer.
        var buffer = ArrayPool<byte>.Shared.Rent(sizeBytes + ChecksumBytes);
        try
        {
            using var output = new CodedOutputStream(buffer);
            output.WriteFixed64(BinaryPrimitives.ReadUInt64LittleEndian(Magic));
            output.WriteSFixed32(Version);
            output.WriteMessage(header);
            for (var index = First.Value; index <= Last.Value; index++)
            {
                output.WriteBytes(UnsafeByteOperations.UnsafeWrap(entries[index]));
            }

            output.WriteFixed32(Crc32C.Of(buffer.AsSpan(0, sizeBytes)));
            target.Write(buffer, 0, sizeBytes + ChecksumBytes);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <exception cref="InvalidDataException">The file is damaged, or has a later format.</exception>
    public ArchiveOrigin ReadOrigin()
    {
        using var input = Open(out var header);
        return new ArchiveOrigin(header.ClusterId, header.StateMachine, header.Initial is { } initial ? ProtoReader.Read(initial) : null);
    }

    /// <summary>Verifies the whole file, and then decodes one entry at a time.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or has a later format.</exception>
    public IEnumerable<LogEntry> ReadEntries()
    {
        using var input = Open(out _);
        for (var index = First; index <= Last; index = index.Next)
        {
            var entry = new Wire.Proto.Entry();
            input.ReadMessage(entry);
            yield return ProtoReader.Read(entry, index);
        }
    }

    private CodedInputStream Open(out Wire.Proto.ArchiveHeader header)
    {
        using var file = KnownFile.OpenToRead(Path);
        var end = file.Length - ChecksumBytes;
        if (end < HeadBytes || file.Length > Array.MaxLength)
        {
            throw Damaged($"it has {file.Length} bytes");
        }

        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan((int)end)) != Crc32C.Of(bytes.AsSpan(0, (int)end)))
        {
            throw Damaged("its checksum does not match");
        }

        if (!bytes.AsSpan().StartsWith(Magic) || BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(Magic.Length)) != Version)
        {
            throw OfLaterVersion();
        }

        var input = new CodedInputStream(bytes, HeadBytes, (int)end - HeadBytes);
        header = new Wire.Proto.ArchiveHeader();
        input.ReadMessage(header);
        if (header.Format > ClusterFormat.Latest)
        {
            throw OfLaterVersion();
        }

        var isAsNamed = header.FirstIndex == First.Value && header.LastIndex == Last.Value && header.FirstSkipped == FirstSkipped.Value
            && header.History == Folder.History && FileNames.Of(header.ClusterId) == Folder.Cluster;
        return isAsNamed
            ? input
            : throw Damaged($"it was renamed or moved, and holds entries {header.FirstIndex} to {header.LastIndex} of {header.History:x}");
    }

    private InvalidDataException OfLaterVersion() => new($"{Path} is from a later version of AkkaRaft. Use that version.");

    private InvalidDataException Damaged(string why) =>
        new($"{Path} is damaged: {why}. Move it aside. Another server's archive in the same directory can then supply entries {First}"
            + $" to {Last}.");

    [GeneratedRegex(@"^([0-9]{15,18})-([0-9]{15,18})(?:-skips-([0-9]{1,18}))?\.entries$")]
    private static partial Regex Name();
}

/// <summary>Whose log an archive holds. <c>Initial</c> is the configuration before entry 1, or null if it is unknown.</summary>
internal sealed record ArchiveOrigin(string ClusterId, string StateMachine, ClusterConfiguration? Initial);
