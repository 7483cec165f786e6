using System.Net;
using System.Net.Sockets;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;

namespace AkkaRaft.Node.Tests.Hosting;

/// <summary>Settings that are valid on their own, but do not fit those of another node or of a client.</summary>
[Trait("Lane", "ci")]
public sealed class MismatchedNodesTests
{
    private const string FrameKey = "akka.remote.dot-netty.tcp.maximum-frame-size";

    [Fact]
    public async Task The_status_names_the_node_with_a_smaller_frame_until_it_is_restarted_as_advised()
    {
        const string warning = $"Warning: {FrameKey} is 128000 bytes on node3, but 2097152 bytes on node1. node3 cannot receive a"
            + " message that does not fit. Set it to 2097152b on node3, and restart that server";
        await using var nodes = new LocalNodes(3);
        _ = nodes.Run(0, "akka-raft.priority = 1");
        _ = nodes.Run(1);
        _ = nodes.Run(2, $"{FrameKey} = 128000b");
        await using var client = nodes.Connect();
        await Eventually.IsTrueAsync("node1 to lead", async () => (await ReportsAsync()).LatestLeader()?.Status!.Server.Value == "node1");
        await client.KeyValue.SetAsync("large", new string('x', 500_000));
        await Eventually.IsTrueAsync("the warning", async () => StatusReport.ToJson(await ReportsAsync()).Contains(warning));

        await nodes.StopAsync(2);
        _ = nodes.Run(2, $"{FrameKey} = 2097152b");

        await Eventually.IsTrueAsync("node3 to catch up, and the warning to end", async () =>
        {
            var servers = (await ReportsAsync()).RunningServers();
            return servers.Count(status => status.Problems.Count == 0 && status.LastApplied >= client.KeyValue.LastWriteIndex) == 3;
        });

        Task<NodeReport[]> ReportsAsync() => StatusReport.AskAllAsync(client.Client, nodes.Contacts, CancellationToken.None);
    }

    [Fact]
    public async Task A_command_works_through_a_forwarded_port()
    {
        await using var nodes = new LocalNodes(1);
        _ = nodes.Run(0);
        using var tunnel = new ForwardedPort(nodes.Ports[0]);
        var errors = new StringWriter();

        Assert.Equal(0, await CommandLine.RunAsync(["set", "a", "b", "--timeout", "90", "--contact", $"127.0.0.1:{tunnel.Port}"], errors));
    }

    [Fact]
    public async Task A_mistake_that_only_Akka_finds_is_not_an_internal_error()
    {
        await using var nodes = new LocalNodes(1);

        var running = nodes.Run(0, "akka.actor.deployment.\"/workers\".router = round-robbin");

        var refusal = await Assert.ThrowsAsync<RaftConfigurationException>(() => running.WaitAsync(Eventually.Timeout));
        Assert.Contains("node1.conf: Akka cannot start with these settings", refusal.Message);
        Assert.Contains("round-robbin", refusal.Message);
    }

    /// <summary>Ends when the listener is closed. Each connection ends when either side closes.</summary>
    private static async Task RelayAsync(TcpClient client, int port)
    {
        using var node = new TcpClient();
        using (client)
        {
            await node.ConnectAsync(IPAddress.Loopback, port);
            await Task.WhenAny(client.GetStream().CopyToAsync(node.GetStream()), node.GetStream().CopyToAsync(client.GetStream()));
        }
    }
}
