using System.Net;
using System.Net.Sockets;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>Clients of the etcd port cannot use up the node's file descriptors.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class ConnectionLimitTests
{
    private const int OpenFiles = 700;

    [Fact]
    public async Task Connections_beyond_the_limit_of_the_process_are_closed_and_the_node_keeps_serving()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, WithEtcd = true });
        var command = $"ulimit -n {OpenFiles}; exec dotnet '{CommandLineRun.Program}' node --config '{cluster.Nodes[0].ConfigFile}'";
        using var node = new RunningProgram(cluster.Folder, ["sh", "-c", command]);
        var sockets = new List<Socket>();
        try
        {
            using var etcd = new Stubs(cluster.EtcdUrls[0]);
            await Eventually.IsTrueAsync("the first write", async () => await Record.ExceptionAsync(() => etcd.PutAsync("first")) is null);
            for (var i = 0; i < OpenFiles; i++)
            {
                sockets.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await sockets[i].ConnectAsync(IPAddress.Loopback, new Uri(cluster.EtcdUrls[0]).Port).WaitAsync(Stubs.CallTimeout);

                // The start of a request keeps the connection open. The write lets the node keep up, so that the count below is stable.
                await sockets[i].SendAsync("GET /"u8.ToArray());
                if (i % 50 == 0)
                {
                    await etcd.PutAsync("during").WaitAsync(Stubs.CallTimeout);
                    Assert.InRange(Directory.GetFileSystemEntries($"/proc/{node.Id}/fd").Length, 0, OpenFiles - 50);
                }
            }

            await cluster.Client.TakeSnapshotAsync(cluster.Contacts[0]);
            sockets.ForEach(socket => socket.Dispose());
            using var later = new Stubs(cluster.EtcdUrls[0]);
            await Eventually.IsTrueAsync("a new connection", async () => await Record.ExceptionAsync(() => later.PutAsync("last")) is null);
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }
    }
}
