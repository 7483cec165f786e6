using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>Certificates change while clients write, and nothing restarts.</summary>
[Trait("Lane", "nightly-network")]
public sealed class RenewalTests
{
    private const string Thief = "thief";
    private const string NotLoaded = "still uses its earlier TLS files";

    private int _writes;

    [Theory]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    [InlineData(NodeKind.Region)]
    public async Task All_certificates_are_renewed_and_some_revoked_and_no_other_caller_sees_an_error(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind) { Count = 3 };
        var tls = nodes.Tls;
        tls.ClientAuthority!.Issue(tls.Folder, Thief);
        await nodes.StartAsync();
        var token = await TokenAsync(nodes);
        await using var app = new AkkaCaller(nodes, TestTls.App);
        await using var thief = new AkkaCaller(nodes, Thief);
        await app.ConnectAsync(token);
        await thief.ConnectAsync(token);
        Assert.True(await thief.TryAsync(AkkaCaller.Write));
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => WriteAsync(app, stop.Token)));
        await MoreWritesAsync(load);

        // A half-written certificate is reported as a problem in the status, and the old one stays in use.
        var oldOfNode1 = await File.ReadAllTextAsync(tls.FileOf("node1.pem"));
        await File.WriteAllTextAsync(tls.FileOf("node1.pem"), oldOfNode1[..200]);
        await Eventually.IsTrueAsync("the problem", async () => (await StatusAsync(nodes)).Contains(NotLoaded));
        Assert.Equal(oldOfNode1, await PresentedAsync(tls, nodes.AkkaPorts[0]));

        tls.ClientAuthority.Issue(tls.Folder, TestTls.App);
        for (var node = 0; node < nodes.Count; node++)
        {
            tls.Authority.Issue(tls.Folder, $"node{node + 1}");
            await AwaitPresentedAsync(tls, nodes.AkkaPorts[node], $"node{node + 1}");
        }

        await Eventually.IsTrueAsync("the end of the problem", async () => !(await StatusAsync(nodes)).Contains(NotLoaded));
        await MoreWritesAsync(load);

        // The links of node1 were opened with its old certificate, so they are closed too, and reopened with the new one.
        tls.ClientAuthority.Revoke(await File.ReadAllTextAsync(tls.FileOf($"{Thief}.pem")));
        tls.Authority.Revoke(oldOfNode1);
        tls.WriteCrl();
        await Eventually.IsTrueAsync(
            "the thief's end", () => nodes.Log.Any(line => line.Contains("Closed the TLS") && line.Contains(Thief)));
        var refused = await CommandLineRun.RunAsync(["status", .. Options(nodes, Thief, timeout: "3")]);
        Assert.Contains("refuses the caller with this certificate (CN=thief", refused.Error);
        await MoreWritesAsync(load);

        await using var late = new AkkaCaller(nodes, TestTls.App);
        await late.ConnectAsync(token);
        Assert.True(await late.TryAsync(AkkaCaller.Write));
        await stop.CancelAsync();
        await load;
    }

    [Fact]
    public async Task The_etcd_port_of_the_program_renews_its_certificate_and_ends_a_revoked_client()
    {
        await using var nodes = new ClosedNodes(NodeKind.Program);
        await nodes.StartAsync();
        var tls = nodes.Tls;
        var port = nodes.Ports[ListenerKind.Etcd];
        using var web = new WebCaller(nodes, Caller.Certified);
        Assert.True(await web.TryPageAsync(ListenerKind.Etcd, "/health"));

        tls.Authority.Issue(tls.Folder, "node1");
        await AwaitPresentedAsync(tls, port, "node1");
        tls.Authority.Revoke(await File.ReadAllTextAsync(tls.FileOf("client.pem")));
        tls.WriteCrl();

        // The port has no CRL of its own, so it uses the node's.
        // The caller keeps its connection open, so it would keep its access unless the node closed that connection.
        await Eventually.IsTrueAsync("the refusal", async () => !await web.TryPageAsync(ListenerKind.Etcd, "/health"));
        Assert.False(await web.TryPageAsync(ListenerKind.Etcd, "/health"));
        await Eventually.IsTrueAsync(
            "a line", () => nodes.Log.Any(line => line.Contains("etcd port refused a TLS connection") && line.Contains("is revoked")));
    }

    private static async Task<string> TokenAsync(ClosedNodes nodes)
    {
        using var web = new WebCaller(nodes, Caller.User);
        await web.LoginAsync();
        return web.Token;
    }

    private static string[] Options(ClosedNodes nodes, string certificate, string timeout) =>
        ["--contact", $"127.0.0.1:{nodes.AkkaPorts[0]}", "--timeout", timeout, .. nodes.Tls.Options(certificate)];

    private static async Task<string> StatusAsync(ClosedNodes nodes)
    {
        string[] command = nodes.Kind == NodeKind.Region ? ["groups", ClosedNodes.Region] : ["status"];
        var run = await CommandLineRun.RunAsync([.. command, "--json", .. Options(nodes, TestTls.App, timeout: "45")]);
        Assert.True(run.Output.Length > 0, run.Error);
        return run.Output;
    }

    private static Task AwaitPresentedAsync(TestTls tls, int port, string name) => Eventually.IsTrueAsync(
        $"the new certificate of {name}",
        async () => await PresentedAsync(tls, port) == await File.ReadAllTextAsync(tls.FileOf($"{name}.pem")));

    private static async Task<string> PresentedAsync(TestTls tls, int port)
    {
        using var certificate = tls.Certificate("client");
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        await using var stream = new SslStream(client.GetStream());
        await stream.AuthenticateAsClientAsync(TlsTests.AsClient(certificate));
        return System.Security.Cryptography.PemEncoding.WriteString("CERTIFICATE", stream.RemoteCertificate!.GetRawCertData());
    }

    /// <summary>Writes until it is stopped. Any failure ends it, and fails the test.</summary>
    private async Task WriteAsync(AkkaCaller caller, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            Assert.True(await caller.TryAsync(AkkaCaller.Write));
            Interlocked.Increment(ref _writes);
        }
    }

    private async Task MoreWritesAsync(Task load)
    {
        var target = Volatile.Read(ref _writes) + 200;
        await Eventually.IsTrueAsync("more writes", () => load.IsCompleted || Volatile.Read(ref _writes) >= target);
        if (load.IsCompleted)
        {
            await load;
        }
    }
}
