using System.Buffers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Detects HTTP/2 by its preface and reports it as negotiated. Without TLS, Kestrel would assume HTTP/1.1.</summary>
internal sealed class PlainHttp2 : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    /// <summary>How long a new connection may stay silent. Kestrel's own timeouts start only after the protocol is chosen.</summary>
    private static readonly TimeSpan FirstBytesTimeout = TimeSpan.FromSeconds(10);

    ReadOnlyMemory<byte> ITlsApplicationProtocolFeature.ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

    public X509Certificate2? ClientCertificate { get; set; }

    /// <summary>A connection middleware. It looks at the first bytes without consuming them.</summary>
    public static async Task DetectAsync(ConnectionContext connection, Func<Task> next)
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

    Task<X509Certificate2?> ITlsConnectionFeature.GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ClientCertificate);
}
