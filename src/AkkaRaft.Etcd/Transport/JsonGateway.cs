using System.Text.Json.Nodes;
using AkkaRaft.Etcd.Services;
using AkkaRaft.Transport;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.WebUtilities;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace AkkaRaft.Etcd.Transport;

/// <summary>etcd's JSON gateway. ASP.NET Core's transcoding lacks bidirectional streams and etcd's error format.</summary>
internal static class JsonGateway
{
    public static void Map(IEndpointRouteBuilder endpoints, EtcdServer server, MethodTable table)
    {
        var byPath = new Dictionary<string, BoundMethod>();
        foreach (var bound in table.Methods)
        {
            foreach (var path in bound.Method.JsonPaths)
            {
                byPath.Add(path, bound);
            }
        }

        // Older clients still use the prefixes of etcd 3.2 and 3.3.
        foreach (var prefix in (string[])["v3", "v3beta", "v3alpha"])
        {
            endpoints.Map($"/{prefix}/{{**path}}", http => RouteAsync(server, byPath, http));
        }

        // The higher order lets the host's own endpoints with these paths win.
        var fallback = endpoints.MapGroup("").WithOrder(1);
        fallback.MapGet("/version", WriteVersionAsync);
        fallback.MapGet("/metrics", http => WriteMetricsAsync(server, http));
        fallback.MapGet("/health", http => WriteHealthAsync(server, http));
        fallback.MapGet("/livez", http => WriteProbeAsync(http, CheckAsync(server, HealthService.WhyNotLiveAsync)));
        fallback.MapGet("/readyz", http => WriteProbeAsync(http, CheckServingAsync(server, HealthService.WhyNotReadyAsync)));
    }

    private static Task WriteVersionAsync(HttpContext http) =>
        WriteAsync(http, new() { ["etcdserver"] = MaintenanceService.Version, ["etcdcluster"] = MaintenanceService.ClusterVersion });

    private static async Task WriteMetricsAsync(EtcdServer server, HttpContext http)
    {
        var metrics = await HealthService.MetricsAsync(await server.MemberAsync());
        http.Response.ContentType = "text/plain; version=0.0.4";
        await http.Response.WriteAsync(metrics);
    }

    private static async Task WriteHealthAsync(EtcdServer server, HttpContext http)
    {
        var why = await CheckServingAsync(server, member => HealthService.WhyUnhealthyAsync(member, http.Request.Query["exclude"]));
        var status = why is null ? Status200OK : Status503ServiceUnavailable;
        await WriteAsync(http, new() { ["health"] = why is null ? "true" : "false", ["reason"] = why ?? "" }, status);
    }

    private static async Task WriteProbeAsync(HttpContext http, Task<string?> check)
    {
        var why = await check;
        await Results.Text($"{why ?? "ok"}\n", statusCode: why is null ? Status200OK : Status503ServiceUnavailable).ExecuteAsync(http);
    }

    private static async Task<string?> CheckServingAsync(EtcdServer server, Func<LocalMember, Task<string?>> check) =>
        server.IsPublished ? await CheckAsync(server, check) : "the member has not reached a leader since it started";

    private static async Task<string?> CheckAsync(EtcdServer server, Func<LocalMember, Task<string?>> check)
    {
        try
        {
            return await check(await server.MemberAsync());
        }
        catch (Exception failure) when (failure is RaftRequestException or TimeoutException)
        {
            return "the member's server does not respond";
        }
    }

    private static Task RouteAsync(EtcdServer server, Dictionary<string, BoundMethod> byPath, HttpContext http)
    {
        if (!byPath.TryGetValue($"{http.GetRouteValue("path")}", out var bound))
        {
            return WriteAsync(http, new() { ["code"] = (int)StatusCode.NotFound, ["message"] = "Not Found" }, Status404NotFound);
        }

        if (!HttpMethods.IsPost(http.Request.Method))
        {
            return RefuseAsync(http, Status405MethodNotAllowed);
        }

        // Refuse browsers, because any web page can make them post to a loopback port. Only browsers send Origin.
        if (http.Request.Headers.Origin.Count > 0)
        {
            var caller = EtcdConnection.Of(http)!.CallerOf(user: null);
            server.Gate.Log.Refused(RefusalKind.Closed, caller, bound.Method.Name, "it comes from a web page");
            return RefuseAsync(http, Status403Forbidden);
        }

        // JsonRequests limits each document instead.
        http.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        var type = bound.Descriptor.InputType;
        var maxDocumentBytes = (long)ResponseRoom.JsonBytesPerMessageByte * server.Options.MaxMessageBytes;
        var requests = JsonRequests.ReadAllAsync(http.Request, server.ReservationFor(http), type, maxDocumentBytes);
        return bound.Method is StreamMethod stream
            ? ServeStreamAsync(server, stream, requests, http)
            : ServeUnaryAsync(server, (UnaryMethod)bound.Method, requests, type, http);
    }

    private static Task RefuseAsync(HttpContext http, int status) =>
        Results.Text($"{ReasonPhrases.GetReasonPhrase(status)}\n", statusCode: status).ExecuteAsync(http);

    private static async Task ServeUnaryAsync(
        EtcdServer server, UnaryMethod method, IAsyncEnumerable<IMessage> requests, MessageDescriptor type, HttpContext http)
    {
        try
        {
            // An empty body stands for an empty request.
            var writer = new JsonDocuments(http, isStream: false);
            await method.ServeAsync(server, async () => await requests.FirstOrDefaultAsync() ?? type.Parser.ParseFrom([]), writer, http);
        }
        catch (RpcException error)
        {
            // Newer versions of etcd leave out the field error. Older clients, such as Patroni 3.0, read only that one.
            var text = error.Status.Detail;
            var body = new JsonObject { ["error"] = text, ["message"] = text, ["code"] = (int)error.StatusCode };
            await WriteAsync(http, body, HttpStatusOf(error.StatusCode));
        }
    }

    private static async Task ServeStreamAsync(
        EtcdServer server, StreamMethod method, IAsyncEnumerable<IMessage> requests, HttpContext http)
    {
        try
        {
            await server.StreamAsync(method, requests, new JsonDocuments(http, isStream: true), http);
        }
        catch (RpcException error)
        {
            var status = HttpStatusOf(error.StatusCode);
            var details = new JsonObject
            {
                ["code"] = (int)error.StatusCode,
                ["grpc_code"] = (int)error.StatusCode,
                ["http_code"] = status,
                ["message"] = error.Status.Detail,
                ["http_status"] = ReasonPhrases.GetReasonPhrase(status),
            };
            await WriteAsync(http, new() { ["error"] = details }, status, isStream: true);
        }
    }

    private static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.OutOfRange or StatusCode.FailedPrecondition => Status400BadRequest,
        StatusCode.Unauthenticated => Status401Unauthorized,
        StatusCode.PermissionDenied => Status403Forbidden,
        StatusCode.NotFound => Status404NotFound,
        StatusCode.ResourceExhausted => Status429TooManyRequests,
        StatusCode.Unimplemented => Status501NotImplemented,
        StatusCode.Unavailable => Status503ServiceUnavailable,
        _ => Status500InternalServerError,
    };

    private static Task WriteAsync(HttpContext http, JsonObject document, int status = Status200OK, bool isStream = false) =>
        new JsonDocuments(http, isStream).WriteAsync(document, status);
}
