using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>What a command reports when it cannot reach the cluster.</summary>
public sealed class ClientCallTests
{
    [Fact]
    public async Task A_silent_node_is_reported_in_time_with_the_likely_causes()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var contact = silent.LocalEndpoint.ToString()!;
        var error = new StringWriter();
        var clock = Stopwatch.StartNew();

        var exitCode = await CommandLine.RunAsync(["get", "key", "--contact", contact, "--timeout", "1"], error);

        // The margin is for starting and stopping an actor system on a busy machine.
        Assert.InRange(clock.Elapsed.TotalSeconds, 0, 8);
        Assert.Equal(ExitCodes.Failure, exitCode);
        Assert.Contains($"--contact NAME@{contact}", error.ToString());
        Assert.Contains("--tls-ca", error.ToString());
    }
}
