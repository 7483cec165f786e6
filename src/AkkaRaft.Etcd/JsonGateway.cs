using System.Buffers;
using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaRaft.Snapshots;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.WebUtilities;

namespace AkkaRaft.Etcd;

/// <summary>etcd's JSON gateway. ASP.NET Core's transcoding lacks bidirectional streams and etcd's error format.</summary>
internal static class JsonGateway
{
    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    public static void Map(IEndpointRouteBuilder endpoints, EtcdServer server)
    {
        var methods = EtcdServer.Services.SelectMany(service => service.Methods)
            .SelectMany(method => PathsOf(method).Select(path => (path.ToLowerInvariant(), method))).ToDictionary();
        foreach (var prefix in (string[])["v3", "v3beta", "v3alpha"])
        {
            endpoints.Map($"/{prefix}/{{**path}}", http => methods.GetValueOrDefault($"{http.GetRouteValue("path")}") switch
            {
                null => RefuseAsync(http, StatusCodes.Status404NotFound),
                _ when !HttpMethods.IsPost(http.Request.Method) => RefuseAsync(http, StatusCodes.Status405MethodNotAllowed),

                // Refuse browsers, because any web page can make them post to a loopback port. Only browsers send Origin.
                _ when http.Request.Headers.Origin.Count > 0 => RefuseAsync(http, StatusCodes.Status403Forbidden),
                var method => ServeAsync(server, method, http),
            });
        }

        var shared = endpoints.MapGroup("").WithOrder(1);
        shared.MapGet(
            "/version", http => WriteAsync(http, new() { ["etcdserver"] = MaintenanceService.Version, ["etcdcluster"] = "3.5.0" }));
        shared.MapGet("/metrics", async http =>
        {
            http.Response.ContentType = "text/plain; version=0.0.4";
            await http.Response.WriteAsync(await MaintenanceService.MetricsAsync(await server.MemberAsync()));
        });
        shared.MapGet("/health", async http =>
        {
            var isHealthy = server.IsPublished && await MaintenanceService.IsHealthyAsync(await server.MemberAsync());
            await WriteAsync(http, new() { ["health"] = isHealthy ? "true" : "false" }, isHealthy ? 200 : 503);
        });
    }

    private static string[] PathsOf(MethodDescriptor method) => (method.Service.Name, method.Name) switch
    {
        ("Health", _) => [],
        ("Watch", _) => ["watch"],
        (_, "Compact") => ["kv/compaction"],
        (_, "MoveLeader") => ["maintenance/transfer-leadership"],
        ("Lease", var name) => [$"lease/{name["Lease".Length..]}", $"kv/lease/{name["Lease".Length..]}"],
        ("Cluster", var name) => [$"cluster/member/{name["Member".Length..]}"],
        (_, "AuthEnable" or "AuthDisable" or "AuthStatus") => [$"auth/{method.Name["Auth".Length..]}"],

        // For example, UserGrantRole is auth/user/grant.
        ("Auth", not "Authenticate" and var name) =>
            [$"auth/{name[..4]}/{name[4..].Replace("Role", "").Replace("Permission", "").Replace("Password", "pw")}"],
        var (service, name) => [$"{service}/{name}"],
    };

    private static Task RefuseAsync(HttpContext http, int status) =>
        Results.Text($"{ReasonPhrases.GetReasonPhrase(status)}\n", statusCode: status).ExecuteAsync(http);

    private static async Task ServeAsync(EtcdServer server, MethodDescriptor method, HttpContext http)
    {
        http.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        try
        {
            var requests = ReadAllAsync(new LimitedBody(http.Request.Body, 2L * server.Options.MaxMessageBytes), method.InputType);
            if (method.IsServerStreaming)
            {
                await server.StreamAsync(
                    method, requests, (sent, _) => WriteAsync(http, new() { ["result"] = ToJson(sent) }, 200, true), http);
                return;
            }

            var request = await requests.FirstOrDefaultAsync() ?? method.InputType.Parser.ParseFrom([]);
            await WriteAsync(http, ToJson(await server.UnaryAsync(method, new(request), http)));
        }
        catch (RpcException error)
        {
            var (code, text, status) = ((int)error.StatusCode, error.Status.Detail, HttpStatusOf(error.StatusCode));
            var ofStream = new JsonObject
            {
                ["grpc_code"] = code, ["http_code"] = status, ["message"] = text, ["http_status"] = ReasonPhrases.GetReasonPhrase(status),
            };
            JsonObject body = method.IsServerStreaming
                ? new() { ["error"] = ofStream }
                : new() { ["error"] = text, ["message"] = text, ["code"] = code };
            await WriteAsync(http, body, status, method.IsServerStreaming);
        }
    }

