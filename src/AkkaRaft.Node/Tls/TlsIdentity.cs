using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Node.Tls;

/// <summary>This process's certificate and the CAs that it trusts. The machine's certificate store is not used.</summary>
internal sealed record TlsIdentity(X509Certificate2Collection Authorities, X509Certificate2 Certificate, TlsFiles Files) : IDisposable
{
    /// <summary>Whether the certificate is a self-signed stand-in. Akka.Remote needs a certificate to listen, even in a client.</summary>
    public bool IsPlaceholder => Files.Certificate is null;

    /// <summary>Why this process last refused a peer's certificate, or null if it has never refused one.</summary>
    public string? LastRefusal { get; set; }

    public static TlsIdentity Load(TlsFiles files) => new(
        ReadCertificates(files.Ca, "a PEM file with one or more CA certificates"),
        files is { Certificate: { } certificate, Key: { } key } ? ReadWithKey(certificate, key) : Placeholder(),
        files);

    public void Dispose()
    {
        Certificate.Dispose();
        foreach (var authority in Authorities)
        {
            authority.Dispose();
        }
    }

    private static X509Certificate2Collection ReadCertificates(TlsFile file, string expected)
    {
        try
        {
            var certificates = new X509Certificate2Collection();
            certificates.ImportFromPem(TextOf(file, expected));
            return certificates.Count > 0 ? certificates : throw new TlsFileException(file, "the file contains no certificate", expected);
        }
        catch (CryptographicException failure)
        {
            throw new TlsFileException(file, "the file contains a malformed certificate", expected, failure);
        }
    }

    private static X509Certificate2 ReadWithKey(TlsFile file, TlsFile keyFile)
    {
        const string expectedKey = "a PEM file with the certificate's unencrypted key";
        using var bare = ReadCertificates(file, "a PEM file with a certificate")[0];
        if (CertificateCheck.WhyNotToday(bare) is { } why)
        {
            throw new TlsFileException(file, $"the certificate {why}", "a certificate that is valid today");
        }

        var key = TextOf(keyFile, expectedKey);
        if (key.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            throw new TlsFileException(keyFile, "the key is encrypted", expectedKey);
        }

        try
        {
            using var whole = X509Certificate2.CreateFromPem(bare.ExportCertificatePem(), key);

            // Reload the certificate through PKCS #12, because Windows cannot use an in-memory key for TLS.
            return X509CertificateLoader.LoadPkcs12(whole.Export(X509ContentType.Pkcs12), password: null);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            var problem = failure is ArgumentException || failure.InnerException is ArgumentException
                ? $"it is not the key of the certificate in '{file.Path}'"
                : $"the file contains no key that matches the certificate in '{file.Path}'";
            throw new TlsFileException(keyFile, problem, expectedKey, failure);
        }
    }

    private static string TextOf(TlsFile file, string expected)
    {
        try
        {
            return File.ReadAllText(file.Path);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or NotSupportedException or ArgumentException)
        {
            var isMissing = cause is FileNotFoundException or DirectoryNotFoundException;
            throw new TlsFileException(
                file, isMissing ? "the file does not exist" : $"the file cannot be read ({cause.Message})", expected);
        }
    }

    private static X509Certificate2 Placeholder()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=akkaraft client without a certificate", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(2));
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }
}

/// <summary>The PEM files for TLS. The CA file holds several certificates while the CA is being rotated.</summary>
internal sealed record TlsFiles(TlsFile Ca, TlsFile? Certificate, TlsFile? Key, bool ValidateHostName);

/// <summary>A path and the setting or option that it came from.</summary>
internal sealed record TlsFile(string Name, string Path);
