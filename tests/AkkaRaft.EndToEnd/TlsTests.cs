using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Three nodes with TLS, and everything else that the tests of <see cref="TlsTests"/> share.</summary>
public sealed class TlsCluster : IAsyncLifetime, IDisposable
{
    private readonly TestAuthority _authority = new("the CA");
    private readonly ConcurrentQueue<string> _lines = new();

    public TlsCluster()
    {
        Tls = new TestTls(_authority);
        _authority.Issue(Tls.Folder, "expired", expired: true);
        _authority.Issue(Tls.Folder, "elsewhere", host: "elsewhere.example");
        using var other = new TestAuthority("another CA");
        other.Issue(Tls.Folder, "untrusted");
        File.WriteAllText(Tls.FileOf("other-ca.pem"), other.Pem);
        Cluster = TestCluster.Start(new TestClusterOptions { Tls = Tls, Output = (name, line) => _lines.Enqueue($"{name} {line}") });
    }

    internal TestTls Tls { get; }

    internal TestCluster Cluster { get; }

    public Task InitializeAsync() => ClusterChecks.LeaderAsync(Cluster);

    /// <summary>Waits for a line of a node's log that contains all the words.</summary>
    internal Task LineAsync(params string[] words) => Eventually.IsTrueAsync(
        $"a line with '{string.Join("' and '", words)}'",
        () => Task.FromResult(_lines.Any(line => words.All(word => line.Contains(word, StringComparison.Ordinal)))));

    /// <summary>Whether any node has printed a text.</summary>
    internal bool HasPrinted(string text) => _lines.Any(line => line.Contains(text, StringComparison.OrdinalIgnoreCase));

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    public void Dispose()
    {
        Tls.Dispose();
        _authority.Dispose();
    }
}

/// <summary>Which callers may connect to nodes with TLS, and which errors the others get.</summary>
public sealed class TlsTests(TlsCluster fixture) : IClassFixture<TlsCluster>
{
    private const string Timeout = "5";
    private const string AtEase = "50";
    private readonly TlsCluster _fixture = fixture;

    private TestCluster Cluster => _fixture.Cluster;

    private TestTls Tls => _fixture.Tls;

    private string Contact => ContactPoint.ShortName(Cluster.Nodes[0].Contact);

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_client_with_a_certificate_writes_reads_and_asks()
    {
        var written = await CommandLineRun.SetAsync(["colour", "blue", "--contact", Contact, "--timeout", AtEase, .. Tls.Options()]);
        Assert.True(written.ExitCode == ExitCodes.Success, written.Error);
        var read = await RunAsync(["get", "colour"], [.. Tls.Options(), "--tls-validate-host-name"], AtEase);
        Assert.Equal("blue\n", read.Output.ReplaceLineEndings("\n"));
        var members = await RunAsync(["member", "list"], [.. Tls.Options(), "--json"], AtEase);
        Assert.Contains("akka.ssl.tcp://akkaraft@127.0.0.1:", members.Output);
    }

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_client_without_a_certificate_gets_a_clear_error() =>
        (await RunAsync(["get", "colour"], ["--tls-ca", Tls.FileOf("ca.pem")]))
            .AssertRefused(ExitCodes.Failure, Contact, "refuses a caller without a certificate", "--tls-cert");

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_client_with_a_certificate_of_another_CA_gets_a_clear_error() =>
        (await RunAsync(["get", "colour"], Tls.Options("untrusted")))
            .AssertRefused(ExitCodes.Failure, Contact, "refuses the caller with this certificate (CN=untrusted, signed by CN=another CA)");

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_client_that_trusts_another_CA_gets_a_clear_error() =>
        (await RunAsync(["get", "colour"], ["--tls-ca", Tls.FileOf("other-ca.pem")]))
            .AssertRefused(ExitCodes.Failure, $"{Contact}: it presents a certificate from another CA (CN=node1, signed by CN=the CA)");

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_plaintext_client_gets_a_clear_error_and_its_frames_stop_nothing()
    {
        (await RunAsync(["get", "colour"], [])).AssertRefused(ExitCodes.Failure, Contact, "may require TLS", "--tls-ca");
        await _fixture.LineAsync("node1", "Refused a TLS connection from", "it does not speak TLS");
        await AssertLivesAsync();
    }

