using System.Buffers.Binary;
using System.Text;
using AkkaRaft.Core.Replicated;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Tables;
using AkkaRaft.Wire;
using Google.Protobuf;
using static AkkaRaft.Data.SnapshotLayout;

namespace AkkaRaft.Data;

/// <summary>Writes a snapshot file. Data written to this stream is split into checksummed blocks of the current section.</summary>
internal sealed class SnapshotFileWriter(Stream file) : ForwardStream
{
    private readonly byte[] _block = new byte[BlockHeadBytes + MaxContentBytes + ChecksumBytes];
    private SnapshotBlock _kind;
    private long _blocks;

    public static void Write(
        Stream target, SnapshotHeader header, SessionsCapture<Answer> sessions, Action<Stream> writeState,
        IEnumerable<StoredRow>? rows = null)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt32LittleEndian(number, FormatVersion);
        target.Write([.. Magic, .. number[..sizeof(int)]]);
        using var writer = new SnapshotFileWriter(target);
        var stored = new Wire.Proto.SnapshotHeader
        {
            Version = FormatVersion,
            ClusterId = header.ClusterId,
            LastIncludedIndex = header.LastIncludedIndex.Value,
            LastIncludedTerm = header.LastIncludedTerm.Value,
            Configuration = ProtoWriter.Write(header.Configuration),
            ReplicatedTime = sessions.ReplicatedTime.Ticks,
            StateMachineVersion = header.StateMachineVersion,
            StateMachine = header.StateMachine,
            IsRestored = header.IsRestored,
            StateMachineTime = header.StateMachineTime.Ticks,
            Now = header.Context.Now.Ticks,
            IsHeld = header.Context.IsHeld,
            Skipped = { header.Skipped.Select(index => index.Value) },
            LastDecided = header.LastDecided.Value,
            LastFailedTimer = header.LastFailedTimer.Value,
            LeaderBuildId = header.Leader.LeaderBuildId,
            LeaderMark = header.Leader.LeaderMark,
            Defaults = header.Defaults ?? "",
            Rows = header.Rows.Count,
            RowsHash = header.Rows.Hash,
            LinkedFiles = { header.LinkedFiles.Select(ToProto) },
        };
        writer.WriteSection(SnapshotBlock.Header, stored.WriteTo);
        if (header.HasContextBlocks)
        {
            writer.WriteSection(SnapshotBlock.Context, section => WriteContext(header.Context, section));
        }

        writer.WriteSection(SnapshotBlock.Sessions, section => WriteSessions(sessions, section));
        if (rows is not null)
        {
            writer.WriteSection(SnapshotBlock.Rows, section => WriteRows(rows, section));
        }

        writer.WriteSection(SnapshotBlock.State, writeState);
        BinaryPrimitives.WriteInt64LittleEndian(number, writer._blocks);
        writer.WriteBlock(SnapshotBlock.End, number);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var length = Math.Min(buffer.Length, MaxContentBytes);
            WriteBlock(_kind, buffer[..length]);
            buffer = buffer[length..];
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

    private static void WriteContext(ContextCapture context, Stream target)
    {
        var events = context.Events;
        using var output = new CodedOutputStream(target, leaveOpen: true);
        output.WriteMessage(new Wire.Proto.SnapshotContext
        {
            Timers = context.Timers.Count,
            Events = events.Events.Count,
            NextPosition = events.Next,
            DiscardedUpTo = events.DiscardedUpTo,
            EventHash = events.Hash,
            Handlers = { events.Handlers.ToDictionary() },
        });
        foreach (var timer in context.Timers)
        {
            output.WriteMessage(ProtoWriter.Write(timer));
        }

        foreach (var stored in events.Events)
        {
            output.WriteMessage(ProtoWriter.Write(stored));
        }
    }

    private static Wire.Proto.LinkedFile ToProto(LinkedFile file) => new()
    {
        Name = file.Name,
        SizeBytes = file.SizeBytes,
        Checksum = ByteString.CopyFrom(Convert.FromHexString(file.Checksum)),
        IsShared = file.IsShared,
    };

    private static void WriteRows(IEnumerable<StoredRow> rows, Stream target)
    {
        using var output = new BinaryWriter(target, Encoding.UTF8, leaveOpen: true);
        foreach (var (key, value) in rows)
        {
            output.Write7BitEncodedInt(key.Length);
            output.Write(key);
            output.Write7BitEncodedInt(value.Length);
            output.Write(value);
        }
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
