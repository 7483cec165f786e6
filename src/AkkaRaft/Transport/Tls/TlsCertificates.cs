using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Transport;

/// <summary>What a process trusts and presents until its files change. The machine's certificate store is not used.</summary>
/// <param name="Authorities">The CAs of members and operators.</param>
/// <param name="ClientAuthorities">The CAs of clients.</param>
/// <param name="Revocations">The lists of certificates that are refused although a CA has issued them.</param>
/// <param name="Own">The process's certificate, or null for a client without one.</param>
internal sealed record TlsCertificates(
    IReadOnlyList<X509Certificate2> Authorities,
    IReadOnlyList<X509Certificate2> ClientAuthorities,
    IReadOnlyList<RevocationList> Revocations,
    SslStreamCertificateContext? Own)
{
    public IEnumerable<X509Certificate2> AllAuthorities => Authorities.Concat(ClientAuthorities);

    public IEnumerable<IssuedCertificate> Revoked => Revocations.SelectMany(list => list.Revoked);

    public bool IsRevoked(X509Certificate2 certificate) =>
        Revocations.Any(list => list.Revoked.Contains(IssuedCertificate.Of(certificate)));

    /// <summary>
    /// Returns the role that a CA's certificates have, or null if it is not trusted. The key decides, because a CA can have several
    /// certificates, and a peer chooses which of them it sends.
    /// </summary>
    public CertificateRole? RoleUnder(X509Certificate2 authority)
    {
        if (ClientAuthorities.Any(each => HaveSameKey(each, authority)))
        {
            return CertificateRole.Client;
        }

        return Authorities.Any(each => HaveSameKey(each, authority)) ? CertificateRole.Member : null;
    }

    private static bool HaveSameKey(X509Certificate2 one, X509Certificate2 other) =>
        one.PublicKey.EncodedKeyValue.RawData.AsSpan().SequenceEqual(other.PublicKey.EncodedKeyValue.RawData);
}

/// <summary>What the owner of a certificate may do.</summary>
internal enum CertificateRole
{
    /// <summary>Propose, query, subscribe and ask for the status.</summary>
    Client,

    /// <summary>Everything. Operators have this role too.</summary>
    Member,
}
