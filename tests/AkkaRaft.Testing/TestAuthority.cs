using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Testing;

/// <summary>A certificate authority for tests.</summary>
/// <remarks>It keeps its key apart from its certificate, because Wine cannot join them (<see cref="Wine.PemKeys"/>).</remarks>
public sealed class TestAuthority : IDisposable
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private const int RsaBits = 2048;
    private static readonly DateTimeOffset Begin = DateTimeOffset.UtcNow.AddDays(-30);
    private readonly AsymmetricAlgorithm _key = NewKey();
    private readonly X500DistinguishedName _name;
    private readonly X509Certificate2 _certificate;
    private readonly CertificateRevocationListBuilder _revoked = new();

    /// <param name="name">The CA's common name.</param>
    /// <param name="parent">The CA that signs this one, or null for a root.</param>
    public TestAuthority(string name, TestAuthority? parent = null)
    {
        _name = new X500DistinguishedName($"CN={name}");
        _certificate = (parent ?? this).Sign(RequestForCa(), End);
    }

    /// <summary>The CA's certificate.</summary>
    public string Pem => _certificate.ExportCertificatePem();

    /// <summary>The CA's list of revoked certificates.</summary>
    public string Crl
    {
        get
        {
            var issuer = X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                _certificate, includeKeyIdentifier: true, includeIssuerAndSerial: false);
            var list = _revoked.Build(_name, Signer, crlNumber: 1, NextUpdate, HashAlgorithmName.SHA256, issuer, thisUpdate: Begin);
            return PemEncoding.WriteString("X509 CRL", list);
        }
    }

    /// <summary>When the CA promises its next list.</summary>
    public DateTimeOffset NextUpdate { get; set; } = End;

    private static DateTimeOffset End => Begin.AddDays(365);

    private X509SignatureGenerator Signer => _key is RSA rsa
        ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
        : X509SignatureGenerator.CreateForECDsa((ECDsa)_key);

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
        using var certificate = Sign(authority.RequestForCa(), expired ? DateTimeOffset.UtcNow.AddDays(-1) : End);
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
        using var key = NewKey();
        var until = DateTimeOffset.UtcNow.AddDays(expired ? -1 : daysLeft);
        using var certificate = Sign(RequestFor(name, host, key), until);
        File.WriteAllText(Path.Combine(folder, $"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, $"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Writes <c>NAME.pfx</c> for 127.0.0.1, without a password. It has an RSA key, the only kind that Wine can load.</summary>
    public void IssuePfx(string folder, string name)
    {
        using var key = RSA.Create(RsaBits);
        using var certificate = Sign(RequestFor(name, "127.0.0.1", key), End);
        using var whole = certificate.CopyWithPrivateKey(key);
        File.WriteAllBytes(Path.Combine(folder, $"{name}.pfx"), whole.Export(X509ContentType.Pkcs12));
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
    }

    /// <summary>ECDSA is much quicker, but Wine's NCryptCreatePersistedKey knows only RSA.</summary>
    private static AsymmetricAlgorithm NewKey() => Wine.IsRunning ? RSA.Create(RsaBits) : ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static CertificateRequest RequestFor(string name, string host, AsymmetricAlgorithm key)
    {
        var request = new CertificateRequest(new X500DistinguishedName($"CN={name}"), new PublicKey(key), HashAlgorithmName.SHA256);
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
        return request;
    }

    private CertificateRequest RequestForCa()
    {
        var request = new CertificateRequest(_name, new PublicKey(_key), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private X509Certificate2 Sign(CertificateRequest request, DateTimeOffset until) =>
        request.Create(_name, Signer, Begin, until, RandomNumberGenerator.GetBytes(8));
}
