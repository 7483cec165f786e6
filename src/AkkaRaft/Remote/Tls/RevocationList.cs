using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Remote.Tls;

/// <summary>
/// A CRL (RFC 5280, section 5.1). .NET can write one, but has no API that reads its entries or checks a chain against a file.
/// </summary>
internal sealed record RevocationList(string Issuer, IReadOnlyList<IssuedCertificate> Revoked)
{
    /// <exception cref="AsnContentException">The bytes are not a CRL.</exception>
    public static RevocationList Parse(byte[] der)
    {
        var list = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (list.PeekTag() == Asn1Tag.Integer)
        {
            // The version, which is optional.
            list.ReadInteger();
        }

        // The signature's algorithm.
        list.ReadSequence();
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span).Name;

        // The dates are skipped. An outdated list still applies, because refusing all peers would be an outage.
        List<IssuedCertificate> revoked = [];
        while (list.HasData && list.PeekTag() != Asn1Tag.Sequence)
        {
            list.ReadEncodedValue();
        }

        // A list without entries has no sequence for them.
        var entries = list.HasData ? list.ReadSequence() : list;
        while (entries.HasData)
        {
            revoked.Add(new IssuedCertificate(issuer, entries.ReadSequence().ReadInteger()));
        }

        return new RevocationList(issuer, revoked);
    }
}

/// <summary>Identifies a certificate as a CRL does.</summary>
internal readonly record struct IssuedCertificate(string Issuer, BigInteger SerialNumber)
{
    public static IssuedCertificate Of(X509Certificate2 certificate) =>
        new(certificate.IssuerName.Name, new BigInteger(certificate.SerialNumberBytes.Span, isBigEndian: true));
}
