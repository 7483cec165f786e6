using AkkaRaft.Diagnostics;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>A member whose files change. Each call of <c>Reload</c> is one poll.</summary>
public sealed class TlsIdentityTests : IDisposable
{
    private readonly TestAuthority _authority = new("the CA");
    private readonly TestAuthority _other = new("another CA");
    private readonly TestTls _tls;
    private readonly TlsIdentity _identity;
    private readonly string _firstSerial;

    public TlsIdentityTests()
    {
        _tls = new TestTls(_authority).WithClientRole();
        _identity = TlsIdentity.Load(TestSystems.FilesOf(_tls, "node1"));
        _identity.RequireMember("127.0.0.1");
        _firstSerial = Serial;
    }

    private string Serial => _identity.Current.Own!.TargetCertificate.SerialNumber;

    public void Dispose()
    {
        _tls.Dispose();
        _other.Dispose();
        _authority.Dispose();
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_new_certificate_is_taken_once_its_files_have_settled()
    {
        var oldKey = Read("node1.key");
        _authority.Issue(_tls.Folder, "node1", daysLeft: 60);
        var newKey = Read("node1.key");
        Write("node1.key", oldKey);
        Assert.False(_identity.Reload());

        Write("node1.key", newKey);
        Assert.False(_identity.Reload());
        Assert.True(_identity.Reload());

        Assert.NotEqual(_firstSerial, Serial);
        Assert.Null(_identity.Failure);
        Assert.True(_identity.InUse[0].NotAfter > DateTimeOffset.UtcNow.AddDays(59));
        Assert.False(_identity.Reload());
    }

    [TheoryUnlessWineLacks(Wine.PemKeys)]
    [InlineData("ca.pem")]
    [InlineData("client-ca.pem")]
    [InlineData("crl.pem")]
    [InlineData("node1.pem")]
    [InlineData("node1.key")]
    public void A_truncated_or_missing_file_is_a_failure_until_it_is_complete(string file)
    {
        var whole = Read(file);
        foreach (var length in new[] { 0, 3, whole.Length / 4, whole.Length - 10 })
        {
            Write(file, whole[..length]);
            AssertKeptWith($"{file} is '");
        }

        File.Delete(_tls.FileOf(file));
        AssertKeptWith("the file does not exist");

        Write(file, whole);
        Settle();
        Assert.Null(_identity.Failure);
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void Half_of_a_second_CA_does_not_pass_for_a_file_with_one()
    {
        Write("ca.pem", $"{_authority.Pem}\n{_other.Pem[..100]}");

        AssertKeptWith("the file is incomplete or damaged");
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_certificate_that_peers_would_refuse_is_not_taken()
    {
        _other.Issue(_tls.Folder, "node1");
        AssertKeptWith("from another CA");

        _tls.ClientAuthority!.Issue(_tls.Folder, "node1");
        AssertKeptWith("a client's certificate");

        _authority.Issue(_tls.Folder, "node1", host: "elsewhere.example");
        AssertKeptWith("for another host name");

        _authority.Issue(_tls.Folder, "node1", expired: true);
        AssertKeptWith("expired on");
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_CA_file_that_would_cut_the_node_off_or_make_clients_members_is_not_taken()
    {
        Write("ca.pem", _other.Pem);
        AssertKeptWith("from another CA");

        Write("ca.pem", $"{_authority.Pem}\n{_tls.ClientAuthority!.Pem}");
        AssertKeptWith("one CA for members, and another for clients");
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void The_list_of_an_unrelated_CA_lets_no_revoked_certificate_in()
    {
        _tls.ClientAuthority!.Revoke(Read("app.pem"));
        _tls.WriteCrl();
        Settle();

        Write("crl.pem", _other.Crl);

        AssertKeptWith("no CRL of a trusted CA");
        Assert.Single(_identity.Current.Revoked);
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_wrong_certificate_does_not_hold_up_a_revocation()
    {
        _other.Issue(_tls.Folder, "node1");
        _tls.ClientAuthority!.Revoke(Read("app.pem"));
        _tls.WriteCrl();

        AssertKeptWith("from another CA");
        Assert.Single(_identity.Current.Revoked);
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_node_whose_own_certificate_is_revoked_says_so()
    {
        _authority.Revoke(Read("node1.pem"));
        _tls.WriteCrl();

        AssertKeptWith("peers refuse a node that presents a certificate that is revoked");
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void The_CA_and_the_certificate_can_change_together()
    {
        Write("ca.pem", _other.Pem);
        _other.Issue(_tls.Folder, "node1");

        Settle();

        Assert.Null(_identity.Failure);
        Assert.Equal("CN=another CA", _identity.Current.Own!.TargetCertificate.Issuer);
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_certificate_is_sent_with_its_intermediate_CA()
    {
        using var intermediate = new TestAuthority("intermediate", _authority);
        intermediate.Issue(_tls.Folder, "node1");
        Write("node1.pem", $"{Read("node1.pem")}\n{intermediate.Pem}");

        Settle();

        Assert.Null(_identity.Failure);
        Assert.Equal("CN=intermediate", Assert.Single(_identity.Current.Own!.IntermediateCertificates).Subject);
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void An_intermediate_certificate_in_the_nodes_own_file_is_reported_before_it_expires()
    {
        using var intermediate = new TestAuthority("intermediate", _authority);
        intermediate.Issue(_tls.Folder, "node1");
        Write("node1.pem", $"{Read("node1.pem")}\n{intermediate.Pem}");

        Settle();

        Assert.Contains("CN=intermediate expires", CertificateInUse.WhatExpires([_identity], new("node1"), DateTimeOffset.UtcNow.AddDays(320)));
    }

    [FactUnlessWineLacks(Wine.PemKeys)]
    public void A_revocation_list_that_is_overdue_is_reported_until_it_is_replaced()
    {
        _authority.NextUpdate = DateTimeOffset.UtcNow.AddDays(-1);
        _tls.WriteCrl();
        Settle();
        Assert.Contains("the revocation list of CN=the CA expired", WhatExpires());

        _authority.NextUpdate = DateTimeOffset.UtcNow.AddDays(100);
        _tls.WriteCrl();
        Settle();
        Assert.Null(WhatExpires());

        string? WhatExpires() => CertificateInUse.WhatExpires([_identity], new("node1"), DateTimeOffset.UtcNow);
    }

    private void AssertKeptWith(string failure)
    {
        Settle();
        Assert.Contains(failure, _identity.Failure);
        Assert.Equal(_firstSerial, Serial);
        Assert.Equal("CN=the CA", Assert.Single(_identity.Current.Authorities).Subject);
        Assert.Single(_identity.Current.ClientAuthorities);
    }

    private void Settle()
    {
        _identity.Reload();
        _identity.Reload();
    }

    private string Read(string file) => File.ReadAllText(_tls.FileOf(file));

    private void Write(string file, string text) => File.WriteAllText(_tls.FileOf(file), text);
}
