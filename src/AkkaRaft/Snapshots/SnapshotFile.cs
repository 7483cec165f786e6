using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using static AkkaRaft.Snapshots.SnapshotLayout;

namespace AkkaRaft.Snapshots;

internal sealed record SnapshotHeader(
    string ClusterId, LogIndex LastIncludedIndex, Term LastIncludedTerm, ClusterConfiguration Configuration)
{
    public int Rules { get; init; } = 1;
}

/// <summary>The kinds of block in a snapshot file. Do not change the values: they are stored on disk.</summary>
internal enum SnapshotBlock : byte
{
    Header = 1,
    Sessions = 2,
    State = 3,
    End = 4,
}

/// <summary>See <c>snapshot.proto</c> for the file format.</summary>
internal static class SnapshotLayout
{
    public const int FormatVersion = 1;
    public const int MaxContentBytes = 64 * 1024;
    public const int BlockHeadBytes = 1 + sizeof(int);
    public const int ChecksumBytes = sizeof(uint);
    public const int FileHeadBytes = 8 + sizeof(int);

    public static ReadOnlySpan<byte> Magic => "AKRFSNAP"u8;

    /// <summary>The padding size for a backup saved by etcdctl: zeros up to a multiple of 512 bytes, followed by a SHA-256.</summary>
    public static int PaddingAfter(long sizeBytes) => (int)(-sizeBytes & 511);
}

/// <summary>Writes a snapshot file. Data written to this stream is split into checksummed blocks of the current section.</summary>
internal sealed class SnapshotFileWriter(Stream file) : ForwardStream
{
    private readonly byte[] _block = new byte[BlockHeadBytes + MaxContentBytes + ChecksumBytes];
    private SnapshotBlock _kind;
    private long _blocks;

