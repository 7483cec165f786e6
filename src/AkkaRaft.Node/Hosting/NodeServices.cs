using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Node.Hosting;

/// <summary>A node's HTTP endpoints and telemetry. Their assemblies are loaded only if they are configured.</summary>
internal sealed class NodeServices : IAsyncDisposable
{
    private ServerHealth? _health;
    private NodeTelemetry? _telemetry;
    private LoopbackHttp? _http;

    /// <summary>Call before starting the server, so that a port conflict fails early.</summary>
    public static async Task<NodeServices> StartAsync(Config config, RaftSettings settings)
    {
        var (services, http, otlp) = (new NodeServices(), HttpSettings.In(config), OtlpSettings.In(config));
        if (http is not null || otlp is not null)
        {
            await services.BeginAsync(http, otlp, settings);
        }

        return services;
    }

    public void Watch(IActorRef raft) => _health?.Watch(raft);

    public ValueTask DisposeAsync() => _telemetry is null ? ValueTask.CompletedTask : EndAsync();

    private async Task BeginAsync(HttpSettings? http, OtlpSettings? otlp, RaftSettings settings)
    {
        _health = new ServerHealth();
        _telemetry = new NodeTelemetry(http, otlp, settings.ServerId.Value);
        if (http is not null)
        {
            _http = await NodeHttp.StartAsync(http, _health, _telemetry);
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
}