    private static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.OutOfRange => 400,
        StatusCode.Unauthenticated => 401,
        StatusCode.PermissionDenied => 403,
        StatusCode.NotFound => 404,
        StatusCode.FailedPrecondition => 412,
        StatusCode.ResourceExhausted => 429,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable => 503,
        _ => 500,
    };

    private static JsonObject ToJson(IMessage message) =>
        JsonNode.Parse(Formatter.Format(message), null, new() { MaxDepth = 128 })!.AsObject();

    /// <summary>Writes a document as one chunk, because some clients parse each chunk of a stream separately.</summary>
    private static async Task WriteAsync(HttpContext http, JsonObject document, int status = 200, bool isStream = false)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(bytes, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            document.WriteTo(writer);
        }

        bytes.Write(isStream ? "\n"u8 : []);
        if (http.Response is { HasStarted: false } response)
        {
            (response.StatusCode, response.ContentType, response.ContentLength) =
                (status, "application/json", isStream ? null : bytes.WrittenCount);
        }

        await http.Response.Body.WriteAsync(bytes.WrittenMemory);
    }

    private static async IAsyncEnumerable<IMessage> ReadAllAsync(
        LimitedBody body, MessageDescriptor type, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await using var documents = JsonSerializer
            .DeserializeAsyncEnumerable<JsonElement>(body, topLevelValues: true, options: null, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        while (await NextAsync() is { } message)
        {
            body.BeginDocument();
            yield return message;
        }

        async Task<IMessage?> NextAsync()
        {
            try
            {
                return await documents.MoveNextAsync() ? ReadMessage(documents.Current, type) : null;
            }
            catch (Exception failure) when (failure is JsonException or FormatException or OverflowException or InvalidOperationException)
            {
                throw new RpcException(new(StatusCode.InvalidArgument, $"invalid {type.Name}: {failure.Message}"));
            }
        }
    }

    /// <summary>Replaces Protobuf's JSON parser, which rounds large lease ids and reads a misspelled enum name as 0.</summary>
    private static IMessage ReadMessage(JsonElement json, MessageDescriptor type)
    {
        var message = type.Parser.ParseFrom([]);
        foreach (var property in json.EnumerateObject().Where(property => property.Value.ValueKind != JsonValueKind.Null))
        {
            var field = type.Fields.InFieldNumberOrder()
                .FirstOrDefault(each => property.NameEquals(each.Name) || property.NameEquals(each.JsonName));
            if (field is { IsRepeated: true })
            {
                property.Value.EnumerateArray().ToList()
                    .ForEach(item => ((IList)field.Accessor.GetValue(message)).Add(ReadValue(item, field)));
            }
            else
            {
                field?.Accessor.SetValue(message, ReadValue(property.Value, field));
            }
        }

        return message;
    }

    private static object ReadValue(JsonElement json, FieldDescriptor field) => (field.FieldType, json.ValueKind) switch
    {
        (FieldType.Message, JsonValueKind.Object) => ReadMessage(json, field.MessageType),
        (FieldType.String, JsonValueKind.String) => json.GetString()!,
        (FieldType.Bytes, JsonValueKind.String) when json.TryGetBytesFromBase64(out var bytes) => UnsafeByteOperations.UnsafeWrap(bytes),
        (FieldType.Bool, JsonValueKind.True or JsonValueKind.False) => json.GetBoolean(),
        (FieldType.Int64, _) when long.TryParse(json.ToString(), out var number) => number,
        (FieldType.UInt64, _) when ulong.TryParse(json.ToString(), out var number) => number,
        (FieldType.Enum, JsonValueKind.Number) => Enum.ToObject(field.EnumType.ClrType, json.GetInt32()),
        (FieldType.Enum, JsonValueKind.String) when field.EnumType.FindValueByName(json.GetString()) is { } known =>
            Enum.ToObject(field.EnumType.ClrType, known.Number),
        _ => throw new FormatException($"{field.Name} must be " + field.FieldType switch
        {
            FieldType.Enum => $"one of {string.Join(", ", field.EnumType.Values.Select(value => value.Name))}",
            FieldType.Bytes => "standard base64 with padding",
            var other => $"of type {other.ToString().ToLowerInvariant()}",
        }),
    };

    /// <summary>Limits each document instead of the whole body, because a stream of lease renewals may stay open for months.</summary>
    private sealed class LimitedBody(Stream body, long maxDocumentBytes) : ForwardStream
    {
        private long _documentBytes;

        public override bool CanRead => true;

        public void BeginDocument() => _documentBytes = 0;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await body.ReadAsync(buffer, cancellationToken);
            return (_documentBytes += count) <= maxDocumentBytes ? count : throw EtcdErrors.Of(StoreErrors.TooLarge);
        }
    }
}
