using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>
/// The contents of the <see cref="TlsFiles"/> at one moment. Each method parses one part, and throws a <see cref="TlsFileException"/> if
/// that part cannot be used.
/// </summary>
internal sealed partial class TlsReader(TlsFiles files)
{
    /// <summary>Enough for the CRL of a large CA. A bundle of all public CAs has a quarter of a megabyte.</summary>
    public const int MaxFileBytes = 16 << 20;

    private const string RsaOid = "1.2.840.113549.1.1.1";
    private const string EcdsaOid = "1.2.840.10045.2.1";

    private readonly Dictionary<TlsFile, Content> _contents = files.All.Distinct().ToDictionary(file => file, Read);

    /// <summary>Changes whenever a file does. File times would miss a link that is pointed to an older file.</summary>
    public string Digest => string.Join(
        ' ', _contents.Values.Select(content => content.Problem ?? Convert.ToHexString(SHA256.HashData(content.Bytes))));

    public IReadOnlyList<X509Certificate2> Authorities(TlsFile? file) =>
        file is null ? [] : Certificates(file, "a PEM file with one or more CA certificates");

    /// <summary>
    /// Returns the CRLs. Their signatures are not checked: the file is as trusted as the CA's.
    /// </summary>
    public IReadOnlyList<RevocationList> Revocations(IEnumerable<X509Certificate2> authorities)
    {
        const string expected =
            "a PEM file with the CRL of a trusted CA. For the CRL of an intermediate CA, add that CA to the trusted ones";
        if (files.Crl is not { } file)
        {
            return [];
        }

        List<RevocationList> lists;
        try
        {
            lists = [.. Blocks(file, expected)["X509 CRL"].Select(RevocationList.Parse)];
        }
        catch (Exception failure) when (failure is AsnContentException or CryptographicException)
        {
            throw new TlsFileException(file, "the file contains a malformed CRL", expected, failure);
        }

        // The list of an unrelated CA would silently let all revoked certificates in again.
        var names = authorities.SelectMany(authority => new[] { authority.Subject, authority.Issuer }).ToHashSet();
        return lists.Exists(list => files.IsCrlShared || names.Contains(list.Issuer))
            ? lists
            : throw new TlsFileException(file, "the file contains no CRL of a trusted CA", expected);
    }

    /// <summary>Returns this process's certificate, with the intermediates that its file or the CA files have.</summary>
    public SslStreamCertificateContext? Own(IEnumerable<X509Certificate2> authorities)
    {
        if (files.Certificate is not { } file)
        {
            return null;
        }

        // A PEM file without a key file must have the key too.
        var isPfx = files.Key is null && _contents[file].Bytes is var bytes && (bytes is [] || IsBinary(bytes));
        var chain = isPfx ? Pfx(file) : WithKey(file, files.Key ?? file);

        // With a trust of our own, .NET does not load the machine's store.
        X509Certificate2Collection others = [.. chain.Skip(1), .. authorities];
        return SslStreamCertificateContext.Create(chain[0], others, offline: true, SslCertificateTrust.CreateForX509Collection(others));
    }

    private static Content Read(TlsFile file)
    {
        try
        {
            return new Content(InputFile.Read(file.Path, MaxFileBytes), Problem: null);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or NotSupportedException or ArgumentException)
        {
            var isMissing = cause is FileNotFoundException or DirectoryNotFoundException;
            return new Content([], isMissing ? "the file does not exist" : $"the file cannot be read ({cause.Message})");
        }
    }

    /// <summary>Whether a file begins like DER or PFX, with a long ASN.1 sequence.</summary>
    private static bool IsBinary(byte[] bytes) => bytes is [0x30, >= 0x80 and <= 0x84, ..];