    [Theory]
    [Trait("Lane", "nightly-network")]
    [InlineData("untrusted", "presents a certificate from another CA (CN=untrusted, signed by CN=another CA)")]
    [InlineData("expired", "presents a certificate that expired on ")]
    [InlineData(
        "elsewhere", "presents a certificate for another host name (CN=elsewhere is valid for elsewhere.example, not for 127.0.0.1)")]
    public async Task A_server_with_a_wrong_certificate_is_refused_by_clients_and_by_nodes(string name, string why)
    {
        using var impostor = new TlsListener(Tls.Certificate(name));
        var run = await CommandLineRun.RunAsync(
            ["get", "colour", "--contact", impostor.Contact, "--timeout", Timeout, "--tls-validate-host-name", .. Tls.Options()]);
        run.AssertRefused(ExitCodes.Failure, $"connect to {impostor.Contact}: it {why}");

        var line = $"Refused a TLS connection to ssl.tcp://akkaraft@{impostor.Contact}: it {why}";
        await using var impatient = Cluster.StartSession(TimeSpan.FromSeconds(5));
        await Eventually.IsTrueAsync($"the line '{line}'", async () =>
        {
            // The leader probes a new member first. It rejects the change if another probe is still running.
            await Assert.ThrowsAnyAsync<RaftRequestException>(() => impatient.Client.ChangeMembersAsync(
                [new AddMember(new ServerId(name), $"akka.ssl.tcp://akkaraft@{impostor.Contact}", 0, AsLearner: true)]));
            return _fixture.HasPrinted(line);
        });
        Assert.All(Enumerable.Range(0, Cluster.Nodes.Count), node => Assert.True(Cluster.IsRunning(node), Cluster.LastLines(node)));
    }

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_client_continues_with_the_nodes_that_it_trusts()
    {
        using var impostor = new TlsListener(Tls.Certificate("expired"));
        var written = await CommandLineRun.SetAsync(
            ["shape", "round", "--contact", impostor.Contact, Contact, "--timeout", AtEase, .. Tls.Options()]);
        Assert.True(written.ExitCode == ExitCodes.Success, written.Error);
    }

    [Theory]
    [Trait("Lane", "nightly-network")]
    [InlineData(null, "presents no certificate")]
    [InlineData("untrusted", "presents a certificate from another CA (CN=untrusted, signed by CN=another CA)")]
    [InlineData("expired", "presents a certificate that expired on ")]
    public async Task A_caller_with_a_wrong_certificate_is_refused_in_one_line(string? name, string why)
    {
        using var certificate = name is null ? null : Tls.Certificate(name);
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(Contact));
        await using var tls = new SslStream(client.GetStream());
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        try
        {
            await tls.AuthenticateAsClientAsync(AsClient(certificate), deadline.Token);
            Assert.Equal(0, await tls.ReadAsync(new byte[1], deadline.Token));
        }
        catch (Exception refused) when (refused is IOException or AuthenticationException)
        {
            // The refusal is expected.
        }

        await _fixture.LineAsync("node1", "Refused a TLS connection from", $"it {why}");
        Assert.False(_fixture.HasPrinted("RemoteCertificateValidationCallback"), "Akka.Remote's own lines are in the log.");
    }

    [Theory]
    [Trait("Lane", "nightly-network")]
    [InlineData("garbage")]
    [InlineData("another protocol")]
    [InlineData("a megabyte of zeros")]
    [InlineData("half a frame")]
    [InlineData("half a greeting")]
    public async Task Garbage_closes_the_connection_and_the_node_survives(string what)
    {
        var bytes = what == "half a greeting" ? Convert.FromHexString("1603010200010001FC0303") : MalformedInputTests.Nonsense[what];

        await MalformedInputTests.SendAndAwaitEndAsync(IPEndPoint.Parse(Contact).Port, bytes, what);

        await AssertLivesAsync();
        Assert.False(_fixture.HasPrinted(Convert.ToHexString(bytes.AsSpan(0, 11))), "What was sent is in the log.");
    }

    [Fact]
    [Trait("Lane", "nightly-network")]
    public async Task A_client_with_TLS_reports_a_plaintext_node()
    {
        await using var plain = TestCluster.Start(nodes: 1);
        await ClusterChecks.LeaderAsync(plain);
        var contact = ContactPoint.ShortName(plain.Nodes[0].Contact);
        (await CommandLineRun.RunAsync(["get", "colour", "--contact", contact, "--timeout", Timeout, .. Tls.Options()]))
            .AssertRefused(ExitCodes.Failure, contact, "not use TLS", "leave out --tls-ca");
        Assert.True(plain.IsRunning(0), plain.LastLines(0));
    }

    internal static SslClientAuthenticationOptions AsClient(X509Certificate2? certificate) => new()
    {
        TargetHost = "127.0.0.1",
        ClientCertificates = certificate is null ? null : [certificate],
        RemoteCertificateValidationCallback = (_, _, _, _) => true,
    };

    private async Task AssertLivesAsync()
    {
        Assert.True(Cluster.IsRunning(0), Cluster.LastLines(0));
        await Eventually.IsTrueAsync(
            "node1 to answer", async () => await ClusterChecks.TryStatusAsync(Cluster, Cluster.Nodes[0].Contact) is { DownReason: null });
    }

    private Task<CommandLineRun> RunAsync(string[] words, string[] options, string timeout = Timeout) =>
        CommandLineRun.RunAsync([.. words, "--contact", Contact, "--timeout", timeout, .. options]);
}
