using System.Security.Cryptography.X509Certificates;
using Akka.Actor.Setup;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Hosting.Tls;

/// <summary>Carries a process's certificate to <see cref="TlsTransport"/>, and decides which peers it accepts.</summary>
internal sealed class TlsTransportSetup(TlsIdentity identity, bool mutual) : Setup
{
    public TlsIdentity Identity => identity;

    public RemotingCertificates Certificates => new(
    [
        CertificateInUse.Of(CertificateInUse.OwnRole, identity.Certificate),
        .. identity.Authorities.Select(each => CertificateInUse.Of($"the CA certificate {each.Subject}", each)),
    ]);

    public DotNettySslSetup ForAkka(TlsLog log) => new(
        identity.Certificate,
        suppressValidation: false,
        mutual,
        identity.Files.ValidateHostName,
        (certificate, chain, peer, _, _) => Accepts(certificate, chain, peer, log));

    private bool Accepts(X509Certificate2? certificate, X509Chain? chain, string peer, TlsLog log)
    {
        // For an outgoing connection, peer has the form ssl.tcp://system@host:port. For an incoming one, it is the remote endpoint.
        var target = Uri.TryCreate(peer, UriKind.Absolute, out var address) && address.Host.Length > 0 ? address : null;
        if (CertificateCheck.WhyRefused(certificate, chain, identity, target?.Host) is not { } why)
        {
            return true;
        }

        identity.LastRefusal = $"The node at {target?.Authority ?? peer} {why}.";
        log.Refused(peer, isOutgoing: target is not null, why);
        return false;
    }
}
