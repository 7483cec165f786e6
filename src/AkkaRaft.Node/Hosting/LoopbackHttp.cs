using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Node.Hosting;

/// <summary>An HTTP listener. Uses an empty builder, so that no file or environment variable can change its address.</summary>
internal sealed class LoopbackHttp(WebApplication application) : IAsyncDisposable
{
    public int Port => new Uri(application.Urls.First()).Port;

    public static async Task<LoopbackHttp> StartAsync(
        IPAddress address, int port, (string Port, string Both) settings, Action<WebApplication> map)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen(address, port);
        });
        builder.Services.AddRoutingCore();
        var application = builder.Build();
        application.UseRouting();
        map(application);
        try
        {
            await application.StartAsync();
            return new LoopbackHttp(application);
        }
        catch (Exception failure) when (NodeException.CannotListen(failure, $"{address}:{port}", settings) is { } error)
        {
            await application.DisposeAsync();
            throw error;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // A slow reader must not delay shutdown.
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await application.StopAsync(patience.Token);
        await application.DisposeAsync();
    }
}
