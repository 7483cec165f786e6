using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Tests.Connection;

/// <summary>The error for an unusable certificate file names the file and says what is expected.</summary>
public sealed class TlsFilesTests : IDisposable
{
    private readonly TestAuthority _authority = new("the CA");
    private readonly TestTls _tls;

    public TlsFilesTests()
    {
        _tls = new TestTls(_authority);
        _authority.Issue(_tls.Folder, "expired", expired: true);
        File.WriteAllText(_tls.FileOf("empty"), "");
        File.WriteAllText(_tls.FileOf("broken"), "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n");
        File.WriteAllText(_tls.FileOf("locked"), "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIIB\n-----END ENCRYPTED PRIVATE KEY-----\n");
    }

    public void Dispose()
    {
        _tls.Dispose();
        _authority.Dispose();
    }

    [Theory]
    [InlineData("absent", "node1.pem", "node1.key", "ca", "absent', but the file does not exist", "one or more CA")]
    [InlineData("empty", "node1.pem", "node1.key", "ca", "empty', but the file contains no certificate", "one or more CA")]
    [InlineData("broken", "node1.pem", "node1.key", "ca", "broken', but the file contains a malformed certificate", "one or more CA")]
    [InlineData("ca.pem", "absent", "node1.key", "cert", "absent', but the file does not exist", "with a certificate.")]
    [InlineData("ca.pem", "node1.key", "node1.key", "cert", "node1.key', but the file contains no certificate", "with a certificate.")]
    [InlineData("ca.pem", "expired.pem", "expired.key", "cert", "expired.pem', but the certificate expired on 2", "valid today")]
    [InlineData("ca.pem", "node1.pem", "absent", "key", "absent', but the file does not exist", "certificate's unencrypted key")]
    [InlineData("ca.pem", "node1.pem", "node2.key", "key", "but it is not the key of the certificate in", "certificate's unencrypted key")]
    [InlineData("ca.pem", "node1.pem", "empty", "key", "but the file contains no key that matches", "certificate's unencrypted key")]
    [InlineData("ca.pem", "node1.pem", "locked", "key", "but the key is encrypted", "certificate's unencrypted key")]
    public void A_file_that_cannot_be_used_is_named(string ca, string certificate, string key, string wrong, params string[] words)
    {
        var files = new TlsFiles(Named("ca", ca), Named("cert", certificate), Named("key", key), ValidateHostName: false);

        var refusal = Assert.Throws<TlsFileException>(() => TlsIdentity.Load(files));

        Assert.StartsWith($"{wrong} is '{_tls.Folder}", refusal.Message);
        Assert.All(words, word => Assert.Contains(word, refusal.Message));
        Assert.Single(refusal.Message.Split('\n'));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void A_file_has_a_size_limit()
    {
        var files = new TlsFiles(Named("ca", "ca.pem"), Named("cert", "node1.pem"), Named("key", "node1.key"), ValidateHostName: false);
        var path = _tls.FileOf("ca.pem");
        File.AppendAllText(path, new string('\n', TlsReader.MaxFileBytes - (int)new FileInfo(path).Length));
        Assert.Single(new TlsReader(files).Authorities(Named("ca", "ca.pem")));

        File.AppendAllText(path, "\n");

        Assert.Contains("more than 16777216 bytes", Assert.Throws<TlsFileException>(() => TlsIdentity.Load(files)).Message);
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_node_whose_own_peers_would_refuse_it_does_not_start()
    {
        using var other = new TestAuthority("another CA");
        other.Issue(_tls.Folder, "node1");
        var files = new TlsFiles(Named("ca", "ca.pem"), Named("cert", "node1.pem"), Named("key", "node1.key"), ValidateHostName: true);
        Assert.Contains("from another CA", Assert.Throws<TlsFileException>(() => TlsIdentity.Load(files).RequireMember("127.0.0.1")).Message);

        _authority.Issue(_tls.Folder, "node1", host: "elsewhere.example");
        Assert.Contains("for another host name", Assert.Throws<TlsFileException>(() => TlsIdentity.Load(files).RequireMember("127.0.0.1")).Message);
        TlsIdentity.Load(files with { ValidateHostName = false }).RequireMember("127.0.0.1");
    }

    [Theory]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = off", "akka.remote.dot-netty.tcp.enable-ssl is off")]
    [InlineData("akka-raft.tls.crl = a, akka.remote.dot-netty.tcp.ssl.require-mutual-authentication = off", "when akka-raft.tls.crl is")]
    [InlineData("akka-raft.tls.keys = a", "akka-raft.tls.keys is not a setting")]
    [InlineData("akka-raft.tls.key = \"\"", "akka-raft.tls.key is missing")]
    [InlineData("akka-raft.tls.validate-host-name = maybe", "akka-raft.tls.validate-host-name is 'maybe'")]
    public void A_section_that_makes_no_sense_is_refused(string setting, string refusal)
    {
        var file = NodeConfiguration.Load(Write($"{_tls.Overrides}\n{setting}").ConfigFile);
        Assert.Contains(refusal, Assert.ThrowsAny<Exception>(() => NodeSettings.Load(file)).Message);
    }

    [Fact]
    public void Akkas_own_certificate_settings_are_refused()
    {
        var file = NodeConfiguration.Load(Write("akka.remote.dot-netty.tcp { enable-ssl = on, ssl.certificate.path = a.pfx }").ConfigFile);

        Assert.Contains("akka-raft.tls must then name the files", Assert.ThrowsAny<Exception>(() => NodeSettings.Load(file)).Message);
    }

    [Fact]
    public void The_shipped_file_is_of_three_nodes_with_TLS()
    {
        var file = NodeConfiguration.Load(Path.Combine(ClusterFiles.HoconFolder, "tls.conf"), "akka-raft.server-id=node2");
        var (config, settings, _) = NodeSettings.Load(file);
        Assert.All(settings.Members, member => Assert.StartsWith("akka.ssl.tcp://akkaraft@127.0.0.1:405", member.Address));
        Assert.Equal("tls/node2/tls.key", NodeTls.FilesIn(config)!.Key!.Path);
        Assert.True(NodeTls.IsMutual(config));
    }

    private LocalNode Write(string overrides) =>
        ClusterFiles.Write(_tls.Folder, Ports.Free(1), _tls.Folder, "tls-files", overrides, tls: true)[0];

    private TlsFile Named(string name, string file) => new(name, _tls.FileOf(file));
}
