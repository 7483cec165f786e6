using System.Net;
using Akka.Actor;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Server;
using AkkaRaft.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace AkkaRaft.Node.Hosting;

/// <summary>A node's HTTP endpoints and telemetry. Their assemblies are loaded only if they are configured.</summary>
internal sealed class NodeServices(ActorSystem system, ServerHealth health) : IAsyncDisposable
{
    // Probes and scrapers need few connections. None of them logs in, so all stay pending and end after a few seconds.
    private static readonly ConnectionLimits HttpLimits = new(Total: 512, PendingPerAddress: 64);

    private NodeTelemetry? _telemetry;
    private HttpHost? _http;

    public IReadOnlyList<Listener> Listeners { get; private set; } = [];

    /// <summary>Starts the configured services. Call it before starting the server, so that a port conflict is detected early.</summary>
    public static async Task<NodeServices> StartAsync(ActorSystem system, RaftSettings settings, ServerHealth health)
    {
        var services = new NodeServices(system, health);
        var http = HttpSettings.In(system.Settings.Config);
        var otlp = OtlpSettings.In(system.Settings.Config);
        if (http is not null || otlp is not null)
        {
            await services.BeginAsync(http, otlp, settings);
        }

        return services;
    }

    public ValueTask DisposeAsync() => _telemetry is null ? ValueTask.CompletedTask : EndAsync();

    // This method and EndAsync are separate from their callers, because compiling them loads ASP.NET Core and OpenTelemetry.
    private async Task BeginAsync(HttpSettings? http, OtlpSettings? otlp, RaftSettings settings)
    {
        _telemetry = new NodeTelemetry(http, otlp, settings.ServerId.Value);
        if (http is not null)
        {
            var keys = new ListenKeys("akkaraft.http.port", "akkaraft.http.hostname and port");
            var endpoint = new IPEndPoint(http.Address, http.Port);
            _http = await HttpHost.StartAsync(endpoint, keys, Map, builder => builder.WebHost.ConfigureKestrel(Listen));
            var audience = IPAddress.IsLoopback(http.Address) ? Listener.ThisMachine : Listener.Anyone;
            Listeners = [new Listener("metrics and health checks", $"{endpoint}", audience)];

            void Listen(KestrelServerOptions kestrel)
            {
                var log = new AccessLog(system, AccessLog.HttpPort);
                var gate = new ConnectionGate(HttpLimits.WithinDescriptors(parts: 16), () => log, TimeProvider.System);
                kestrel.Listen(endpoint, listen => listen.Use(
                    (ConnectionContext connection, Func<Task> next) => GatedConnections.ServeAsync(gate, connection, (_, _) => next())));
            }
        }
    }

    private async ValueTask EndAsync()
    {
        if (_http is not null)
        {
            await _http.DisposeAsync();
        }

        _telemetry?.Dispose();
    }

    private void Map(WebApplication application)
    {
        application.MapGet("/livez", context => AnswerAsync(context, health.LiveAsync()));
        application.MapGet("/readyz", context => AnswerAsync(context, health.ReadyAsync()));
        _telemetry?.MapMetrics(application);
    }

    /// <summary>Replies in etcd's format: warnings and "ok", or all checks if one failed or the request has <c>?verbose</c>.</summary>
    private static async Task AnswerAsync(HttpContext context, Task<IReadOnlyList<HealthCheck>> checking)
    {
        var checks = await checking;
        var isHealthy = checks.All(check => check.Failure is null);
        var isVerbose = !isHealthy || context.Request.Query.ContainsKey("verbose");
        var details = string.Concat(checks.Where(check => isVerbose || check.Warning is not null).Select(LineOf));
        context.Response.StatusCode = isHealthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.CacheControl = "no-store";
        await context.Response.WriteAsync(isHealthy ? details + "ok\n" : details);
    }

    private static string LineOf(HealthCheck check) => check switch
    {
        { Failure: { } failure } => $"[-]{check.Name} failed: {failure}\n",
        { Warning: { } warning } => $"[!]{check.Name} warning: {warning}\n",
        _ => $"[+]{check.Name} ok\n",
    };
}
