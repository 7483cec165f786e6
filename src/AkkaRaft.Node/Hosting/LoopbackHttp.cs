using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Node.Hosting;

/// <summary>An HTTP listener. Uses an empty builder, so that no file or environment variable can change its address.</summary>
internal sealed class LoopbackHttp : IAsyncDisposable
{
    private readonly WebApplication _application;

    private LoopbackHttp(WebApplication application) => _application = application;

    public int Port => new Uri(_application.Urls.First()).Port;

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
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            await application.DisposeAsync();
            var endpoint = $"{address}:{port}";
            throw new NodeException(
                Sockets.FailureIn(failure)?.SocketErrorCode == SocketError.AddressAlreadyInUse
                        || failure.InnerException?.GetType().Name == "AddressInUseException"
                    ? $"The address {endpoint} is in use by another process. Stop that process, or set {settings.Port} to a free port."
                    : $"Cannot listen on {endpoint}: {failure.Message} Check {settings.Both}.",
                ExitCodes.Failure,
                failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        // A slow reader must not delay shutdown.
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _application.StopAsync(patience.Token);
        await _application.DisposeAsync();
    }
}
