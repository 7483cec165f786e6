using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaRaft.Etcd;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Transport;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaRaft.Node.Hosting;

/// <summary>Serves the etcd API of a node.</summary>
internal static class EtcdHost
{
    public const string Serves = "serves etcd clients on ";

    public static Listener Describe(EtcdSettings settings) =>
        EtcdListeners.Describe(settings.Endpoint, TlsOf(settings)?.Options, settings.Options);

    public static async Task RunAsync(EtcdSettings settings, ActorSystem system, string node, CancellationToken stop)
    {
        var keys = new ListenKeys($"{EtcdSettings.Section}.port", $"{EtcdSettings.Section}.hostname and port");
        var tls = TlsOf(settings);
        await using var http = await HttpHost.StartAsync(settings.Endpoint, keys, application => application.MapEtcd(), builder =>
        {
            builder.Services.AddSingleton(system).AddEtcd(settings.Options);

            // Log only unexpected exceptions. gRPC's own log reports every malformed message as an error.
            builder.Logging.AddSimpleConsole()
                .AddFilter((category, level) => level >= LogLevel.Warning && category is "AkkaRaft.Etcd.EtcdServer");
            builder.WebHost.UseKestrelHttpsConfiguration()
                .ConfigureKestrel(kestrel => kestrel.ListenEtcd(settings.Endpoint, tls?.Options))
                .UseSockets(sockets => sockets.CreateBoundListenSocket = _ => Bind(settings, node));
        });
        Console.WriteLine($"{node} {Serves}{http.Url}.");
        await (tls?.WatchAsync(system, stop) ?? Task.CompletedTask);
        await Task.Delay(Timeout.Infinite, stop);
    }

    private static EtcdTls? TlsOf(EtcdSettings settings) => settings.Tls is { } identity ? new EtcdTls(identity) : null;

    /// <summary>Binds the configured port. If it is taken, picks a free port, unless <c>advertise-url</c> is set.</summary>
    private static Socket Bind(EtcdSettings settings, string node)
    {
        try
        {
            return SocketTransportOptions.CreateDefaultBoundListenSocket(settings.Endpoint);
        }
        catch (SocketException taken)
            when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse && settings.Options.AdvertiseUrl is null)
        {
            Console.WriteLine($"{node} picks a free port for etcd clients, because port {settings.Endpoint.Port} is taken.");
            return SocketTransportOptions.CreateDefaultBoundListenSocket(new IPEndPoint(settings.Endpoint.Address, 0));
        }
    }
}
