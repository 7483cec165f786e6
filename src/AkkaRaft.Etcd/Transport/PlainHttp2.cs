using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Detects HTTP/2 by its preface and reports it as negotiated. Without TLS, Kestrel would assume HTTP/1.1.</summary>
internal sealed class PlainHttp2 : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    ReadOnlyMemory<byte> ITlsApplicationProtocolFeature.ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

    public X509Certificate2? ClientCertificate { get; set; }

    /// <summary>A connection middleware.</summary>
    public static async Task DetectAsync(ConnectionContext connection, Func<Task> next)
    {
        if (await FirstBytes.PeekAsync(connection, "PRI "u8.Length) is not { } start)
        {
            return;
        }

        if ("PRI "u8.SequenceEqual(start))
        {
            connection.Features.Set<ITlsConnectionFeature>(new PlainHttp2());
            connection.Features.Set<ITlsApplicationProtocolFeature>(new PlainHttp2());
        }

        await next();
    }

    Task<X509Certificate2?> ITlsConnectionFeature.GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ClientCertificate);
}
