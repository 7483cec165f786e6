using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>Processes of samples/Accounts, administered with <c>akkaraft groups</c> as docs/guide/region shows it.</summary>
[Trait("Lane", "ci")]
public sealed class AccountsSampleTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Row(4);
    private readonly Dictionary<int, RunningProgram> _hosts = [];

    public void Dispose()
    {
        foreach (var host in _hosts.Values)
        {
            output.WriteLine(host.Output);
            host.Dispose();
        }

        _folder.Dispose();
    }

    [Fact]
    public async Task A_dead_node_is_shown_and_is_replaced_on_command()
    {
        Start(1, 2, 3);
        await DepositsAsync(1, 2, 3);
        var healthy = await ShowsAsync("accounts: 64 groups, 0 moving, 0 with a problem");
        var third = healthy.Split('\n').Single(line => line.Contains($":{_port + 2}"))[..8];
        Assert.Matches(@"\nplacement +\d+ ", (await RunAsync("accounts", "--all")).Output);
        Assert.All(_hosts.Values, host => Assert.DoesNotMatch("akkaraft-client|Disassociated|AssociationError", host.Output));

        _hosts.Remove(3, out var killed);
        killed!.Dispose();
        await ShowsAsync($"it has 2 of 3 working voters: {third} is unreachable");
        var degraded = await RunAsync("accounts");
        Assert.Equal(ExitCodes.Failure, degraded.ExitCode);
        Assert.Contains($"{third}  active, unreachable", degraded.Output);
        (await RunAsync("accounts", "--remove-node", third)).AssertRefused(ExitCodes.Failure, "Start another node first");
        (await RunAsync("accounts", "--remove-node", "nobody")).AssertRefused(ExitCodes.Failure, "no node 'nobody'", third);

        // The new node could be the dead one with an empty disk, so it is ready only when that one has been replaced.
        Start(4);

        // Wait for its row. The line that says why it has not been added yet has its address too.
        await ShowsAsync($@"\n\w{{8}}  active .*:{_port + 3}");
        var removal = (await RunAsync("accounts", "--remove-node", third)).AssertSucceeded();
        Assert.Contains($"{third}  removed, unreachable          0        0", removal);
        Assert.Contains("It may be stopped.", removal);
        await DepositsAsync(4);

        var nodes = JsonElement.Parse((await RunAsync("accounts", "--json")).Output).GetProperty("nodes");
        Assert.Equal([0, 64, 64, 64], nodes.EnumerateArray().Select(node => node.GetProperty("replicas").GetInt32()).Order());
        Assert.Equal(0, await _hosts[4].TerminateAsync());
    }

    private void Start(params int[] nodes)
    {
        var program = ReadmeProgram.SampleAssembly("Accounts");
        foreach (var node in nodes)
        {
            _hosts[node] = new RunningProgram(_folder.Path, ["dotnet", program, $"--node={node}", $"--port={_port}"]);
        }
    }

    private Task DepositsAsync(params int[] nodes) => Task.WhenAll(nodes.Select(node => _hosts[node].PrintsAsync(", in group ")));

    private Task<string> ShowsAsync(string pattern) => Eventually.GetAsync(
        $"the output '{pattern}'",
        async () => (await RunAsync("accounts")).Output is var shown && Regex.IsMatch(shown, pattern) ? shown : null,
        TimeSpan.FromMinutes(2));

    private async Task<CommandLineRun> RunAsync(params string[] arguments)
    {
        var run = await CommandLineRun.RunAsync(["groups", .. arguments, "--timeout", "40", "--contact", $"bank@127.0.0.1:{_port}"]);
        output.WriteLine($"akkaraft groups {string.Join(' ', arguments)}\n{run.Output}{run.Error}");
        return run;
    }
}
