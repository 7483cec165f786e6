using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Security.Cryptography;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Tables;
using AkkaRaft.Wire;
using static AkkaRaft.Data.SnapshotLayout;

namespace AkkaRaft.Data;

/// <summary>
/// Reads a snapshot file. This stream returns the verified content of the current section. Disposing of it has no effect.
/// </summary>
internal sealed class SnapshotFileReader : ForwardStream
{
    private readonly byte[] _block = new byte[BlockHeadBytes + MaxContentBytes + ChecksumBytes];
    private readonly Stream _file;
    private readonly bool _isFormatOne;
    private SnapshotBlock _section = SnapshotBlock.Header;
    private ReadOnlyMemory<byte> _unread;
    private long _blocks;
    private long _readBytes;
    private RowTotals _readRows;

    public SnapshotFileReader(Stream source)
        : this(source, readsOnlyHeader: false)
    {
    }

    private SnapshotFileReader(Stream source, bool readsOnlyHeader)
    {
        _file = source;
        Span<byte> head = stackalloc byte[FileHeadBytes];
        Fill(head);
        if (!head.StartsWith(Magic))
        {
            var hint = head.StartsWith("PK"u8) ? " If it is the backup of a region, restore it with RaftRegionOptions.RestoreFrom." : "";
            throw new InvalidDataException($"The file is not an AkkaRaft snapshot.{hint}");
        }

        var version = BinaryPrimitives.ReadInt32LittleEndian(head[Magic.Length..]);
        _isFormatOne = FormatOne.IsVersionOfSnapshot(version);
        if (version != FormatVersion && !_isFormatOne)
        {
            throw OtherFormat("The snapshot", version, FormatVersion);
        }

        ReadBlock();
        if (Kind != SnapshotBlock.Header)
        {
            throw new InvalidDataException($"The snapshot begins with a block of kind {Kind} instead of its header.");
        }

        var header = _isFormatOne ? FormatOne.ReadHeader(this) : Wire.Proto.SnapshotHeader.Parser.ParseFrom(this);
        if (header.Configuration is { Format: > ClusterFormat.Latest and var format })
        {
            throw OtherFormat("The snapshot's cluster", format, ClusterFormat.Latest);
        }

        _section = SnapshotBlock.Context;
        var context = Kind == SnapshotBlock.Context && !readsOnlyHeader ? ReadContext() : ContextCapture.Empty;
        Header = new SnapshotHeader(
            header.ClusterId,
            ProtoReader.Index(header.LastIncludedIndex),
            ProtoReader.Term(header.LastIncludedTerm),
            ProtoReader.Read(ProtoReader.Present(header.Configuration)))
        {
            StateMachineVersion = Math.Max(1, header.StateMachineVersion),
            StateMachine = header.StateMachine,
            IsRestored = header.IsRestored,
            StateMachineTime = ProtoReader.Time(header.StateMachineTime),
            Skipped = header.Skipped.Count == 0 ? [] : header.Skipped.Select(ProtoReader.Index).ToArray(),
            LastDecided = ProtoReader.Index(header.LastDecided),
            LastFailedTimer = ProtoReader.Index(header.LastFailedTimer),
            Leader =
                new NoOp { LeaderBuildId = ProtoReader.Number(header.LeaderBuildId), LeaderMark = ProtoReader.Number(header.LeaderMark) },
            Defaults = header.Defaults.Length == 0 ? null : header.Defaults,
            Context = context with { Now = ProtoReader.Utc(header.Now), IsHeld = header.IsHeld },
            Rows = new RowTotals(ProtoReader.Number(header.Rows), header.RowsHash),
            LinkedFiles = header.LinkedFiles.Count == 0 ? [] : header.LinkedFiles.Select(FromProto).ToArray(),
        };
        _section = SnapshotBlock.Sessions;
        Sessions = new SessionsCapture<Answer>(ProtoReader.Time(header.ReplicatedTime), readsOnlyHeader ? [] : ReadSessions().ToList());
    }

    public SnapshotHeader Header { get; }

    public SessionsCapture<Answer> Sessions { get; }

    public override bool CanRead => true;

    private SnapshotBlock Kind => (SnapshotBlock)_block[0];

    /// <summary>Reads only the header of a file, without the timers and events.</summary>
    public static SnapshotHeader HeaderOf(string path)
    {
        using var file = KnownFile.OpenToRead(path);
        using var reader = new SnapshotFileReader(file, readsOnlyHeader: true);
        return reader.Header;
    }

    /// <summary>Restores the state into a new state machine. The version comes first, because it decides the shape of the state.</summary>
    public void Restore(ISnapshotStateMachine machine)
    {
        (machine as IVersionedStateMachine)?.UseVersion(Header.StateMachineVersion);
        ReadState(machine.Restore);
    }

    /// <summary>Reads the rows of a plain snapshot lazily, in the order of their keys. Call this before the state is read.</summary>
    public IEnumerable<StoredRow> ReadRows()
    {
        _section = SnapshotBlock.Rows;
        using var reader = new BinaryReader(this);
        while (SectionContinues())
        {
            var key = ReadMessage(reader);
            var row = new StoredRow(key, ReadMessage(reader));
            _readRows = _readRows.With(row);
            yield return row;
        }

        if (Header.LinkedFiles.Count == 0)
        {
            Header.Rows.Require(_readRows);
        }
    }

    public void ReadState(Action<Stream> read)
    {
        // Verify the rows that the caller has not read.
        _ = ReadRows().Count();
        _section = SnapshotBlock.State;
        read(_isFormatOne ? FormatOne.StateOf(Header, this) : this);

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

    private static InvalidDataException OtherFormat(string what, int format, int latest)
    {
        var why = $"{what} is in format {format}, and this version of AkkaRaft reads up to format {latest}. Use the version that wrote it.";

        // The inner exception tells an inspection that this is no damage.
        return new InvalidDataException(why, new SerializationException(why));
    }

    private static LinkedFile FromProto(Wire.Proto.LinkedFile file) => PortableName.Matches(file.Name)
        ? new LinkedFile(file.Name, ProtoReader.Number(file.SizeBytes), Convert.ToHexStringLower(file.Checksum.Span), file.IsShared)
        : throw new InvalidDataException("The snapshot lists a file whose name is not valid.");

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

    private ContextCapture ReadContext()
    {
        using var reader = new BinaryReader(this);
        var head = Wire.Proto.SnapshotContext.Parser.ParseFrom(ReadMessage(reader));
        List<ReplicatedTimer> timers = [];
        while (timers.Count < head.Timers)
        {
            timers.Add(ProtoReader.Read(Wire.Proto.SnapshotTimer.Parser.ParseFrom(ReadMessage(reader)), number: timers.Count + 1));
        }

        List<StoredEvent> events = [];
        while (events.Count < head.Events)
        {
            events.Add(ProtoReader.Read(Wire.Proto.StoredEvent.Parser.ParseFrom(ReadMessage(reader))));
        }

        if (SectionContinues())
        {
            throw new InvalidDataException("The snapshot has more timers or events than it announces.");
        }

        return new ContextCapture(
            default, timers, new EventsCapture(head.NextPosition, head.DiscardedUpTo, head.EventHash, events, [.. head.Handlers]));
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
            throw new InvalidDataException($"The {_section} section of the snapshot is truncated.", cause);
        }
    }
}
