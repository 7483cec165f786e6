using System.Net;
using System.Net.Sockets;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.EndToEnd.Commands;

[Trait("Lane", "nightly-commands")]
public sealed class LocalClusterTests
{
    [Fact]
    public async Task The_output_has_the_actual_etcd_ports_even_if_one_was_taken()
    {
        await using var cluster = new ClusterProcess(nodes: 2);
        using var taken = new TcpListener(IPAddress.Loopback, cluster.EtcdPort);
        taken.Start();
        await cluster.StartAsync();

        var hint = await cluster.LineAsync($@"etcdctl --endpoints 127.0.0.1:\d+,127.0.0.1:{cluster.EtcdPort + 2} put");
        var picked = new Uri($"http://{hint.Split(' ', ',')[3]}").Port;

        Assert.NotEqual(cluster.EtcdPort, picked);
        await cluster.LineAsync($"node1 .* {picked} ");
        await cluster.PostAsync("kv/put", new { key = "/w==", value = "YQ==" }, picked);
        Assert.Contains("""{"keyBase64":"/w==","value":"a",""", await cluster.OutputAsync("list", "--json"));
    }

    [Fact]
    public async Task Old_values_can_be_read_until_they_are_compacted()
    {
        await using var cluster = new ClusterProcess(nodes: 1) { EtcdPort = 0 };
        await cluster.StartAsync();
        Assert.Equal("Committed at revision 2.", await cluster.OutputAsync("set", "k", "old"));
        await cluster.OutputAsync("set", "k", "new");
        Assert.Equal("old", await cluster.OutputAsync("get", "k", "--revision", "2"));

        await cluster.OutputAsync("compact", "3");

        (await cluster.RunAsync("get", "k", "--revision", "2")).AssertRefused(ExitCodes.Failure, "has been compacted");
        Assert.Equal("new", await cluster.OutputAsync("get", "k", "--revision", "3"));
        Assert.DoesNotContain(cluster.Lines, line => line.Contains("etcd"));
    }

    [Fact]
    public async Task Limits_change_one_by_one_and_an_alarm_lasts_until_it_is_cleared()
    {
        await using var cluster = new ClusterProcess(nodes: 1) { EtcdPort = 0 };
        await cluster.StartAsync();
        await cluster.OutputAsync("limits", "--quota", "1", "--history-size", "2KiB", "--history-age", "1h");
        (await cluster.RunAsync("set", "k", "v")).AssertRefused(ExitCodes.Failure, "space exceeded");

        Assert.Equal(
            """{"historyBytes":2048,"historyAgeSeconds":3600,"quotaBytes":1048576,"""
                + "\"keysPerWrite\":100000,\"tokens\":65536,\"authEntries\":10000}",
            await cluster.OutputAsync("limits", "--quota", "1MiB", "--json"));
        (await cluster.RunAsync("set", "k", "v")).AssertRefused(ExitCodes.Failure, "clear the alarm");

        Assert.Contains("History age: no limit", await cluster.OutputAsync("limits", "--clear-alarm", "--history-age", "0"));
        await cluster.OutputAsync("set", "k", "v");
    }
}
