using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Testing;

/// <summary>A certificate authority for tests.</summary>
public sealed class TestAuthority : IDisposable
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private static readonly DateTimeOffset Begin = DateTimeOffset.UtcNow.AddDays(-30);
    private readonly X509Certificate2 _certificate;
    private readonly CertificateRevocationListBuilder _revoked = new();

    /// <param name="name">The CA's common name.</param>
    /// <param name="parent">The CA that signs this one, or null for a root.</param>
    public TestAuthority(string name, TestAuthority? parent = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestForCa($"CN={name}", key);
        using var signed = parent?.Sign(request, End);
        _certificate = signed?.CopyWithPrivateKey(key) ?? request.CreateSelfSigned(Begin, End);
    }

    /// <summary>The CA's certificate.</summary>
    public string Pem => _certificate.ExportCertificatePem();

    /// <summary>The CA's list of revoked certificates.</summary>
    public string Crl =>
        PemEncoding.WriteString(
            "X509 CRL", _revoked.Build(_certificate, crlNumber: 1, NextUpdate, HashAlgorithmName.SHA256, thisUpdate: Begin));

    /// <summary>When the CA promises its next list.</summary>
    public DateTimeOffset NextUpdate { get; set; } = End;

    private static DateTimeOffset End => Begin.AddDays(365);

    /// <summary>Adds the first certificate of a PEM text to <see cref="Crl"/>.</summary>
    public void Revoke(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        _revoked.AddEntry(certificate);
    }

    /// <summary>Returns another certificate for the name and the key of a CA.</summary>
    /// <param name="authority">The CA to certify.</param>
    /// <param name="expired">Whether the certificate expired yesterday.</param>
    public string Certify(TestAuthority authority, bool expired = false)
    {
        using var key = authority._certificate.GetECDsaPrivateKey()!;
        using var certificate = Sign(RequestForCa(authority._certificate.Subject, key), expired ? DateTimeOffset.UtcNow.AddDays(-1) : End);
        return certificate.ExportCertificatePem();
    }

    /// <summary>Signs a certificate and writes it with its key to files.</summary>
    /// <param name="folder">The folder for <c>NAME.pem</c> and <c>NAME.key</c>. Existing files are replaced.</param>
    /// <param name="name">The subject's common name.</param>
    /// <param name="host">The host name or IP address that the certificate is valid for.</param>
    /// <param name="expired">Whether to issue a certificate that expired yesterday.</param>
    /// <param name="daysLeft">How long the certificate is valid otherwise.</param>
    public void Issue(string folder, string name, string host = "127.0.0.1", bool expired = false, int daysLeft = 30)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var hosts = new SubjectAlternativeNameBuilder();
        foreach (var each in host.Split(','))
        {
            if (IPAddress.TryParse(each, out var ip))
            {
                hosts.AddIpAddress(ip);
            }
            else
            {
                hosts.AddDnsName(each);
            }
        }

        request.CertificateExtensions.Add(hosts.Build());
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new(ServerAuthentication), new(ClientAuthentication)], critical: false));
        var until = DateTimeOffset.UtcNow.AddDays(expired ? -1 : daysLeft);
        using var certificate = Sign(request, until);
        File.WriteAllText(Path.Combine(folder, $"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, $"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    public void Dispose() => _certificate.Dispose();

    private static CertificateRequest RequestForCa(string subject, ECDsa key)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private X509Certificate2 Sign(CertificateRequest request, DateTimeOffset until) =>
        request.Create(_certificate, Begin.AddDays(1), until, RandomNumberGenerator.GetBytes(8));
}
