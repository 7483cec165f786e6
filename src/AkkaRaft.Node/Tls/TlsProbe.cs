using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;

namespace AkkaRaft.Node.Tls;

/// <summary>Diagnoses TLS failures with a separate handshake, because Akka.Remote only reports that the association failed.</summary>
internal static class TlsProbe
{
    public static async Task<string?> WhyUnresponsiveAsync(string contact, TlsIdentity? identity, CancellationToken deadline)
    {
        var address = ActorPath.Parse(contact).Address;
        if (address is not { Host: { } host, Port: { } port })
        {
            return null;
        }

        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(host.Trim('[', ']'), port, deadline);
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return null;
        }

        var why = await ShakeHandsAsync(client.GetStream(), host, identity, deadline);
        return why is null ? null : $"The node at {ContactPoint.ShortName(contact)} {why}.";
    }

    private static async Task<string?> ShakeHandsAsync(
        NetworkStream stream, string host, TlsIdentity? identity, CancellationToken deadline)
    {
        var speaksTls = false;
        string? refusal = null;
        await using var tls = new SslStream(stream);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificates = identity is { IsPlaceholder: false } ? [identity.Certificate] : null,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            {
                speaksTls = true;
                refusal = identity is null
                    ? "requires TLS: pass --tls-ca, --tls-cert and --tls-key"
                    : CertificateCheck.WhyRefused(certificate as X509Certificate2, chain, identity, host);
                return refusal is null;
            },
        };
        try
        {
            await tls.AuthenticateAsClientAsync(options, deadline);
            return await IsEndedAsync(tls, deadline) ? WhyRefusedBy(identity!) : null;
        }
        catch (OperationCanceledException)
        {
            return refusal;
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException or InvalidOperationException)
        {
            return refusal
                ?? (speaksTls ? WhyRefusedBy(identity!)
                    : identity is not null ? "does not speak TLS: leave out --tls-ca, --tls-cert and --tls-key"
                    : null);
        }
    }

    private static string WhyRefusedBy(TlsIdentity identity) => identity.IsPlaceholder
        ? "requires a client certificate: pass --tls-cert and --tls-key"
        : $"refuses this client's certificate ({identity.Certificate.Subject}, signed by {identity.Certificate.Issuer}):"
            + " it must be signed by the node's CA";

    /// <summary>In TLS 1.3, a server refuses a client certificate only after the handshake, by closing the connection.</summary>
    private static async Task<bool> IsEndedAsync(SslStream tls, CancellationToken deadline)
    {
        try
        {
            return await tls.ReadAsync(new byte[1], deadline) == 0;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
