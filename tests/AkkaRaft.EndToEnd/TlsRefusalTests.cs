using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>The program ends with one line if it cannot use its TLS files or options.</summary>
[Trait("Lane", "nightly-network")]
public sealed class TlsRefusalTests
{
    [Fact]
    public async Task A_node_with_another_nodes_key_exits_with_one_line()
    {
        using var authority = new TestAuthority("the CA");
        using var tls = new TestTls(authority);
        File.Copy(tls.FileOf("node2.key"), tls.FileOf("node1.key"), overwrite: true);
        var node = ClusterFiles.Write(tls.Folder, Ports.Free(1), tls.Folder, "tls-files", tls.Overrides, tls: true)[0];

        (await CommandLineRun.RunAsync("node", "--config", node.ConfigFile))
            .AssertRefused(ExitCodes.WrongUse, "node1.conf", "akka-raft.tls.key", "node1.key", "is not the key of the certificate");
    }

    [Theory]
    [InlineData("--tls-ca is missing", "--tls-cert", "a", "--tls-key", "a")]
    [InlineData("--tls-key is missing", "--tls-ca", "a", "--tls-cert", "a")]
    [InlineData("--tls-ca is 'no-such.pem', but the file does not exist", "--tls-ca", "no-such.pem")]
    [InlineData("is an address with TLS. Pass --tls-ca", "--contact", "akka.ssl.tcp://akkaraft@127.0.0.1:4051")]
    [InlineData("is an address without TLS, but --tls-ca is set", "--contact", "akka.tcp://akkaraft@127.0.0.1:4051", "--tls-ca", "a")]
    public async Task Options_that_do_not_go_together_are_refused(string refusal, params string[] options) =>
        (await CommandLineRun.RunAsync(["get", "key", .. options])).AssertRefused(ExitCodes.WrongUse, refusal);
}
