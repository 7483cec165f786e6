using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaRaft.FileSystem;
using AkkaRaft.Transport;
using static AkkaRaft.Settings.HoconValues;

namespace AkkaRaft.Node.Hosting;

/// <summary>
/// Throwaway certificates for the nodes of a local cluster, an operator and a client. Each start creates new ones, so the keys of their
/// CAs are never stored.
/// </summary>
internal sealed class LocalCertificates(string data)
{
    public const string Operator = "operator";
    public const string Client = "client";

    private const string MembersCa = "ca.crt";
    private const string ClientsCa = "client-ca.crt";
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private readonly string _folder = Path.GetFullPath(Path.Combine(data, "tls"));

    /// <summary>A day early, so that the certificates stay valid if the clock is set back.</summary>
    private readonly DateTimeOffset _validFrom = DateTimeOffset.UtcNow.AddDays(-1);

    /// <summary>The HOCON with which a node uses these files, on both of its ports.</summary>
    public string Settings => $$"""
        akka.remote.dot-netty.tcp.enable-ssl = on
        akka-raft.tls {
          ca = {{Quote(PathOf(MembersCa))}}
          client-ca = {{Quote(PathOf(ClientsCa))}}
          certificate = {{Quote(_folder + Path.DirectorySeparatorChar)}}${akka-raft.server-id}".crt"
          key = {{Quote(_folder + Path.DirectorySeparatorChar)}}${akka-raft.server-id}".key"
        }
        akkaraft.etcd {
          cert-file = ${akka-raft.tls.certificate}
          key-file = ${akka-raft.tls.key}
          trusted-ca-file = ${akka-raft.tls.client-ca}
        }
        """;

    /// <summary>The options with which <c>etcdctl</c> presents the client's certificate.</summary>
    public string[] EtcdctlOptions => ["--cacert", PathOf(MembersCa), "--cert", CertificateOf(Client), "--key", KeyOf(Client)];

    private DateTimeOffset ValidUntil => _validFrom.AddYears(1);

    /// <summary>Writes all files, in place of those of an earlier start.</summary>
    public void Create(IEnumerable<string> nodes)
    {
        PrivateFiles.CreateDirectory(_folder);
        using var members = CreateAuthority("members", MembersCa);
        using var clients = CreateAuthority("clients", ClientsCa);
        foreach (var node in nodes)
        {
            Issue(node, members, isNode: true);
        }

        Issue(Operator, members, isNode: false);
        Issue(Client, clients, isNode: false);

        // Akka's own TLS transport reads only this format.
        using var client = X509Certificate2.CreateFromPemFile(CertificateOf(Client), KeyOf(Client));
        Write(PathOf($"{Client}.pfx"), client.Export(X509ContentType.Pkcs12));
    }

    /// <summary>Returns the options with which this program presents the certificate of the operator or of the client.</summary>
    public string[] OptionsOf(string caller) =>
        ["--tls-ca", PathOf(MembersCa), "--tls-cert", CertificateOf(caller), "--tls-key", KeyOf(caller)];

    public TlsIdentity LoadOperator() => TlsIdentity.Load(new TlsFiles(
        new TlsFile("The members' CA", PathOf(MembersCa)),
        new TlsFile("The operator's certificate", CertificateOf(Operator)),
        new TlsFile("The operator's key", KeyOf(Operator)),
        ValidateHostName: true));

    private static void Write(string path, string text) => Write(path, Encoding.ASCII.GetBytes(text + "\n"));

    private static void Write(string path, byte[] bytes)
    {
        using var file = PrivateFiles.CreateNew(path, FileShare.Read);
        file.Write(bytes);
    }

    private X509Certificate2 CreateAuthority(string role, string file)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN=AkkaRaft local {role}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var authority = request.CreateSelfSigned(_validFrom, ValidUntil);
        Write(PathOf(file), authority.ExportCertificatePem());
        return authority;
    }

    private void Issue(string name, X509Certificate2 authority, bool isNode)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        OidCollection usages = [new Oid(ClientAuthentication)];
        if (isNode)
        {
            var hosts = new SubjectAlternativeNameBuilder();
            hosts.AddIpAddress(IPAddress.Loopback);
            hosts.AddDnsName("localhost");
            request.CertificateExtensions.Add(hosts.Build());
            usages.Add(new Oid(ServerAuthentication));
        }

        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            authority, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        using var certificate = request.Create(authority, _validFrom, ValidUntil, serialNumber: Guid.NewGuid().ToByteArray());
        Write(CertificateOf(name), certificate.ExportCertificatePem());
        Write(KeyOf(name), key.ExportPkcs8PrivateKeyPem());
    }

    private string CertificateOf(string name) => PathOf($"{name}.crt");

    private string KeyOf(string name) => PathOf($"{name}.key");

    private string PathOf(string file) => Path.Combine(_folder, file);
}
