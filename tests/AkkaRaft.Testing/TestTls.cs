using System.Security.Cryptography.X509Certificates;

namespace AkkaRaft.Testing;

/// <summary>The certificates of a TLS cluster: a CA, a certificate for each node, and one for an operator, named "client".</summary>
public sealed class TestTls : IDisposable
{
    /// <summary>The owner of the first certificate from <see cref="ClientAuthority"/>.</summary>
    public const string App = "app";

    private const string Client = "client";
    private readonly TemporaryFolder _folder = new();

    /// <param name="authority">The CA that signs all certificates.</param>
    /// <param name="alsoBelieved">Other trusted CAs, which have not issued a certificate yet.</param>
    public TestTls(TestAuthority authority, params IEnumerable<TestAuthority> alsoBelieved)
    {
        Authority = authority;
        _folder.File("ca.pem", string.Join('\n', [authority.Pem, .. alsoBelieved.Select(other => other.Pem)]));
        foreach (var name in new[] { "node1", "node2", "node3", Client })
        {
            authority.Issue(Folder, name);
        }
    }

    public TestAuthority Authority { get; }

    /// <summary>The CA of clients, or null until <see cref="WithClientRole"/> is called.</summary>
    public TestAuthority? ClientAuthority { get; private set; }

    /// <summary>The folder with <c>ca.pem</c>, and <c>NAME.pem</c> and <c>NAME.key</c> for each node and the client.</summary>
    public string Folder => _folder.Path;

    /// <summary>The HOCON that makes the nodes use these certificates.</summary>
    public string Overrides =>
        $$"""
        akka-raft.tls {
          ca = {{HoconText.Quote($"{Folder}/ca.pem")}}
          certificate = {{HoconText.Quote($"{Folder}/")}}${akka-raft.server-id}".pem"
          key = {{HoconText.Quote($"{Folder}/")}}${akka-raft.server-id}".key"
          client-ca = {{HoconText.Quote(ClientAuthority is null ? "" : FileOf("client-ca.pem"))}}
          crl = {{HoconText.Quote(ClientAuthority is null ? "" : FileOf("crl.pem"))}}
          validate-host-name = on
        }
        akka.remote.dot-netty.tcp.enable-ssl = on
        """;

    /// <summary>Adds <c>client-ca.pem</c>, a certificate from that CA for <see cref="App"/>, and <c>crl.pem</c> with empty lists.</summary>
    public TestTls WithClientRole()
    {
        ClientAuthority = new TestAuthority("the CA of clients");
        ClientAuthority.Issue(Folder, App);
        _folder.File("client-ca.pem", ClientAuthority.Pem);
        WriteCrl();
        return this;
    }

    /// <summary>Writes what both CAs have revoked to <c>crl.pem</c>.</summary>
    public void WriteCrl() => File.WriteAllText(FileOf("crl.pem"), $"{Authority.Crl}\n{ClientAuthority!.Crl}\n");

    /// <summary>The command-line options for connecting with a certificate.</summary>
    /// <param name="name">The name of the certificate's owner.</param>
    public string[] Options(string name = Client) =>
        ["--tls-ca", FileOf("ca.pem"), "--tls-cert", FileOf($"{name}.pem"), "--tls-key", FileOf($"{name}.key")];

    public string FileOf(string name) => Path.Combine(Folder, name);

    /// <summary>Loads a certificate with its key, for a TLS connection that the test opens itself.</summary>
    public X509Certificate2 Certificate(string name)
    {
        using var read = X509Certificate2.CreateFromPemFile(FileOf($"{name}.pem"), FileOf($"{name}.key"));
        return X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), password: null);
    }

    public void Dispose()
    {
        ClientAuthority?.Dispose();
        _folder.Dispose();
    }
}
