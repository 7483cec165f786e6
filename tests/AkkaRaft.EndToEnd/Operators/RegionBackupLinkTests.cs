using System.Net;
using System.Net.Sockets;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;
using AkkaRaft.Transport;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>The connection of <c>akkaraft backup</c> to a region's node ends while the node writes the backup.</summary>
[Trait("Lane", "nightly-operators")]
public sealed class RegionBackupLinkTests
{
    /// <summary>Akka's own transport does not answer at a forwarded port.</summary>
    private static readonly string Settings =
        $"""
        akka-raft.max-apply-delay = 60s
        akka.remote.dot-netty.tcp.transport-class = "{TcpTransport.ClassName}"
        """;

    [Fact]
    public async Task The_backup_goes_on_over_a_new_connection()
    {
        var run = await BackUpAsync(async (port, nodePort, backup) =>
        {
            // The query for which the command dials this listener is lost.
            using var deadEnd = new TcpListener(IPAddress.Loopback, port: 0);
            deadEnd.Start();
            port.MoveTo(((IPEndPoint)deadEnd.LocalEndpoint).Port);
            await Task.WhenAny(Eventually.IsTrueAsync("the command to dial again", deadEnd.Pending), backup);
            port.MoveTo(nodePort);
        });

        Assert.Contains("the 3 groups of 'orders'", run.AssertSucceeded());
    }

    [Fact]
    public async Task A_node_that_is_gone_gets_only_the_timeout_of_the_command_and_the_error_has_the_cause()
    {
        var run = await BackUpAsync((port, _, backup) =>
        {
            port.Dispose();
            return backup;
        });

        run.AssertRefused(ExitCodes.Failure, "has not answered for 10 s, so no backup was saved", "Cannot connect to 127.0.0.1:");
    }

    /// <summary>Runs the command through a forwarded port. The node cannot finish the backup until <c>interrupt</c> has ended.</summary>
    private static async Task<CommandLineRun> BackUpAsync(Func<ForwardedPort, int, Task, Task> interrupt)
    {
        using var released = new ManualResetEventSlim();
        var holding = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var shops = new Shops(ShopKind.Region) { Hocon = Settings };
        shops.OnExplode = _ =>
        {
            holding.TrySetResult();
            released.Wait();
        };
        await shops.StartAsync(ThreeNodes.All);
        using var port = new ForwardedPort(shops.Hosts.PortOf(1));
        var file = shops.PathOf("orders.zip");
        var held = shops.ProposeAsync(new Explode());
        Task<CommandLineRun> backup;
        try
        {
            await holding.Task.WaitAsync(Eventually.Timeout);
            backup = CommandLineRun.RunAsync("backup", file, "--region", "orders", "--contact", $"app@127.0.0.1:{port.Port}");
            await Eventually.IsTrueAsync("the download to begin", () => File.Exists($"{file}.unfinished") || backup.IsCompleted);
            await interrupt(port, shops.Hosts.PortOf(1), backup);
        }
        finally
        {
            released.Set();
        }

        await held;
        return await backup;
    }
}
