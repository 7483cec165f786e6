using System.Security.Cryptography.X509Certificates;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>The role of a certificate, under a root with one intermediate CA for members and one for clients.</summary>
public sealed class CertificateCheckTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestAuthority _root = new("root");
    private readonly TestAuthority _members;
    private readonly TestAuthority _clients;

    public CertificateCheckTests()
    {
        _members = new TestAuthority("members", _root);
        _clients = new TestAuthority("clients", _root);
    }

    public void Dispose()
    {
        _clients.Dispose();
        _members.Dispose();
        _root.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void An_intermediate_CA_is_an_anchor_and_its_root_vouches_for_nobody()
    {
        Assert.Equal(CertificateRole.Member, Judge([IssuedBy(_members)], members: _members.Pem).Role);
        Assert.Equal(CertificateRole.Member, Judge([IssuedBy(_members), _members.Pem, _root.Pem], members: _members.Pem).Role);
        Assert.Contains("from another CA", Judge([IssuedBy(_clients), _clients.Pem, _root.Pem], members: _members.Pem).Refusal);
        Assert.Contains("from another CA", Judge([IssuedBy(_root), _root.Pem], members: _members.Pem).Refusal);
    }

    [Fact]
    public void The_nearest_trusted_CA_decides_the_role()
    {
        string[] member = [IssuedBy(_members), _members.Pem];
        string[] client = [IssuedBy(_clients), _clients.Pem];

        Assert.Equal(CertificateRole.Member, Judge(member, members: _members.Pem, clients: _clients.Pem).Role);
        Assert.Equal(CertificateRole.Client, Judge(client, members: _members.Pem, clients: _clients.Pem).Role);
        Assert.Equal(CertificateRole.Member, Judge(member, members: _members.Pem, clients: _root.Pem).Role);
        Assert.Equal(CertificateRole.Client, Judge(client, members: _members.Pem, clients: _root.Pem).Role);
    }

    [Fact]
    public void Another_certificate_of_the_same_CA_changes_no_role() => Assert.Equal(
        CertificateRole.Member, Judge([IssuedBy(_members), _root.Certify(_members)], members: _members.Pem, clients: _root.Pem).Role);

    /// <summary>Its certificates would count as member certificates as soon as it was replaced.</summary>
    [Fact]
    public void A_CA_of_clients_below_that_of_members_is_refused()
    {
        var refusal = Assert.Throws<TlsFileException>(() => Trusting(members: _root.Pem, clients: _clients.Pem, crl: null));

        Assert.Contains("list the members' intermediate CA instead", refusal.Message);
    }

    [Fact]
    public void The_name_of_a_trusted_CA_is_not_enough()
    {
        using var namesake = new TestAuthority("members");
        using var below = new TestAuthority("below", namesake);

        Assert.Null(Judge([IssuedBy(namesake)], members: _members.Pem).Role);
        Assert.Null(Judge([IssuedBy(namesake), namesake.Pem], members: _members.Pem).Role);
        Assert.Null(Judge([IssuedBy(below), below.Pem], members: _members.Pem).Role);
    }

    [Fact]
    public void An_anchor_that_has_expired_is_refused_whatever_the_peer_sends()
    {
        var verdict = Judge([IssuedBy(_members), _members.Pem], members: _root.Certify(_members, expired: true));

        Assert.Contains("from a CA that expired on", verdict.Refusal);
    }

    [Fact]
    public void A_node_that_is_dialed_must_be_a_member()
    {
        var verdict = Judge([IssuedBy(_clients)], members: _members.Pem, clients: _clients.Pem, host: "127.0.0.1");

        Assert.Equal("presents a client's certificate (CN=peer, signed by CN=clients)", verdict.Refusal);
    }

    [Fact]
    public void A_revoked_certificate_is_refused_and_so_are_all_of_a_revoked_CA()
    {
        var revoked = IssuedBy(_members);
        _members.Revoke(revoked);
        _root.Revoke(_clients.Pem);
        var crl = $"{_members.Crl}\n{_root.Crl}";

        Assert.Contains("is revoked (CN=peer, serial number", Judge([revoked], _members.Pem, _clients.Pem, crl).Refusal);
        Assert.Contains("is revoked (CN=clients, serial number", Judge([IssuedBy(_clients)], _members.Pem, _clients.Pem, crl).Refusal);
        Assert.Equal(CertificateRole.Member, Judge([IssuedBy(_members)], _members.Pem, _clients.Pem, crl).Role);
    }

    [Fact]
    public void A_connection_outlives_its_certificate()
    {
        _members.Issue(_folder.Path, "old", expired: true);
        var presented = Presented([File.ReadAllText(Path.Combine(_folder.Path, "old.pem"))], host: null);
        var identity = Trusting(_members.Pem, clients: null, crl: null);

        Assert.Contains("expired on", identity.Judge(presented, identity.Current).Refusal);
        Assert.Equal(CertificateRole.Member, identity.Judge(presented, identity.Current, isConnected: true).Role);
    }

    private static PresentedChain Presented(string[] chain, string? host) =>
        new([.. chain.Select(pem => X509Certificate2.CreateFromPem(pem).RawData)], host);

    private string IssuedBy(TestAuthority authority)
    {
        authority.Issue(_folder.Path, "peer");
        return File.ReadAllText(Path.Combine(_folder.Path, "peer.pem"));
    }

    private CertificateVerdict Judge(string[] chain, string members, string? clients = null, string? crl = null, string? host = null)
    {
        var identity = Trusting(members, clients, crl);
        return identity.Judge(Presented(chain, host), identity.Current);
    }

    private TlsIdentity Trusting(string members, string? clients, string? crl)
    {
        var files = new TlsFiles(Write("ca", members), Certificate: null, Key: null, ValidateHostName: true);
        return TlsIdentity.Load(files with { ClientCa = Write("client-ca", clients), Crl = Write("crl", crl) });

        TlsFile? Write(string name, string? text) => text is null ? null : new TlsFile(name, _folder.File(name, text));
    }
}
