using System.Diagnostics;
using System.IO.Pipes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>A node whose log collector has stopped reading.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class BlockedOutputTests
{
    private const int Terminate = 15;

    [Fact]
    public async Task Lines_beyond_the_limit_are_dropped_and_counted()
    {
        const int lines = 5000;
        using var pipe = new AnonymousPipeServerStream(PipeDirection.In);
        using var output = new QueuedOutput((int)pipe.ClientSafePipeHandle.DangerousGetHandle(), TextWriter.Null, install: _ => { });
        for (var i = 0; i < lines; i++)
        {
            output.WriteLine(new string('x', 1000));
        }

        using var reader = new StreamReader(pipe);
        var read = 0;
        var dropped = 0;
        while (read + dropped < lines)
        {
            var line = await reader.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(30));
            if (line!.Split(' ') is ["akkaraft:", "dropped", var count, ..])
            {
                dropped += int.Parse(count);
            }
            else
            {
                read++;
            }
        }

        Assert.Equal(lines, read + dropped);
        Assert.InRange(read, 1000, 2200);
    }

    [Fact]
    public async Task A_node_with_a_full_output_pipe_serves_and_ends_on_SIGTERM()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
        var command = $"head -c 65536 /dev/zero; exec dotnet '{CommandLineRun.Program}' node --config '{cluster.Nodes[0].ConfigFile}' 2>&1";
        using var node = Launcher.Start(new ProcessStartInfo("sh", ["-c", command]) { RedirectStandardOutput = true });
        try
        {
            await cluster.SetAsync("colour", "blue");

            ProcessSignals.Send(node.Id, Terminate);

            await node.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
            Assert.Equal(0, node.ExitCode);
        }
        finally
        {
            node.Kill();
        }
    }
}
