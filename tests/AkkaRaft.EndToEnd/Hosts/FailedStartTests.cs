using System.Net;
using System.Net.Sockets;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>A host's process that cannot start exits with 1, and gives the reason once and without a stack trace.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class FailedStartTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Row(3);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("--node=4", "RaftServerOptions.ServerId is 'node4'")]
    [InlineData("--tls=nowhere", "The caFile of WithRaftTls is 'nowhere/ca.pem', but the file does not exist")]
    [InlineData("--raft:RestoreFrom=lost.backup", "lost.backup")]
    [InlineData("--raft:BackupInterval=24:00:00", "raft:BackupInterval is '24:00:00'")]
    public Task A_bad_option(string option, string reason) => AssertFailsAsync(reason, option);

    [Fact]
    public async Task A_port_that_is_in_use()
    {
        using var listener = new TcpListener(IPAddress.Loopback, _port);
        listener.Start();

        await AssertFailsAsync($"The address 127.0.0.1:{_port} is in use");
    }

    [Fact]
    public async Task Foreign_and_damaged_data()
    {
        using (var host = Start())
        {
            await host.PrintsAsync("Application started");
            Assert.Equal(0, await host.TerminateAsync());
        }

        Directory.Move(Path.Combine(_folder.Path, "data/node1"), Path.Combine(_folder.Path, "data/node2"));
        await AssertFailsAsync("'node1'", "--node=2");

        Directory.CreateDirectory(Path.Combine(_folder.Path, "data/node3"));
        _folder.File("data/node3/raft.db", new string('x', 8192));
        await AssertFailsAsync("raft.db is damaged", "--node=3", "--raft:Repair=false");
    }

    private async Task AssertFailsAsync(string reason, params string[] options)
    {
        using var host = Start(options);

        Assert.Equal(1, await host.ExitCodeAsync());
        var lines = host.Output.Split('\n', StringSplitOptions.TrimEntries);
        Assert.StartsWith("Raft cannot start: ", Assert.Single(lines, line => line.Contains(reason)));
        Assert.DoesNotContain(lines, line => line.StartsWith("at ") || line.StartsWith("Unhandled exception"));
    }

    private RunningProgram Start(params string[] options) =>
        new(_folder.Path, ["dotnet", ReadmeProgram.SampleAssembly("Bank"), $"--port={_port}", .. options]);
}
