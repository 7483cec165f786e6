using AkkaRaft.Node.Configuration;
using Microsoft.AspNetCore.Builder;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace AkkaRaft.Node.Hosting;

/// <summary>Exports a node's metrics to Prometheus, and its metrics and traces to an OTLP collector.</summary>
internal sealed class NodeTelemetry : IDisposable
{
    private readonly MeterProvider _metrics;
    private readonly TracerProvider? _traces;

    public NodeTelemetry(HttpSettings? http, OtlpSettings? otlp, string server)
    {
        var resource = ResourceBuilder.CreateEmpty().AddService(
            "akkaraft", serviceVersion: RaftDiagnostics.Version, autoGenerateServiceInstanceId: false, serviceInstanceId: server);
        var metrics = Sdk.CreateMeterProviderBuilder().SetResourceBuilder(resource).AddMeter(RaftDiagnostics.MeterName, "System.Runtime");
        if (http is not null)
        {
            metrics.AddPrometheusExporter();
        }

        if (otlp is not null)
        {
            metrics.AddOtlpExporter(exporter => exporter.Endpoint = otlp.Endpoint);

            // A node never starts a trace. It only adds spans to traces that a client has sampled.
            _traces = Sdk.CreateTracerProviderBuilder().SetResourceBuilder(resource).AddSource(RaftDiagnostics.ActivitySourceName)
                .SetSampler(new ParentBasedSampler(new AlwaysOffSampler()))
                .AddOtlpExporter(exporter => exporter.Endpoint = otlp.Endpoint)
                .Build();
        }

        _metrics = metrics.Build();
    }

    public void MapMetrics(IApplicationBuilder application) =>
        application.UseOpenTelemetryPrometheusScrapingEndpoint(_metrics, null, "/metrics", null, null);

    public void Dispose()
    {
        _metrics.Dispose();
        _traces?.Dispose();
    }
}
