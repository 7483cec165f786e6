using System.Text;
using AkkaRaft.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Hosting;

internal static class NodeHttp
{
    public static Task<LoopbackHttp> StartAsync(HttpSettings settings, ServerHealth health, NodeTelemetry telemetry) =>
        LoopbackHttp.StartAsync(settings.Address, settings.Port, ("akkaraft.http.port", "akkaraft.http.hostname and port"), application =>
        {
            application.MapGet("/livez", context => AnswerAsync(context, health.LiveAsync()));
            application.MapGet("/readyz", context => AnswerAsync(context, health.ReadyAsync()));
            telemetry.MapMetrics(application);
        });

    /// <summary>Uses etcd's format: "ok" or the failed checks; <c>?verbose</c> lists all checks.</summary>
    private static async Task AnswerAsync(HttpContext context, Task<IReadOnlyList<HealthCheck>> looked)
    {
        var checks = await looked;
        var isWell = checks.All(check => check.Failure is null);
        var text = new StringBuilder();
        foreach (var (name, failure) in checks)
        {
            if (failure is not null)
            {
                text.Append($"[-]{name} failed: {failure}\n");
            }
            else if (!isWell || context.Request.Query.ContainsKey("verbose"))
            {
                text.Append($"[+]{name} ok\n");
            }
        }

        context.Response.StatusCode = isWell ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.CacheControl = "no-store";
        await context.Response.WriteAsync(text.Append(isWell ? "ok\n" : "").ToString());
    }
}
