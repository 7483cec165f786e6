using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace AkkaRaft.EndToEnd.Http;

/// <summary>Receives what nodes send with OTLP over gRPC, and keeps the raw bytes.</summary>
internal sealed class Collector : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly ConcurrentQueue<(string Path, byte[] Body)> _received = new();

    private Collector(int port)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, port, listen => listen.Protocols = HttpProtocols.Http2));
        _application = builder.Build();
        _application.Run(async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            _received.Enqueue((context.Request.Path, body.ToArray()));

            // An empty response means that everything was accepted.
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.WriteAsync(new byte[5]);
            context.Response.AppendTrailer("grpc-status", "0");
        });
    }

    public static async Task<Collector> StartAsync(int port)
    {
        var collector = new Collector(port);
        await collector._application.StartAsync();
        return collector;
    }

    /// <summary>Whether one of the collector's services has received these bytes.</summary>
    public bool Has(string service, ReadOnlySpan<byte> bytes)
    {
        foreach (var (path, body) in _received)
        {
            if (path.Contains(service, StringComparison.Ordinal) && body.AsSpan().IndexOf(bytes) >= 0)
            {
                return true;
            }
        }

        return false;
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();
}
