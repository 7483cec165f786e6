using AkkaRaft.EndToEnd.Harness;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.EtcdClients;

[Trait("Lane", "nightly-etcd")]
public sealed class Etcd3GatewayTests(ITestOutputHelper output)
{
    [FactWith(SystemPackage.Etcd3Gateway)]
    public async Task The_tests_of_the_Python_client_etcd3gw_pass_unchanged()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);

        output.WriteLine(await EtcdTools.PythonAsync("run_etcd3gw.py", $"{new Uri(cluster.EtcdUrls[0]).Port}"));

        // The suite has written this key, so it ran against this node.
        Assert.Equal("bar2", (await ClusterChecks.ReadAllAsync(cluster)).GetValueOrDefault("foo2"));
    }
}
