using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Tests.Connection;

/// <summary>Certificate files as people and their tools save them give the same result as clean ones, or an error with the cause.</summary>
public sealed class SavedCertificatesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestAuthority _root = new("root");
    private readonly TestAuthority _intermediate;
    private readonly string _leaf;
    private readonly string _key;

    public SavedCertificatesTests()
    {
        _intermediate = new TestAuthority("intermediate", _root);
        _intermediate.Issue(_folder.Path, "node1");
        _leaf = File.ReadAllText(Path.Combine(_folder.Path, "node1.pem"));
        _key = File.ReadAllText(Path.Combine(_folder.Path, "node1.key"));
    }

    public void Dispose()
    {
        _intermediate.Dispose();
        _root.Dispose();
        _folder.Dispose();
    }

    [TheoryUnlessWineLacks(Wine.PemKeys)]
    [InlineData("clean")]
    [InlineData("BOM")]
    [InlineData("joined files with BOMs")]
    [InlineData("joined files without a last line break")]
    [InlineData("CRLF")]
    [InlineData("UTF-16")]
    [InlineData("indented")]
    [InlineData("one line")]
    [InlineData("bag attributes in Latin-1")]
    [InlineData("s_client")]
    public void A_chain_is_read_in_any_order_with_its_key_in_any_place(string style)
    {
        var (root, intermediate) = (_root.Pem, _intermediate.Pem);
        string[][] chains = [[_leaf, intermediate], [root, intermediate, _leaf], [intermediate, _leaf, root]];
        foreach (var chain in chains)
        {
            var ca = Save("ca", style, root);
            AssertIsTheChain(Load(ca, Save("cert", style, chain), Save("key", style, _key)));
            AssertIsTheChain(Load(ca, Save("cert", style, [_key, .. chain]), key: null));
            var both = Save("cert", style, [.. chain, _key]);
            AssertIsTheChain(Load(ca, both, both));
        }
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void The_root_may_come_first_although_the_intermediate_is_in_another_file() => AssertIsTheChain(
        Load(Save("ca", "clean", _root.Pem, _intermediate.Pem), Save("cert", "clean", _root.Pem, _leaf), Save("key", "clean", _key)));

    [Theory]
    [InlineData(6)]
    [InlineData(100)]
    public void The_output_of_s_client_is_damaged_if_it_ends_within_a_certificate(int length)
    {
        var ca = Write("ca", Encoding.UTF8.GetBytes($"---\n{_root.Pem}\n---\n{_intermediate.Pem[..length]}"));

        Assert.Contains("the file is incomplete or damaged", Assert.Throws<TlsFileException>(() => Load(ca, null, null)).Message);
    }

    [Fact]
    public void An_Ed25519_key_is_refused_for_its_type()
    {
        var oid = new Oid("1.3.101.112");
        var request = new CertificateRequest(new("CN=node1"), new PublicKey(oid, null, new(new byte[32])), HashAlgorithmName.SHA256);
        using var signer = RSA.Create();
        using var certificate = request.Create(
            new X500DistinguishedName("CN=root"), X509SignatureGenerator.CreateForRSA(signer, RSASignaturePadding.Pkcs1),
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1), [1]);

        AssertRefused(Save("cert", "clean", certificate.ExportCertificatePem()), Save("key", "clean", _key), "only RSA and ECDSA");
    }

    [Fact]
    public void A_file_in_another_format_is_refused_with_that_format()
    {
        var (cert, key) = (Save("cert", "clean", _leaf), Save("key", "clean", _key));
        using var leaf = X509Certificate2.CreateFromPem(_leaf);
        var traditional = "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nMIIB\n"
            + "-----END EC PRIVATE KEY-----";

        AssertRefused(Write("der", leaf.RawData), key, "binary format, such as DER");
        AssertRefused(Save("p7b", "clean", _leaf.Replace("CERTIFICATE", "PKCS7")), key, "only a block of the type PKCS7");
        AssertRefused(cert, Save("old", "clean", traditional), "encrypted in OpenSSL's traditional format");
        AssertRefused(cert, Save("half", "clean", _key[..100]), "incomplete or damaged");
        AssertRefused(cert, key: null, "contains no key");
    }

    private static SslStreamCertificateContext? Load(TlsFile? ca, TlsFile? certificate, TlsFile? key) =>
        TlsIdentity.Load(new TlsFiles(ca, certificate, key, ValidateHostName: false)).Current.Own;

    private static void AssertIsTheChain(SslStreamCertificateContext? own)
    {
        Assert.Equal("CN=node1", own!.TargetCertificate.Subject);
        Assert.True(own.TargetCertificate.HasPrivateKey);
        Assert.Equal("CN=intermediate", Assert.Single(own.IntermediateCertificates).Subject);
    }

    private static void AssertRefused(TlsFile certificate, TlsFile? key, string cause) =>
        Assert.Contains(cause, Assert.Throws<TlsFileException>(() => Load(ca: null, certificate, key)).Message);

    private TlsFile Save(string name, string style, params string[] blocks)
    {
        var text = style switch
        {
            "BOM" or "UTF-16" => $"\uFEFF{Each(block => $"{block}\n")}",
            "joined files with BOMs" => Each(block => $"\uFEFF{block}"),
            "joined files without a last line break" => string.Concat(blocks),
            "CRLF" => Each(block => $"{block}\n").ReplaceLineEndings("\r\n"),
            "indented" => Each(block => $"\n{block}").ReplaceLineEndings(" \n    "),
            "one line" => Each(block => $"{block}\n").ReplaceLineEndings(" "),
            "bag attributes in Latin-1" => Each(block => $"Bag Attributes\n    friendlyName: José, not ENCRYPTED\n{block}\n"),
            "s_client" => $"CONNECTED(00000003)\n---\nCertificate chain\n{Each(block => $" 0 s:CN = a\n{block}\n")}---\nDONE\n---\n",
            _ => Each(block => $"{block}\n"),
        };
        var encoding = style switch
        {
            "UTF-16" => Encoding.Unicode,
            "bag attributes in Latin-1" => Encoding.Latin1,
            _ => Encoding.UTF8,
        };
        return Write(name, encoding.GetBytes(text));

        string Each(Func<string, string> format) => string.Concat(blocks.Select(format));
    }

    private TlsFile Write(string name, byte[] content)
    {
        var file = new TlsFile(name, Path.Combine(_folder.Path, name));
        File.WriteAllBytes(file.Path, content);
        return file;
    }
}
