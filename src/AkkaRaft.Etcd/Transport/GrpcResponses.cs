using System.Buffers;
using System.Buffers.Binary;
using System.Collections;
using System.IO.Pipelines;
using AkkaRaft.Etcd.Services;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Writes the messages of a gRPC call. gRPC would copy a whole message into the stream's buffer. So this class frames a large one itself,
/// and writes it piece by piece, as the client reads.
/// </summary>
internal sealed class GrpcResponses(IServerStreamWriter<IMessage> responses, ServerCallContext call) : ResponseWriter
{
    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    private int _unflushedBytes;

    private PipeWriter Body => call.GetHttpContext().Response.BodyWriter;

    protected override Task WriteSmallAsync(IMessage response, int size, bool hasMore)
    {
        responses.WriteOptions = hasMore ? Buffered : null;
        return responses.WriteAsync(response);
    }

    protected override async Task WriteLargeAsync(IMessage response, int size, ResponseRoom room)
    {
        room.OnProgress();
        await call.GetHttpContext().Response.StartAsync();
        var header = new byte[GrpcRequests.HeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(sizeof(byte)), size);
        Body.Write(header);
        await WriteAsync(response, size, room);
        await FlushAsync(room);
    }

    /// <summary>Protobuf allows fields in any order. So the large ones are taken out and go first, and then what is left.</summary>
    private async ValueTask WriteAsync(IMessage message, int size, ResponseRoom room)
    {
        if (size > ResponseRoom.PieceBytes)
        {
            foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
            {
                await MoveOutAsync(message, field, room);
            }

            size = message.CalculateSize();
        }

        message.WriteTo(Body);
        await AdvanceAsync(size, room);
    }

    private async ValueTask MoveOutAsync(IMessage message, FieldDescriptor field, ResponseRoom room)
    {
        var value = field.Accessor.GetValue(message);
        if (field.FieldType is not (FieldType.Message or FieldType.Bytes) || value is null or ByteString { IsEmpty: true })
        {
            return;
        }

        foreach (var item in value as IList ?? new[] { value })
        {
            if (item is IMessage part)
            {
                var size = part.CalculateSize();
                WritePrefix(field, size);
                await WriteAsync(part, size, room);
            }
            else
            {
                var bytes = ((ByteString)item).Memory;
                WritePrefix(field, bytes.Length);
                await WriteAsync(bytes, room);
            }
        }

        field.Accessor.Clear(message);
    }

    private async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, ResponseRoom room)
    {
        while (!bytes.IsEmpty)
        {
            var piece = bytes[..Math.Min(bytes.Length, ResponseRoom.PieceBytes)];
            Body.Write(piece.Span);
            bytes = bytes[piece.Length..];
            await AdvanceAsync(piece.Length, room);
        }
    }

    private void WritePrefix(FieldDescriptor field, int length)
    {
        WriteVarint(WireFormat.MakeTag(field.FieldNumber, WireFormat.WireType.LengthDelimited));
        WriteVarint((uint)length);
    }

    private void WriteVarint(uint number)
    {
        var target = Body.GetSpan(CodedOutputStream.ComputeUInt32Size(number));
        var count = 0;
        for (; number >= 0x80; number >>= 7)
        {
            target[count++] = (byte)(number | 0x80);
        }

        target[count] = (byte)number;
        Body.Advance(count + 1);
    }

    private ValueTask AdvanceAsync(int bytes, ResponseRoom room)
    {
        _unflushedBytes += bytes;
        return _unflushedBytes < ResponseRoom.PieceBytes ? ValueTask.CompletedTask : FlushAsync(room);
    }

    private async ValueTask FlushAsync(ResponseRoom room)
    {
        _unflushedBytes = 0;
        var flushed = await Body.FlushAsync();
        if (flushed.IsCompleted || call.CancellationToken.IsCancellationRequested)
        {
            throw new IOException("The client has left.");
        }

        room.OnProgress();
    }
}
