using System.Buffers;
using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Etcd;

/// <summary>Serves the etcd v3 API from a host whose <c>ActorSystem</c> runs a server with a <see cref="KeyValueStore"/>.</summary>
public static class EtcdExtensions
{
    /// <summary>How long a new connection may stay silent. Kestrel's own timeouts start only after the protocol is chosen.</summary>
    private static readonly TimeSpan FirstBytesTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Adds the services that <see cref="MapEtcd"/> needs. The <c>ActorSystem</c> must be registered too.</summary>
    /// <exception cref="ValidationException">An option is out of range.</exception>
    public static IServiceCollection AddEtcd(this IServiceCollection services, EtcdOptions? options = null)
    {
        options ??= new EtcdOptions();
        Validator.ValidateObject(options, new ValidationContext(options), validateAllProperties: true);

        // GrpcBinding enforces the real limit, with etcd's error text.
        services.AddGrpc().AddServiceOptions<EtcdServer>(
            grpc => (grpc.MaxReceiveMessageSize, grpc.IgnoreUnknownServices) = (4 * options.MaxMessageBytes, true));
        services.AddSingleton<ConnectionLimit>();
        return services.AddSingleton(options).AddSingleton<EtcdServer>().AddSingleton<IServiceMethodProvider<EtcdServer>, GrpcBinding>()
            .AddHostedService(provider => provider.GetRequiredService<EtcdServer>());
    }

    /// <summary>
    /// Listens for gRPC and JSON on one port. Without <paramref name="https"/>, other machines are served only while authentication is on.
    /// This also adjusts Kestrel's limits for long-lived streams, which affects all of its endpoints.
    /// </summary>
    public static void ListenEtcd(this KestrelServerOptions kestrel, IPEndPoint endpoint, HttpsConnectionAdapterOptions? https = null)
    {
        kestrel.Limits.Http2.MaxStreamsPerConnection = Required<EtcdOptions>(kestrel.ApplicationServices).MaxStreamsPerConnection;
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromMinutes(1);

        // One stalled stream would otherwise close its whole connection, with all watches.
        kestrel.Limits.MinRequestBodyDataRate = kestrel.Limits.MinResponseDataRate = null;
        kestrel.AllowAlternateSchemes = true;
        var (authority, others) = (new AuthorityDecoding(), kestrel.RequestHeaderEncodingSelector);
        kestrel.RequestHeaderEncodingSelector = name => name == ":authority" ? authority : others(name);
        var limit = Required<ConnectionLimit>(kestrel.ApplicationServices);
        kestrel.Listen(endpoint, listen =>
        {
            listen.Use((ConnectionContext _, Func<Task> next) => limit.ServeAsync(next));
            if (https is null)
            {
                listen.Use(ChooseProtocolAsync);
            }
            else
            {
                listen.UseHttps(https);
            }
        });
    }

    /// <summary>
    /// Maps the gRPC services and the JSON gateway. It also maps <c>/version</c>, <c>/health</c> and <c>/metrics</c>, but the host's own
    /// endpoints with those paths take precedence.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="AddEtcd"/> was not called.</exception>
    public static IEndpointConventionBuilder MapEtcd(this IEndpointRouteBuilder endpoints)
    {
        var (server, group) = (Required<EtcdServer>(endpoints.ServiceProvider), endpoints.MapGroup(""));
        GrpcBinding.Map(group);
        JsonGateway.Map(group, server);
        return group;
    }

    private static T Required<T>(IServiceProvider services) =>
        services.GetService<T>() ?? throw new InvalidOperationException("The etcd services are missing. Call services.AddEtcd() first.");

    /// <summary>Detects HTTP/2 by its preface and reports it as negotiated. Without TLS, Kestrel would assume HTTP/1.1.</summary>
    private static async Task ChooseProtocolAsync(ConnectionContext connection, Func<Task> next)
    {
        try
        {
            using var timeout = new CancellationTokenSource(FirstBytesTimeout);
            var start = (await connection.Transport.Input.ReadAtLeastAsync("PRI "u8.Length, timeout.Token)).Buffer;
            if (new SequenceReader<byte>(start).IsNext("PRI "u8))
            {
                connection.Features.Set<ITlsConnectionFeature>(new PlainHttp2());
                connection.Features.Set<ITlsApplicationProtocolFeature>(new PlainHttp2());
            }

            connection.Transport.Input.AdvanceTo(start.Start);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // The client sent nothing, so there is nothing to answer.
            return;
        }

        await next();
    }

    /// <summary>
    /// Strips the scheme from <c>:authority</c> before Kestrel validates the header. Version 3.4 of etcd's Go client sends a whole URL
    /// there for maintenance calls, which would make Kestrel reset the stream.
    /// </summary>
    private sealed class AuthorityDecoding : Encoding
    {
        public override int GetCharCount(byte[] bytes, int index, int count) => HostOf(bytes.AsSpan(index, count)).Length;

        public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
            Latin1.GetChars(HostOf(bytes.AsSpan(byteIndex, byteCount)), chars.AsSpan(charIndex));

        public override int GetMaxCharCount(int byteCount) => byteCount;

        public override int GetByteCount(char[] chars, int index, int count) => count;

        public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
            Latin1.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

        public override int GetMaxByteCount(int charCount) => charCount;

        private static ReadOnlySpan<byte> HostOf(ReadOnlySpan<byte> url) =>
            url.StartsWith("http://"u8) || url.StartsWith("https://"u8) ? url[(url.IndexOf((byte)':') + 1)..].Trim((byte)'/') : url;
    }

    private sealed class PlainHttp2 : ITlsConnectionFeature, ITlsApplicationProtocolFeature
    {
        ReadOnlyMemory<byte> ITlsApplicationProtocolFeature.ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

        public X509Certificate2? ClientCertificate { get; set; }

        Task<X509Certificate2?> ITlsConnectionFeature.GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult(ClientCertificate);
    }
}