    /// <summary>Whether a certificate is a CA's. An old root does not say so itself.</summary>
    private static bool IsAuthority(X509Certificate2 certificate, List<X509Certificate2> chain) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority)
        || chain.Exists(other => other.Issuer == certificate.Subject && other.Subject != certificate.Subject);

    /// <summary>The start of a line that begins or ends a PEM block. OpenSSL also prints lines that have only dashes.</summary>
    [GeneratedRegex("-----[BE]")]
    private static partial Regex Boundary();

    private static void RequireValidToday(TlsFile file, X509Certificate2 certificate)
    {
        if (CertificateCheck.WhyNotToday(certificate) is { } why)
        {
            throw new TlsFileException(file, $"the certificate {why}", "a certificate that is valid today");
        }
    }

    /// <summary>Reloads a certificate through PKCS #12, because Windows cannot use an in-memory key for TLS.</summary>
    private static X509Certificate2 WithStoredKey(X509Certificate2 certificate, TlsFile keyFile)
    {
        try
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
        catch (CryptographicException failure)
        {
            // Windows puts the key into the user's profile, and macOS into a temporary keychain.
            var problem = $"the operating system cannot store the key ({failure.Message})";
            throw new TlsFileException(keyFile, problem, "an account that has a user profile and can write temporary files", failure);
        }
    }

    private byte[] BytesOf(TlsFile file, string expected) =>
        _contents[file].Problem is { } problem ? throw new TlsFileException(file, problem, expected) : _contents[file].Bytes;

    /// <summary>Returns the PEM blocks by label. .NET skips a broken block, so half a file would pass for a shorter list.</summary>
    private ILookup<string, byte[]> Blocks(TlsFile file, string expected)
    {
        var bytes = BytesOf(file, expected);
        if (IsBinary(bytes))
        {
            throw new TlsFileException(file, "the file is in a binary format, such as DER or PFX", expected);
        }

        // Where files were joined, a line break may be missing, or a byte order mark may remain.
        var text = InputFile.TextOf(bytes).Replace('\uFEFF', '\n').Replace("-----BEGIN", "\n-----BEGIN").AsSpan();
        if (text.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
        {
            const string remedy = "the key in PKCS #8 format, which `openssl pkey -in OLD -out NEW` writes without a password";
            throw new TlsFileException(file, "the key is encrypted in OpenSSL's traditional format", remedy);
        }

        List<(string Label, byte[] Data)> blocks = [];
        var skipped = new StringBuilder();
        while (PemEncoding.TryFind(text, out var block))
        {
            blocks.Add((text[block.Label].ToString(), Convert.FromBase64String(text[block.Base64Data].ToString())));
            skipped.Append(text[..block.Location.Start]);
            text = text[block.Location.End..];
        }

        return Boundary().IsMatch(skipped.Append(text).ToString())
            ? throw new TlsFileException(file, "the file is incomplete or damaged", expected)
            : blocks.ToLookup(block => block.Label, block => block.Data);
    }

    private List<X509Certificate2> Certificates(TlsFile file, string expected)
    {
        var blocks = Blocks(file, expected);
        if (!blocks.Contains("CERTIFICATE"))
        {
            var instead = blocks.Count > 0 ? $", only a block of the type {blocks.First().Key}" : "";
            throw new TlsFileException(file, $"the file contains no certificate{instead}", expected);
        }

        try
        {
            return [.. blocks["CERTIFICATE"].Select(X509CertificateLoader.LoadCertificate)];
        }
        catch (CryptographicException failure)
        {
            throw new TlsFileException(file, "the file contains a malformed certificate", expected, failure);
        }
    }

    private List<X509Certificate2> WithKey(TlsFile file, TlsFile keyFile)
    {
        const string expectedKey = "a PEM file with the certificate's unencrypted key";
        var certificates = Certificates(file, "a PEM file with a certificate");

        // Some tools write a chain from the root down.
        List<X509Certificate2> chain = [.. certificates.OrderBy(each => IsAuthority(each, certificates))];
        using var bare = chain[0];
        RequireValidToday(file, bare);
        if (bare.PublicKey.Oid is { Value: not (RsaOid or EcdsaOid) } algorithm)
        {
            var problem = $"its key is of the type {algorithm.FriendlyName ?? algorithm.Value}, and only RSA and ECDSA are supported";
            throw new TlsFileException(file, problem, "a certificate with an RSA or ECDSA key");
        }

        var blocks = Blocks(keyFile, expectedKey);
        var key = string.Join('\n', blocks.SelectMany(group => group.Select(data => PemEncoding.WriteString(group.Key, data))));
        var password = files.Password?.Reveal();
        var isEncrypted = blocks.Contains("ENCRYPTED PRIVATE KEY");
        if (isEncrypted && password is null)
        {
            throw new TlsFileException(keyFile, "the key is encrypted", expectedKey);
        }

        try
        {
            using var whole = isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(bare.ExportCertificatePem(), key, password)
                : X509Certificate2.CreateFromPem(bare.ExportCertificatePem(), key);
            chain[0] = WithStoredKey(whole, keyFile);
            return chain;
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

    private List<X509Certificate2> Pfx(TlsFile file)
    {
        const string expected = "a PFX or PEM file with the certificate and its key, or a PEM file together with a key file";
        var password = files.Password?.Reveal();
        List<X509Certificate2> chain;
        try
        {
            chain = [.. X509CertificateLoader.LoadPkcs12Collection(BytesOf(file, expected), password).OrderBy(each => !each.HasPrivateKey)];
        }
        catch (CryptographicException failure)
        {
            // The operating system may also have failed to store the key, which only its own message says.
            var problem = $"it is not a PFX file, or {(password is null ? "it needs a password" : "the password is wrong")}"
                + $", or its key is neither RSA nor ECDSA ({failure.Message})";
            throw new TlsFileException(file, problem, expected, failure);
        }

        if (chain is not [{ HasPrivateKey: true } certificate, ..])
        {
            throw new TlsFileException(file, "the file contains no key", expected);
        }

        RequireValidToday(file, certificate);
        return chain;
    }

    private sealed record Content(byte[] Bytes, string? Problem);
}
