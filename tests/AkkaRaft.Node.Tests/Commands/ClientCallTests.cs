using System.Net;
using System.Net.Sockets;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>What a command reports when it cannot reach the cluster.</summary>
[Trait("Lane", "ci")]
public sealed class ClientCallTests
{
    [Fact]
    public async Task A_silent_node_is_reported_without_guesses()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var contact = silent.LocalEndpoint.ToString()!;
        var error = new StringWriter();

        var run = CommandLine.RunAsync(["get", "key", "--contact", contact, "--timeout", "8"], error);

        // The listener never answers and never closes, so a step without its own timeout would wait forever.
        var exitCode = await run.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(ExitCodes.Failure, exitCode);
        Assert.Contains($"{contact}: it accepts the connection, but the handshake timed out", error.ToString());
        Assert.DoesNotContain("--tls-ca", error.ToString());
    }
}