    public static void Write(Stream target, SnapshotHeader header, SessionsCapture<Answer> sessions, Action<Stream> writeState)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt32LittleEndian(number, FormatVersion);
        target.Write([.. Magic, .. number[..sizeof(int)]]);
        using var writer = new SnapshotFileWriter(target);
        writer.WriteBlock(SnapshotBlock.Header, new Wire.Proto.SnapshotHeader
        {
            ClusterId = header.ClusterId,
            LastIncludedIndex = header.LastIncludedIndex.Value,
            LastIncludedTerm = header.LastIncludedTerm.Value,
            Configuration = ProtoWriter.Write(header.Configuration),
            ReplicatedTime = sessions.ReplicatedTime.Ticks,
            Rules = header.Rules,
        }.ToByteArray());
        writer.WriteSection(SnapshotBlock.Sessions, section => WriteSessions(sessions, section));
        writer.WriteSection(SnapshotBlock.State, writeState);
        BinaryPrimitives.WriteInt64LittleEndian(number, writer._blocks);
        writer.WriteBlock(SnapshotBlock.End, number);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        for (int length; !buffer.IsEmpty; buffer = buffer[length..])
        {
            length = Math.Min(buffer.Length, MaxContentBytes);
            WriteBlock(_kind, buffer[..length]);
        }
    }

    private void WriteSection(SnapshotBlock kind, Action<Stream> write)
    {
        _kind = kind;
        using var section = new BufferedStream(this, MaxContentBytes);
        write(section);
    }

    private void WriteBlock(SnapshotBlock kind, ReadOnlySpan<byte> content)
    {
        var end = BlockHeadBytes + content.Length;
        _block[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(_block.AsSpan(1), content.Length);
        content.CopyTo(_block.AsSpan(BlockHeadBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(_block.AsSpan(end), Crc32C.Of(_block.AsSpan(0, end)));
        file.Write(_block.AsSpan(0, end + ChecksumBytes));
        _blocks++;
    }

    /// <summary>Writes each session followed by its answers. Answers are separate messages, because there can be many.</summary>
    private static void WriteSessions(SessionsCapture<Answer> capture, Stream target)
    {
        using var output = new CodedOutputStream(target, leaveOpen: true);
        foreach (var session in capture.Sessions)
        {
            var head = new Wire.Proto.SnapshotSession
            {
                Id = session.Id.Value,
                Timeout = session.Timeout.Ticks,
                Acknowledged = session.Acknowledged,
                Answers = session.Answers.Count,
            };
            if (session.IdleSince is { } idleSince)
            {
                head.IdleSince = idleSince.Ticks;
            }

            output.WriteMessage(head);
            foreach (var (sequence, answer) in session.Answers.OrderBy(pair => pair.Key))
            {
                output.WriteMessage(new Wire.Proto.SnapshotAnswer { Sequence = sequence, Answer = ProtoWriter.Write(answer) });
            }
        }
    }
}

/// <summary>
/// Reads a snapshot file. This stream returns the verified content of the current section. Disposing of it has no effect.
/// </summary>
internal sealed class SnapshotFileReader : ForwardStream
{
    private readonly byte[] _block = new byte[BlockHeadBytes + MaxContentBytes + ChecksumBytes];
    private readonly Stream _file;
    private SnapshotBlock _section = SnapshotBlock.Sessions;
    private ReadOnlyMemory<byte> _unread;
    private long _blocks;
    private long _readBytes;

    public SnapshotFileReader(Stream source)
    {
        _file = source;
        Span<byte> head = stackalloc byte[FileHeadBytes];
        Fill(head);
        if (!head.StartsWith(Magic))
        {
            throw new InvalidDataException("The file is not an AkkaRaft snapshot.");
        }

        var version = BinaryPrimitives.ReadInt32LittleEndian(head[Magic.Length..]);
        if (version is < 1 or > FormatVersion)
        {
            throw new InvalidDataException(
                $"The snapshot is in format {version}, but this version of AkkaRaft reads up to {FormatVersion}: "
                + "it was written by a newer version.");
        }

        ReadBlock();
        if (Kind != SnapshotBlock.Header)
        {
            throw new InvalidDataException($"The snapshot begins with a block of kind {Kind} instead of its header.");
        }

        var header = Wire.Proto.SnapshotHeader.Parser.ParseFrom(_unread.Span);
        Header = new SnapshotHeader(
            header.ClusterId,
            ProtoReader.Index(header.LastIncludedIndex),
            ProtoReader.Term(header.LastIncludedTerm),
            ProtoReader.Read(ProtoReader.Present(header.Configuration)))
        {
            Rules = Math.Max(1, header.Rules),
        };
        ReadBlock();
        Sessions = new SessionsCapture<Answer>(ProtoReader.Time(header.ReplicatedTime), ReadSessions().ToList());
    }

    public SnapshotHeader Header { get; }

    public SessionsCapture<Answer> Sessions { get; }

    public override bool CanRead => true;

    private SnapshotBlock Kind => (SnapshotBlock)_block[0];

    public void ReadState(Action<Stream> read)
    {
        _section = SnapshotBlock.State;
        read(this);

        // The callback may have left bytes unread. Verify those too.
        CopyTo(Stream.Null);
        if (Kind != SnapshotBlock.End || _unread.Length != sizeof(long)
            || BinaryPrimitives.ReadInt64LittleEndian(_unread.Span) != _blocks - 1 || !IsAtEnd())
        {
            throw new InvalidDataException($"The snapshot does not end correctly after {_blocks} blocks.");
        }
    }

    public override int Read(Span<byte> buffer)
    {
        var length = SectionContinues() ? Math.Min(buffer.Length, _unread.Length) : 0;
        _unread.Span[..length].CopyTo(buffer);
        _unread = _unread[length..];
        return length;
    }

    private bool IsAtEnd()
    {
        var padding = PaddingAfter(_readBytes);
        var rest = _file.ReadAtLeast(_block, _block.Length, throwOnEndOfStream: false);
        return rest == 0 || (rest == padding + SHA256.HashSizeInBytes && !_block.AsSpan(0, padding).ContainsAnyExcept((byte)0));
    }

    private bool SectionContinues()
    {
        while (Kind == _section && _unread.IsEmpty)
        {
            ReadBlock();
        }

        return Kind == _section;
    }

    private void ReadBlock()
    {
        Fill(_block.AsSpan(0, BlockHeadBytes));
        var length = BinaryPrimitives.ReadInt32LittleEndian(_block.AsSpan(1));
        if (length is < 0 or > MaxContentBytes)
        {
            throw new InvalidDataException($"Block {_blocks} of the snapshot is damaged: it claims {length} bytes.");
        }

        Fill(_block.AsSpan(BlockHeadBytes, length + ChecksumBytes));
        var end = BlockHeadBytes + length;
        if (BinaryPrimitives.ReadUInt32LittleEndian(_block.AsSpan(end)) != Crc32C.Of(_block.AsSpan(0, end)))
        {
            throw new InvalidDataException($"Block {_blocks} of the snapshot is damaged: its checksum does not match.");
        }

        _unread = _block.AsMemory(BlockHeadBytes, length);
        _blocks++;
    }

    private void Fill(Span<byte> target)
    {
        _readBytes += target.Length;
        if (_file.ReadAtLeast(target, target.Length, throwOnEndOfStream: false) < target.Length)
        {
            throw new InvalidDataException($"The snapshot is truncated after block {_blocks}.");
        }
    }

    private IEnumerable<SessionCapture<Answer>> ReadSessions()
    {
        using var reader = new BinaryReader(this);
        while (SectionContinues())
        {
            var session = Wire.Proto.SnapshotSession.Parser.ParseFrom(ReadMessage(reader));
            var answers = new Dictionary<long, Answer>();
            for (var left = ProtoReader.Number(session.Answers); left > 0; left--)
            {
                var kept = Wire.Proto.SnapshotAnswer.Parser.ParseFrom(ReadMessage(reader));
                answers.Add(ProtoReader.Number(kept.Sequence), ProtoReader.Read(ProtoReader.Present(kept.Answer)));
            }

            TimeSpan? idleSince = session.HasIdleSince ? ProtoReader.Time(session.IdleSince) : null;
            yield return new SessionCapture<Answer>(
                ProtoReader.Session(session.Id), ProtoReader.Time(session.Timeout), idleSince, ProtoReader.Number(session.Acknowledged),
                answers);
        }
    }

    private byte[] ReadMessage(BinaryReader reader)
    {
        try
        {
            var bytes = new byte[ProtoReader.Number(reader.Read7BitEncodedInt())];
            ReadExactly(bytes);
            return bytes;
        }
        catch (Exception cause) when (cause is EndOfStreamException or FormatException)
        {
            throw new InvalidDataException("The sessions in the snapshot are truncated.", cause);
        }
    }
}
