using System.Net;
using AkkaRaft.Node.Errors;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Node.Hosting;

/// <summary>An HTTP listener. Uses an empty builder, so that no file or environment variable can change its address.</summary>
internal sealed class HttpHost(WebApplication application) : IAsyncDisposable
{
    public string Url => application.Urls.First();

    public int Port => new Uri(Url).Port;

    public static Task<HttpHost> StartAsync(IPAddress address, int port, ListenKeys keys, Action<WebApplication> map) =>
        StartAsync(new(address, port), keys, map, builder => builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, port)));

    public static async Task<HttpHost> StartAsync(
        IPEndPoint endpoint, ListenKeys keys, Action<WebApplication> map, Action<WebApplicationBuilder> listen)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.AddServerHeader = false);
        listen(builder);
        builder.Services.AddRoutingCore();
        var application = builder.Build();
        application.UseRouting();
        map(application);
        try
        {
            await application.StartAsync();
            return new HttpHost(application);
        }
        catch (Exception failure) when (NodeException.CannotListen(failure, $"{endpoint.Address}:{endpoint.Port}", keys) is { } error)
        {
            await application.DisposeAsync();
            throw error;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // A slow reader must not delay shutdown.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await application.StopAsync(timeout.Token);
        await application.DisposeAsync();
    }
}
