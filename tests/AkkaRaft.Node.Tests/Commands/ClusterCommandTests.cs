using System.Net;
using System.Net.Sockets;
using AkkaRaft.Node.Commands;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>What the command <c>cluster</c> does before it starts its nodes.</summary>
public sealed class ClusterCommandTests
{
    [Fact]
    public async Task The_default_etcd_ports_are_2379_2381_and_2383()
    {
        // The command writes the files, but a taken dashboard port keeps it from starting the nodes.
        using var folder = new TemporaryFolder();
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;

        await CommandLine.RunAsync(["cluster", "--data", folder.Path, "--dashboard-port", $"{port}"], TextWriter.Null);

        var files = Directory.GetFiles(Path.Combine(folder.Path, "hocon")).Order();
        Assert.Matches("(?s)etcd.port = 2379.*etcd.port = 2381.*etcd.port = 2383", string.Concat(files.Select(File.ReadAllText)));
    }
}
