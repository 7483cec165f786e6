using System.Buffers.Text;
using System.Collections;
using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using AkkaRaft.Etcd.Services;
using AkkaRaft.FileSystem;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Reads the JSON documents of a request's body as Protobuf messages.</summary>
internal static class JsonRequests
{
    public static async IAsyncEnumerable<IMessage> ReadAllAsync(
        HttpRequest request, Reservation reservation, MessageDescriptor type, long maxDocumentBytes,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var body = new LimitedBody(request, reservation, maxDocumentBytes);
        await using var documents = JsonSerializer
            .DeserializeAsyncEnumerable<JsonElement>(body, topLevelValues: true, options: null, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        while (await NextAsync() is { } message)
        {
            body.BeginDocument();
            reservation.OnRead(Reservation.SizeOf(message));
            reservation.OnUploaded();
            yield return message;
        }

        async Task<IMessage?> NextAsync()
        {
            try
            {
                if (!await documents.MoveNextAsync())
                {
                    return null;
                }

                ListLimit.Check(documents.Current);
                return ReadMessage(documents.Current, type);
            }
            catch (Exception failure) when (failure is JsonException or FormatException or OverflowException or InvalidOperationException)
            {
                throw new RpcException(new(StatusCode.InvalidArgument, $"invalid {type.Name}: {failure.Message}"));
            }
        }
    }

    /// <summary>Replaces Protobuf's JSON parser, which rounds large lease ids and reads a misspelled enum name as 0.</summary>
    internal static IMessage ReadMessage(JsonElement json, MessageDescriptor type)
    {
        var message = type.Parser.ParseFrom([]);
        foreach (var property in json.EnumerateObject().Where(property => property.Value.ValueKind != JsonValueKind.Null))
        {
            var field = type.Fields.InFieldNumberOrder()
                .FirstOrDefault(each => property.NameEquals(each.Name) || property.NameEquals(each.JsonName));
            if (field is null)
            {
                // Like etcd, ignore unknown fields.
                continue;
            }

            if (field.IsRepeated)
            {
                var items = (IList)field.Accessor.GetValue(message);
                foreach (var item in property.Value.EnumerateArray())
                {
                    items.Add(ReadValue(item, field));
                }
            }
            else
            {
                field.Accessor.SetValue(message, ReadValue(property.Value, field));
            }
        }

        return message;
    }

    private static object ReadValue(JsonElement json, FieldDescriptor field) => (field.FieldType, json.ValueKind) switch
    {
        (FieldType.Message, JsonValueKind.Object) => ReadMessage(json, field.MessageType),
        (FieldType.String, JsonValueKind.String) => json.GetString()!,
        (FieldType.Bytes, JsonValueKind.String) when BytesOf(json) is { } bytes => UnsafeByteOperations.UnsafeWrap(bytes),
        (FieldType.Bool, JsonValueKind.True or JsonValueKind.False) => json.GetBoolean(),
        (FieldType.Int64, _) when IntegerOf<long>(json) is { } number => number,
        (FieldType.UInt64, _) when IntegerOf<ulong>(json) is { } number => number,
        (FieldType.Enum, JsonValueKind.Number) when IntegerOf<int>(json) is { } number => Enum.ToObject(field.EnumType.ClrType, number),
        (FieldType.Enum, JsonValueKind.String) when field.EnumType.FindValueByName(json.GetString()) is { } known =>
            Enum.ToObject(field.EnumType.ClrType, known.Number),
        _ => throw new FormatException($"{field.Name} must be {ExpectationOf(field)}"),
    };

    /// <summary>Reads a whole number exactly, or returns null. Languages without integers write 30 as <c>30.0</c> or <c>3e1</c>.</summary>
    private static T? IntegerOf<T>(JsonElement json)
        where T : struct, IBinaryInteger<T> =>
        T.TryParse(json.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Decodes Base64, or returns null. Like etcd, this also accepts the alphabet for URLs, and missing padding.</summary>
    private static byte[]? BytesOf(JsonElement json)
    {
        if (json.TryGetBytesFromBase64(out var bytes))
        {
            return bytes;
        }

        var forUrls = json.GetString()!.Replace('+', '-').Replace('/', '_');
        return Base64Url.IsValid(forUrls) ? Base64Url.DecodeFromChars(forUrls) : null;
    }

    private static string ExpectationOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Enum => $"one of {string.Join(", ", field.EnumType.Values.Select(value => value.Name))}",
        FieldType.Bytes => "base64",
        var other => $"of type {other.ToString().ToLowerInvariant()}",
    };

    /// <summary>Limits each document instead of the whole body, because a stream of lease renewals may stay open for months.</summary>
    private sealed class LimitedBody(HttpRequest request, Reservation reservation, long maxDocumentBytes) : ForwardStream
    {
        private long _documentBytes;

        public override bool CanRead => true;

        public void BeginDocument() => _documentBytes = 0;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await request.Body.ReadAsync(buffer, cancellationToken);
            _documentBytes += count;
            if (_documentBytes > maxDocumentBytes)
            {
                throw EtcdErrors.Of(StoreErrors.TooLarge);
            }

            if (_documentBytes >= Reservation.LargeBytes)
            {
                // A chunked body does not say how long it is. It reserves in a few steps, because each one may reject it.
                var expectedBytes = request.ContentLength ?? (long)BitOperations.RoundUpToPowerOf2((ulong)_documentBytes);
                reservation.OnReading(Math.Min(expectedBytes, maxDocumentBytes));
            }

            return count;
        }
    }
}
