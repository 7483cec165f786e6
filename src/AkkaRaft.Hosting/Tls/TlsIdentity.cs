using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaRaft.Messages;

namespace AkkaRaft.Hosting.Tls;

/// <summary>This process's certificate and the CAs that it trusts. The machine's certificate store is not used.</summary>
internal sealed record TlsIdentity(X509Certificate2Collection Authorities, X509Certificate2 Certificate, TlsFiles Files) : IDisposable
{
    /// <summary>Whether the certificate is a self-signed stand-in. Akka.Remote needs a certificate to listen, even in a client.</summary>
    public bool IsPlaceholder => Files.Certificate is null;

    /// <summary>Why this process last refused a peer's certificate, or null if it has never refused one.</summary>
    public string? LastRefusal { get; set; }

    public static TlsIdentity Load(TlsFiles files) => new(
        ReadCertificates(files.Ca, "a PEM file with one or more CA certificates"),
        files switch
        {
            { Certificate: { } certificate, Key: { } key } => ReadWithKey(certificate, key, files.Password?.Reveal()),
            { Certificate: { } certificate } => ReadPfx(certificate, files.Password?.Reveal()),
            _ => Placeholder(),
        },
        files);

    /// <summary>Throws if peers that trust the same CA would refuse this certificate.</summary>
    /// <param name="host">The name under which peers connect to this process, or null to check its outgoing connections.</param>
    public void RequireAccepted(string? host)
    {
        if (CertificateCheck.WhyRefused(Certificate, sent: null, this, host) is { } why)
        {
            var expected = $"a certificate issued for this node by the CA in '{Files.Ca.Path}'";
            throw new TlsFileException(Files.Certificate!, $"peers refuse a node that {why}", expected);
        }
    }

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

    private static X509Certificate2 ReadWithKey(TlsFile file, TlsFile keyFile, string? password)
    {
        const string expectedKey = "a PEM file with the certificate's unencrypted key";
        using var bare = ReadCertificates(file, "a PEM file with a certificate")[0];
        RequireValidToday(file, bare);
        var key = TextOf(keyFile, expectedKey);
        var isEncrypted = key.Contains("ENCRYPTED", StringComparison.Ordinal);
        if (isEncrypted && password is null)
        {
            throw new TlsFileException(keyFile, "the key is encrypted", expectedKey);
        }

        try
        {
            using var whole = isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(bare.ExportCertificatePem(), key, password)
                : X509Certificate2.CreateFromPem(bare.ExportCertificatePem(), key);

            // Reload the certificate through PKCS #12, because Windows cannot use an in-memory key for TLS.
            return X509CertificateLoader.LoadPkcs12(whole.Export(X509ContentType.Pkcs12), password: null);
        }
        catch (CryptographicException failure) when (isEncrypted)
        {
            var problem = $"the password is wrong, or it is not the key of the certificate in '{file.Path}'";
            throw new TlsFileException(keyFile, problem, "the certificate's key in PKCS #8 format, and its password", failure);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            var problem = failure is ArgumentException || failure.InnerException is ArgumentException
                ? $"it is not the key of the certificate in '{file.Path}'"
                : $"the file contains no key that matches the certificate in '{file.Path}'";
            throw new TlsFileException(keyFile, problem, expectedKey, failure);
        }
    }

    private static X509Certificate2 ReadPfx(TlsFile file, string? password)
    {
        const string expected = "a PFX file with the certificate and its key, or a PEM file together with a key file";
        X509Certificate2 certificate;
        try
        {
            certificate = X509CertificateLoader.LoadPkcs12(Read(file, expected, File.ReadAllBytes), password);
        }
        catch (CryptographicException failure)
        {
            var problem = $"it is not a PFX file, or {(password is null ? "it needs a password" : "the password is wrong")}";
            throw new TlsFileException(file, problem, expected, failure);
        }

        RequireValidToday(file, certificate);
        return certificate.HasPrivateKey ? certificate : throw new TlsFileException(file, "the file contains no key", expected);
    }

    private static void RequireValidToday(TlsFile file, X509Certificate2 certificate)
    {
        if (CertificateCheck.WhyNotToday(certificate) is { } why)
        {
            throw new TlsFileException(file, $"the certificate {why}", "a certificate that is valid today");
        }
    }

    private static string TextOf(TlsFile file, string expected) => Read(file, expected, File.ReadAllText);

    private static T Read<T>(TlsFile file, string expected, Func<string, T> read)
    {
        try
        {
            return read(file.Path);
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

/// <summary>
/// The files for TLS. The CA file holds several certificates while the CA is being rotated. A certificate without a key file is a PFX file.
/// </summary>
internal sealed record TlsFiles(TlsFile Ca, TlsFile? Certificate, TlsFile? Key, bool ValidateHostName)
{
    /// <summary>The password of the PFX file or of the key.</summary>
    public Secret? Password { get; init; }
}

/// <summary>A path and the setting or option that it came from.</summary>
internal sealed record TlsFile(string Name, string Path);
