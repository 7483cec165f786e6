using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography.X509Certificates;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Transport;

/// <summary>
/// A CRL (RFC 5280, section 5.1). .NET can write one, but has no API that reads its entries or checks a chain against a file.
/// </summary>
internal sealed record RevocationList(string Issuer, IReadOnlySet<IssuedCertificate> Revoked)
{
    /// <summary>The time until the CA publishes its next list; null if it names none.</summary>
    public CertificateInUse? Validity { get; init; }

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

        // An outdated list is reported, but still applies, because refusing all peers would be an outage.
        List<DateTimeOffset> dates = [];
        while (list.HasData && (list.PeekTag() == Asn1Tag.UtcTime || list.PeekTag() == Asn1Tag.GeneralizedTime))
        {
            dates.Add(list.PeekTag() == Asn1Tag.UtcTime ? list.ReadUtcTime() : list.ReadGeneralizedTime());
        }

        // A list without entries has no sequence for them.
        HashSet<IssuedCertificate> revoked = [];
        var entries = list.HasData && list.PeekTag() == Asn1Tag.Sequence ? list.ReadSequence() : null;
        while (entries is { HasData: true })
        {
            revoked.Add(new IssuedCertificate(issuer, entries.ReadSequence().ReadInteger()));
        }

        return new RevocationList(issuer, revoked)
        {
            // A CA may publish just in time, so the list gets no notice before its date.
            Validity = dates is [_, var next] ? new CertificateInUse($"the revocation list of {issuer}", NotBefore: next, next) : null,
        };
    }
}

/// <summary>Identifies a certificate as a CRL does.</summary>
internal readonly record struct IssuedCertificate(string Issuer, BigInteger SerialNumber)
{
    public static IssuedCertificate Of(X509Certificate2 certificate) =>
        new(certificate.IssuerName.Name, new BigInteger(certificate.SerialNumberBytes.Span, isBigEndian: true));
}
