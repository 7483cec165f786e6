using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaRaft.Dispatch;
using AkkaRaft.Etcd.Services;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Writes the documents of a JSON call. Each of a stream is one chunk, because some clients parse chunks separately.</summary>
internal sealed class JsonDocuments(HttpContext http, bool isStream) : ResponseWriter
{
    private const int SmallDocumentBytes = 256;

    /// <summary>From this size on, formatting a message takes far longer than handing it to another thread.</summary>
    private const int SlowBytes = 64 * 1024;

    private static readonly FairWorker SlowResponses = new("etcd-json");

    public Task WriteAsync(JsonObject document, int status) =>
        WriteWholeAsync(Format(writer => document.WriteTo(writer), SmallDocumentBytes), status);

    protected override Task WriteSmallAsync(IMessage response, int size, bool hasMore) =>
        WriteWholeAsync(Format(response, size), StatusCodes.Status200OK);

    protected override Task WriteLargeAsync(IMessage response, int size, ResponseRoom room) => size < SlowBytes
        ? FormatAndWriteAsync(response, size, room)
        : SlowResponses.RunAsync(EtcdConnection.Of(http)!.Ticket.Address, () => FormatAndWriteAsync(response, size, room));

    private async Task FormatAndWriteAsync(IMessage response, int size, ResponseRoom room)
    {
        // The caller may have given up while its response was queued.
        if (http.RequestAborted.IsCancellationRequested)
        {
            return;
        }

        var document = Format(response, size);
        Start(StatusCodes.Status200OK, document.Length);
        while (!document.IsEmpty && !http.RequestAborted.IsCancellationRequested)
        {
            var piece = isStream ? document : document[..Math.Min(document.Length, ResponseRoom.PieceBytes)];
            document = document[piece.Length..];
            room.OnProgress(piece.Length);
            await http.Response.Body.WriteAsync(piece);
        }
    }

    private async Task WriteWholeAsync(ReadOnlyMemory<byte> document, int status)
    {
        Start(status, document.Length);
        await http.Response.Body.WriteAsync(document);
    }

    private void Start(int status, int length)
    {
        var response = http.Response;
        if (!response.HasStarted)
        {
            response.StatusCode = status;
            response.ContentType = "application/json";
            response.ContentLength = isStream ? null : length;
        }
    }

    private ReadOnlyMemory<byte> Format(IMessage response, int size)
    {
        var expectedBytes = (int)Math.Min(SmallDocumentBytes + ((long)ResponseRoom.JsonBytesPerMessageByte * size), Array.MaxLength);
        return Format(Write, expectedBytes);

        void Write(Utf8JsonWriter writer)
        {
            if (!isStream)
            {
                writer.WriteMessage(response);
                return;
            }

            writer.WriteStartObject();
            writer.WritePropertyName("result");
            writer.WriteMessage(response);
            writer.WriteEndObject();
        }
    }

    private ReadOnlyMemory<byte> Format(Action<Utf8JsonWriter> write, int expectedBytes)
    {
        var bytes = new ArrayBufferWriter<byte>(expectedBytes);
        using (var writer = new Utf8JsonWriter(bytes, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            write(writer);
        }

        if (isStream)
        {
            bytes.Write("\n"u8);
        }

        return bytes.WrittenMemory;
    }
}
