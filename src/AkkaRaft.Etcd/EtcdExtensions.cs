using System.ComponentModel.DataAnnotations;
using System.Net;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.KeyValue;
using AkkaRaft.Transport;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Etcd;

/// <summary>Serves the etcd v3 API from a host whose <c>ActorSystem</c> runs a server with a <see cref="KeyValueStore"/>.</summary>
public static class EtcdExtensions
{
    /// <summary>Adds the services that <see cref="MapEtcd"/> needs. The <c>ActorSystem</c> must be registered too.</summary>
    /// <exception cref="ValidationException">An option is out of range.</exception>
    public static IServiceCollection AddEtcd(this IServiceCollection services, EtcdOptions? options = null)
    {
        options ??= new EtcdOptions();
        Validator.ValidateObject(options, new ValidationContext(options), validateAllProperties: true);

        services.AddGrpc().AddServiceOptions<EtcdServer>(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.MaxMessageBytes;
            grpc.IgnoreUnknownServices = true;
        });
        return services
            .AddSingleton(options)
            .AddSingleton(new MethodTable(EtcdMethods.All))
            .AddSingleton<EtcdGate>()
            .AddSingleton<EtcdListeners>()
            .AddSingleton<IHasListeners>(provider => provider.GetRequiredService<EtcdListeners>())
            .AddSingleton<MatcherPolicy, OwnRoutesFirst>()
            .AddSingleton<OwnPortRates>()
            .AddSingleton<IStartupFilter>(provider => provider.GetRequiredService<OwnPortRates>())
            .AddSingleton<EtcdServer>()
            .AddSingleton<IServiceMethodProvider<EtcdServer>, GrpcBinding>()
            .AddHostedService(provider => provider.GetRequiredService<EtcdServer>());
    }

    /// <summary>
    /// Listens for gRPC and JSON on one port. Callers on other machines need a client certificate or a login, unless you set
    /// <see cref="EtcdOptions.AllowUnauthenticated"/>. gRPC clients are accepted once the server has reached a leader. This also adjusts
    /// Kestrel's limits of HTTP/2 for long-lived streams, which affects all of its endpoints.
    /// </summary>
    /// <remarks>One thread begins all handshakes, so <c>ServerCertificateSelector</c> and <c>OnAuthenticate</c> must not block.</remarks>
    public static void ListenEtcd(this KestrelServerOptions kestrel, IPEndPoint endpoint, HttpsConnectionAdapterOptions? https = null)
    {
        kestrel.Limits.Http2.MaxStreamsPerConnection = Required<EtcdOptions>(kestrel.ApplicationServices).MaxStreamsPerConnection;
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromMinutes(1);
        Required<OwnPortRates>(kestrel.ApplicationServices).TakeFrom(kestrel.Limits);

        // Clients of etcd do not always send the scheme and the authority that Kestrel expects.
        kestrel.AllowAlternateSchemes = true;
        var authority = new AuthorityDecoding();
        var formerSelector = kestrel.RequestHeaderEncodingSelector;
        kestrel.RequestHeaderEncodingSelector = name => name == ":authority" ? authority : formerSelector(name);

        var gate = Required<EtcdGate>(kestrel.ApplicationServices);
        var server = Required<EtcdServer>(kestrel.ApplicationServices);
        kestrel.Listen(endpoint, listen =>
        {
            Required<EtcdListeners>(kestrel.ApplicationServices).Add(listen, https);
            var needsCertificate = https?.ClientCertificateMode == ClientCertificateMode.RequireCertificate;
            listen.Use((ConnectionContext connection, Func<Task> next) => gate.EnterAsync(connection, needsCertificate, next));
            if (https is null)
            {
                listen.Use(PlainHttp2.DetectAsync);
            }
            else
            {
                listen.Use(gate.QueueHandshakeAsync);
                listen.UseHttps(https);
            }

            if (EtcdListeners.ChecksCertificates(https))
            {
                listen.Use(EtcdGate.OnHandshakeAsync);
            }

            listen.Use(server.HoldUntilServingAsync);
        });
    }

    /// <summary>
    /// Maps the gRPC services and the JSON gateway. It also maps <c>/version</c>, <c>/health</c>, <c>/livez</c>, <c>/readyz</c> and
    /// <c>/metrics</c>, but the host's own endpoints with those paths take precedence. All of them answer only on the ports of
    /// <see cref="ListenEtcd"/>. On the host's other ports, those paths go to its own routes, or get the status 404.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="AddEtcd"/> was not called.</exception>
    public static IEndpointConventionBuilder MapEtcd(this IEndpointRouteBuilder endpoints)
    {
        var server = Required<EtcdServer>(endpoints.ServiceProvider);
        var table = Required<MethodTable>(endpoints.ServiceProvider);
        var group = endpoints.MapGroup("");
        var gate = Required<EtcdGate>(endpoints.ServiceProvider);
        group.WithMetadata(gate);
        ((IEndpointConventionBuilder)group).Finally(endpoint =>
        {
            var serve = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = http => gate.ServeAsync(http, serve);
        });
        GrpcBinding.Map(group);
        JsonGateway.Map(group, server, table);
        return group;
    }

    private static T Required<T>(IServiceProvider services) =>
        services.GetService<T>() ?? throw new InvalidOperationException("The etcd services are missing. Call services.AddEtcd() first.");
}
