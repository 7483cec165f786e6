using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.EtcdClients.EtcdTools;

namespace AkkaRaft.EndToEnd.EtcdClients;

public sealed class EtcdctlTests(ITestOutputHelper output)
{
    [FactWith(SystemPackage.Etcd)]
    [Trait("Lane", "nightly-etcd")]
    public async Task Every_command_gives_the_output_and_exit_code_of_etcd_except_for_the_known_differences()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 3, TestCluster.NoElections);
        cluster.StartJoiningNode();
        var peers = cluster.Contacts.Select(contact => $"http://127.0.0.1:{new Uri(contact).Port}");

        output.WriteLine(await PythonAsync(
            "compare_etcdctl.py", string.Join(',', cluster.EtcdUrls), string.Join(',', peers), string.Join(',', Ports.Free(8))));
    }

    [FactWith(SystemPackage.Etcd)]
    [Trait("Lane", "nightly-etcd")]
    public async Task A_saved_snapshot_restores_keys_leases_and_users()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "snapshot.db");
        string lease;
        await using (var lost = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections))
        {
            var url = lost.EtcdUrls[0];
            lease = (await EtcdctlAsync(url, "lease", "grant", "3600")).Split(' ')[1];
            await EtcdctlAsync(url, "put", "colour", "blue", "--lease", lease);
            await EtcdctlAsync(url, "user", "add", "root:secret");
            await EtcdctlAsync(url, "auth", "enable");
            await EtcdctlAsync(url, "--user=root:secret", "snapshot", "save", file);
        }

        await using var restored = TestCluster.Prepare(
            new TestClusterOptions { Nodes = 1, WithEtcd = true, Overrides = TestCluster.NoElections });
        (await CommandLineRun.RunAsync("restore", file, "--config", restored.Nodes[0].ConfigFile)).AssertSucceeded();
        restored.StartNode(0);
        await restored.WaitForEtcdAsync(0);

        var endpoint = restored.EtcdUrls[0];
        Assert.Equal("colour\nblue\n", await EtcdctlAsync(endpoint, "--user=root:secret", "get", "colour"));
        Assert.Contains("keys([colour])", await EtcdctlAsync(endpoint, "--user=root:secret", "lease", "timetolive", lease, "--keys"));
        Assert.Contains("user name is empty", (await TryEtcdctlAsync(endpoint, "get", "colour")).Error);
    }

    [FactWith(SystemPackage.Etcd)]
    [Trait("Lane", "nightly-etcd")]
    public async Task With_a_trusted_CA_only_clients_with_its_certificates_can_write()
    {
        using var authority = new TestAuthority("ours");
        using var other = new TestAuthority("theirs");
        using var tls = new TestTls(authority);
        other.Issue(tls.Folder, "untrusted");
        authority.Issue(tls.Folder, "expired", expired: true);
        var overrides = TestCluster.NoElections + $"""
            akkaraft.etcd.cert-file = "{tls.FileOf("node1.pem")}"
            akkaraft.etcd.key-file = "{tls.FileOf("node1.key")}"
            akkaraft.etcd.trusted-ca-file = "{tls.FileOf("ca.pem")}"
            """;
        await using var cluster = TestCluster.Start(new TestClusterOptions { Nodes = 1, WithEtcd = true, Overrides = overrides });
        var url = cluster.EtcdUrls[0].Replace("http:", "https:");
        string[] anonymous = ["--cacert", tls.FileOf("ca.pem")];
        string[] As(string name) => [.. anonymous, "--cert", tls.FileOf($"{name}.pem"), "--key", tls.FileOf($"{name}.key")];
        await Eventually.IsTrueAsync(
            "a write over TLS", async () => (await TryEtcdctlAsync(url, [.. As("client"), "put", "colour", "blue"])).ExitCode == 0);

        // etcdctl retries a refused handshake until its timeout.
        string[] put = ["--command-timeout=3s", "put", "colour", "red"];
        var refused = await Task.WhenAll(
            TryEtcdctlAsync(cluster.EtcdUrls[0], put),
            TryEtcdctlAsync(url, [.. anonymous, .. put]),
            TryEtcdctlAsync(url, [.. As("untrusted"), .. put]),
            TryEtcdctlAsync(url, [.. As("expired"), .. put]));

        Assert.All(refused, run => Assert.Equal(1, run.ExitCode));
        Assert.Equal("colour\nblue\n", await EtcdctlAsync(url, [.. As("client"), "get", "colour"]));
        Assert.StartsWith(url, await EtcdctlAsync(url, [.. As("client"), "endpoint", "status"]));
        await Eventually.IsTrueAsync(
            "an https client URL", async () => (await EtcdctlAsync(url, [.. As("client"), "member", "list"])).Contains(url));
    }
}
